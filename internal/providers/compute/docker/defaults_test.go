package docker

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// restartWith restarts the engine with other flags.
func (d *daemon) restartWith(flags ...string) {
	d.Flags = flags
	orPanic(0, d.Stop())
	orPanic(0, d.Start())
}

// launchWith runs a container of the providerConfig, and returns it with the limits of its first process, as
// "SOFT:HARD" by their names in /proc. That process is the engine's init, since a Go program raises its own limit.
func launchWith(t *testing.T, p *Provider, n int, config string) (*container.InspectResponse, map[string]string) {
	t.Helper()
	spec := specOf(fmt.Sprintf("i-%017x", n))
	spec.Config = []byte(`{"init": true` + config + `}`)
	c := orPanic(p.engines[testHost].inspect(t.Context(), launch(t, p, spec).ID))
	limits := map[string]string{}
	text := string(orPanic(os.ReadFile(fmt.Sprintf("/proc/%d/limits", c.State.Pid))))
	for _, line := range regexp.MustCompile(`Max (.+?)  +(\w+) +(\w+)`).FindAllStringSubmatch(text, -1) {
		limits[line[1]] = line[2] + ":" + line[3]
	}
	return c, limits
}

func TestContainersGetBoundedLogsAndTheirUlimits(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	c, limits := launchWith(t, p, 1, `, "ulimits": {"nofile": {"soft": 500, "hard": 600}, "core": 0}`)
	if log := c.HostConfig.LogConfig.Config; log["max-size"] != "20m" || log["max-file"] != "3" {
		t.Errorf("log options %v", log)
	}
	if limits["open files"] != "500:600" || limits["core file size"] != "0:0" {
		t.Errorf("limits %v", limits)
	}
	if last := p.engines[testHost].probed; !last.retryTime.IsZero() {
		t.Errorf("the probe has failed: %+v", last)
	}
	all := orPanic(d.Client.ContainerList(t.Context(), client.ContainerListOptions{All: true})).Items
	if image := orPanic(p.engines[testHost].findImage(t.Context(), probeName)); image != nil || len(all) != 1 {
		t.Errorf("the probe has left image %v, or one of %d containers", image, len(all))
	}

	spec := specOf(testInstance)
	spec.Config = []byte(`{"ulimits": {"nofile": 4000000000}}`)
	orPanic(p.Ensure(t.Context(), fence(1), spec))
	_, err := p.Start(t.Context(), fence(1), testHost, testInstance)
	contracttest.WantError(t, err, providers.Failed, "does not allow the ulimits")
}

func TestDefaultsFollowTheEnginesSettings(t *testing.T) {
	tier.Soak(t, "docker")
	d := newDaemon(t)
	t.Cleanup(d.Close)
	p := newProvider(t, d)
	var own syscall.Rlimit
	orPanic(0, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &own))
	low, raised := fmt.Sprintf("1024:%d", own.Max), fmt.Sprintf("%d:%d", min(own.Max, 65536), own.Max)
	highest := fmt.Sprintf("%d:%[1]d", own.Max)
	for n, c := range []struct{ flags, log, openFiles string }{
		{"--default-ulimit nofile=" + low, "json-file map[max-file:3 max-size:20m]", raised},
		{"--default-ulimit nofile=1024:4096 --log-opt max-size=1g", "json-file map[max-size:1g]", "4096:4096"},
		{"--default-ulimit nofile=" + highest + " --log-driver local", "local map[]", highest},
		{"--default-ulimit nofile=900:900 --log-opt tag=x", "json-file map[max-file:3 max-size:20m tag:x]", "900:900"},
		{"--default-ulimit nofile=" + low + " --log-driver none", "none map[]", raised},
	} {
		watching := make(chan struct{}, 100)
		ended := make(chan error)
		go func() { ended <- p.Watch(t.Context(), testHost, func() { watching <- struct{}{} }) }()
		<-watching
		d.restartWith(strings.Fields(c.flags)...)
		<-ended
		found, limits := launchWith(t, p, n+1, "")
		log := found.HostConfig.LogConfig
		if got := fmt.Sprint(log.Type, " ", log.Config); got != c.log || limits["open files"] != c.openFiles {
			t.Errorf("%s: log %s, open files %s; want %s, %s", c.flags, got, limits["open files"], c.log, c.openFiles)
		}
	}
}

// A soft limit of 1,024 is what systemd gives containerd 2.
func TestALowLimitThatTheEngineInheritsIsRaised(t *testing.T) {
	tier.Soak(t, "docker")
	var own syscall.Rlimit
	orPanic(0, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &own))
	orPanic(0, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 1024, Max: own.Max}))
	t.Cleanup(func() { orPanic(0, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &own)) })
	d := newDaemon(t)
	t.Cleanup(d.Close)
	p := newProvider(t, d)
	_, limits := launchWith(t, p, 1, "")
	var soft, hard uint64
	orPanic(fmt.Sscanf(limits["open files"], "%d:%d", &soft, &hard))
	t.Logf("open files %d:%d, corrected to %v", soft, hard, p.engines[testHost].probed.openFiles)
	if soft < min(65536, own.Max-1) || hard != own.Max {
		t.Errorf("open files %d:%d, with a hard limit of %d", soft, hard, own.Max)
	}
}

func TestDefaultsUnderPodman(t *testing.T) {
	tier.Soak(t, "docker")
	d := newPodman(t)
	settings := filepath.Join(t.TempDir(), "containers.conf")
	const text = "[containers]\nlog_driver = 'k8s-file'\ndefault_ulimits = ['nofile=1024:1024', 'nproc=4096:4096']\n"
	orPanic(0, os.WriteFile(settings, []byte(text), 0o600))
	t.Setenv("CONTAINERS_CONF", settings)
	_ = d.Stop() // Podman's exit status differs by version
	orPanic(0, d.Start())
	p, spec := newProvider(t, d), specOf(testInstance)
	spec.Config = []byte(`{"ulimits": {"nofile": 2000}}`)
	format := "{{.HostConfig.LogConfig.Size}} {{.HostConfig.Ulimits}}"
	got := string(orPanic(d.Podman("inspect", "--format", format, launch(t, p, spec).ID).Output()))
	for _, want := range []string{"20MB", "NOFILE 2000 2000", "NPROC 4096 4096"} {
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %s", got, want)
		}
	}
	if last := p.engines[testHost].probed; !last.retryTime.IsZero() {
		t.Errorf("the probe has failed: %+v", last)
	}
	if hosts := p.WithoutLiveRestore(); len(hosts) > 0 {
		t.Errorf("%v lack live-restore", hosts)
	}
}

func TestOutputIsReadAcrossRotations(t *testing.T) {
	tier.Soak(t, "docker")
	const lines = 80_000 // of 1 KiB: more than all files hold
	d := sharedDaemon(t)
	p, spec := newProvider(t, d), specOf("j-1", "run", "pages", fmt.Sprint(lines))
	spec.Job = &providers.JobSpec{}
	m := launch(t, p, spec)
	read := func(options providers.LogOptions) providers.Log {
		return orPanic(p.ReadLog(t.Context(), testHost, "j-1", options))
	}
	followed := bufio.NewReader(read(providers.LogOptions{Tail: -1, Follow: true}))
	orPanic(followed.ReadString('\n'))
	orPanic(d.Client.ContainerKill(t.Context(), m.ID, client.ContainerKillOptions{Signal: "USR1"}))
	wantEnd := func(what string, log io.Reader, least, most int) {
		count, last := 0, 0
		for s := bufio.NewScanner(log); s.Scan(); count++ {
			number := 0
			if _, err := fmt.Sscanf(strings.TrimLeft(s.Text(), "0"), "%d", &number); err != nil || number <= last {
				t.Fatalf("%s: line %d follows %d: %v", what, number, last, err)
			}
			last = number
		}
		t.Logf("%s: %d lines", what, count)
		if last != lines || count < least || count > most {
			t.Errorf("%s: %d lines up to number %d, want %d to %d", what, count, last, least, most)
		}
	}
	if version := orPanic(d.Client.ServerVersion(t.Context(), client.ServerVersionOptions{})).Version; version < "23" {
		if all := orPanic(io.ReadAll(followed)); !bytes.HasSuffix(all, fmt.Appendln(nil, lines)) { // it may repeat a file
			t.Errorf("the followed output ends with %q", all[max(0, len(all)-20):])
		}
	} else {
		wantEnd("followed", followed, 35_000, lines)
	}
	wantEnd("all", read(providers.LogOptions{Tail: -1}), 35_000, 60_000)
	wantEnd("tail", read(providers.LogOptions{Tail: 30_000}), 30_000, 30_000)
	orPanic(0, p.Remove(t.Context(), fence(1), testHost, "j-1"))
	wantEnd("kept", read(providers.LogOptions{Tail: 4000}), 4000, 4000) // nearly all of outputFileLimit
}

func TestAReopenedLogContinuesWhereTheFollowedOneEnded(t *testing.T) {
	logOf := func(messages string) io.Reader { // each is a second and a letter
		var log []byte
		for m := range strings.FieldsSeq(messages) {
			text := "2026-12-24T00:00:0" + m[:1] + "Z " + m[1:]
			log = append(binary.BigEndian.AppendUint64(log, uint64(len(text))), text...)
		}
		return bytes.NewReader(log)
	}
	for _, c := range []struct{ followed, reopened, want string }{
		{"1a 2b", "1a 2b 3c", "abc"},
		{"1a 2b 2c", "1a 2b 2c 2d", "abcd"},
		{"1a 2b 3c", "3c 4d 5e 6f 7g", "abcdefg"}, // rotated
		{"1a", "3c 4d", "acd"},
		{"2a 1b", "2a 1b 3c", "abc"}, // the two streams are not in order
		{"", "1a", "a"},
		{"1a 2b", "2b", "ab"},
	} {
		var got strings.Builder
		sent := orPanic(copyMessages(&got, logOf(c.followed), position{}))
		orPanic(copyMessages(&got, logOf(c.reopened), sent))
		if got.String() != c.want {
			t.Errorf("%q and then %q give %q, want %q", c.followed, c.reopened, got.String(), c.want)
		}
	}
}

func TestOpenFilesAreNeverLowered(t *testing.T) {
	for limit, want := range map[[2]uint64]string{
		{1024, 524288}: "nofile=65536:524288", {1024, 20000}: "nofile=20000:20000",
		{1024, 1024}: "<nil>", {65536, 524288}: "<nil>", {1048576, 1048576}: "<nil>",
	} {
		if got := fmt.Sprint(raisedOpenFiles(limit[0], limit[1])); got != want {
			t.Errorf("%v becomes %s, want %s", limit, got, want)
		}
	}
}

func TestTheProbeRunsOnBothArchitectures(t *testing.T) {
	tier.Soak(t, "docker")
	for architecture, emulator := range map[string]string{"amd64": "qemu-x86_64", "arm64": "qemu-aarch64"} {
		contracttest.NeedProgram(t, emulator, "qemu-user")
		program := filepath.Join(t.TempDir(), "probe")
		orPanic(0, os.WriteFile(program, limitsProgram(architecture), 0o700))
		got := orPanic(exec.Command("prlimit", "--nofile=300:700", emulator, program).Output())
		if want := orPanic(binary.Append(nil, binary.LittleEndian, []uint64{300, 700})); !bytes.Equal(got, want) {
			t.Errorf("%s prints %v, want %v", architecture, got, want)
		}
		orPanic(0, os.WriteFile(program, meterProgram(architecture), 0o700))
		var output meterOutput
		orPanic(binary.Decode(orPanic(exec.Command(emulator, program).Output()), binary.LittleEndian, &output))
		wantUsageOfThisMachine(t, orPanic(output.usage()), "/")
	}
}

func TestUlimitsAreChecked(t *testing.T) {
	validate := func(p *Provider, limits string) error {
		return p.ValidateSpec(providers.MachineSpec{Image: "shop", Config: []byte(`{"ulimits": ` + limits + `}`)})
	}
	for limits, want := range map[string]string{
		`{"nofile": 4096, "memlock": -1, "stack": {"soft": 1, "hard": -1}}`: "",
		`{"files": 1}`:          "is no limit",
		`{"rtprio": 99}`:        "real-time",
		`{"nofile": -1}`:        "positive",
		`{"nofile": "many"}`:    "whole number",
		`{"nofile": 1.5}`:       "whole number",
		`{"nofile": null}`:      "whole number",
		`{"core": -2}`:          "whole number",
		`{"core": {"soft": 1}}`: "whole number",
		`{"core": {"soft": 1, "hard": 2, "x": 3}}`: "whole number",
		`{"core": {"soft": -1, "hard": 2}}`:        "above its hard limit",
		`["nofile=1"]`:                             "ulimits is a JSON array",
	} {
		err := validate(new(Provider), limits)
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", limits, err, want)
		}
	}
}

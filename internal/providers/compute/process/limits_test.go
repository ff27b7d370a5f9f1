package process

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/process/cgroup"
	"github.com/asctl/as/test/tier"
)

// newLimitingNode is a provider that limits its instances. Its control groups are gone after the test.
func newLimitingNode(t *testing.T, directory string) *Provider {
	t.Helper()
	s := settingsOf(directory)
	s.Cgroups = cgroupsRequired
	p, err := New(s, hclog.NewNullLogger())
	if err != nil {
		t.Skipf("CPU AND MEMORY LIMITS ARE NOT TESTED, root is needed: %v", err)
	}
	t.Cleanup(func() {
		killAll(t, directory)
		names, _ := p.groups.Names()
		for _, name := range names {
			removeWhenEmpty(t, p.groups.Group(name))
		}
		if err := p.groups.Group("").Remove(); err != nil {
			t.Error(err)
		}
		_ = p.Close()
	})
	return p
}

// removeWhenEmpty waits for killed processes. A throttled one is still in its cgroup when killAll no longer sees it.
func removeWhenEmpty(t *testing.T, g *cgroup.Group) {
	deadline := time.Now().Add(10 * time.Second)
	for err := g.Remove(); err != nil; err = g.Remove() {
		if time.Now().After(deadline) {
			t.Error(err)
			return
		}
		<-time.After(10 * time.Millisecond)
	}
}

func TestListingsSayThatNothingIsLimited(t *testing.T) {
	p := newNode(t, newDirectory(t))
	if err := p.openGroups(cgroupsAuto, "/dev/null"); err != nil {
		t.Fatal(err)
	}
	l, err := p.List(t.Context(), "", "test")
	if err != nil || !strings.Contains(l.Unlimited, "cannot make control groups") {
		t.Errorf("%q, error %v", l.Unlimited, err)
	}
}

func TestTheKernelEndsAnInstanceThatUsesMoreThanItsMemory(t *testing.T) {
	tier.Real(t)
	p := newLimitingNode(t, newDirectory(t))
	spec := shell(`all=$(head -c 300000000 /dev/zero | tr '\0' x); sleep 300`)
	spec.MemoryMiB = 64
	mustRun(t, p, spec)
	waitUntil(t, "the end of the instance", func() bool { return mustList(t, p)[0].State == providers.MachineStopped })
	waitUntil(t, "the reason", func() bool {
		return strings.Contains(mustList(t, p)[0].Message, "out of memory: its limit is 64 MiB")
	})
	if err := p.Remove(t.Context(), fenceOf(1), "", testInstance); err != nil {
		t.Fatal(err)
	}
	if names, err := p.groups.Names(); err != nil || len(names) > 0 {
		t.Errorf("control groups %v are left: %v", names, err)
	}
}

func TestAnInstanceGetsItsShareOfTheCPU(t *testing.T) {
	tier.Real(t)
	p := newLimitingNode(t, newDirectory(t))
	spec := shell(`(while :; do :; done) & while :; do :; done`)
	spec.CPUMillis, spec.MemoryMiB = 200, 64
	mustRun(t, p, spec)
	usage(t, p)
	<-time.After(1500 * time.Millisecond)
	u := usage(t, p)[testInstance]
	if u.CPUPercent <= 0 || u.CPUPercent > 150 { // 1,000 without a limit
		t.Errorf("CPU %.0f %% of a fifth of a core by two threads", u.CPUPercent)
	}
	if u.MemoryPercent <= 0 || u.MemoryPercent > 50 {
		t.Errorf("memory %.1f %% of 64 MiB", u.MemoryPercent)
	}
}

// The child has neither the lock, nor the environment, nor the session of its instance.
func TestStopFindsWhatHidesFromIt(t *testing.T) {
	tier.Real(t)
	directory := newDirectory(t)
	p := newLimitingNode(t, directory)
	spec := shell(`(for fd in 3 4 5 6 7 8 9; do eval "exec $fd>&-"; done; exec env -i /usr/bin/setsid /bin/sleep 300) &
		echo ready; sleep 300`)
	spec.CPUMillis = 1000
	mustRun(t, p, spec)
	awaitLog(t, p, "ready")
	waitUntil(t, "both processes", func() bool { return len(inside(directory)) >= 2 })
	if err := p.Stop(t.Context(), fenceOf(1), "", testInstance, time.Second); err != nil {
		t.Fatal(err)
	}
	if left := inside(directory); len(left) > 0 {
		t.Errorf("processes %v outlive their instance", left)
	}
}

func TestOnlyAllowedCommandsAreExecuted(t *testing.T) {
	t.Setenv("PATH", "/usr/bin:/bin") // where the allowed commands are
	directory := newDirectory(t)
	s := settingsOf(directory)
	s.AllowedCommands = []string{"/bin/sleep", "/usr/bin/sl*"}
	p, err := New(s, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	for _, command := range []string{"sh", "/usr/bin/../../bin/sh"} {
		err := p.ValidateSpec(specOf(testInstance, command))
		if providers.ClassOf(err) != providers.InvalidConfiguration || !strings.Contains(err.Error(), "allowed-commands") {
			t.Errorf("%s: %v", command, err)
		}
	}
	mustRun(t, p, sleeper(testInstance))
}

func TestTheSmallestShareOfTheCPUIsALimit(t *testing.T) {
	tier.Real(t)
	p := newLimitingNode(t, newDirectory(t))
	spec := sleeper(testInstance)
	spec.CPUMillis = 1
	mustRun(t, p, spec)
}

func TestStopFindsWhatLeftTheControlGroup(t *testing.T) {
	tier.Real(t)
	directory := newDirectory(t)
	p := newLimitingNode(t, directory)
	spec := shell(`/usr/bin/setsid /bin/sh -c '
		for group in /sys/fs/cgroup /sys/fs/cgroup/*; do echo $$ >$group/cgroup.procs; done
		echo ready; exec sleep 300' & sleep 300`)
	spec.CPUMillis = 1000
	mustRun(t, p, spec)
	awaitLog(t, p, "ready")
	if err := p.Stop(t.Context(), fenceOf(1), "", testInstance, time.Second); err != nil {
		t.Fatal(err)
	}
	if left := inside(directory); len(left) > 0 {
		t.Errorf("processes %v outlive their instance", left)
	}
}

func TestALinkLeadsToNoOtherCommand(t *testing.T) {
	directory := t.TempDir()
	for _, name := range []string{"allowed", "other/inner"} {
		if err := os.MkdirAll(filepath.Join(directory, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("../other/inner", filepath.Join(directory, "allowed/link")); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("/bin/sh", filepath.Join(directory, "other/tool")); err != nil {
		t.Fatal(err)
	}
	p := &Provider{allowed: []string{directory + "/allowed/*"}}
	err := p.ValidateSpec(specOf(testInstance, directory+"/allowed/link/../tool"))
	if err == nil || !strings.Contains(err.Error(), "allowed-commands") {
		t.Errorf("other/tool is allowed: %v", err)
	}
}

func TestKillsAreListedWhileTheInstanceRuns(t *testing.T) {
	tier.Real(t)
	p := newLimitingNode(t, newDirectory(t))
	spec := shell(`for n in 1 2; do dd if=/dev/zero of=/dev/null bs=200M count=1; done; echo ready; sleep 300`)
	spec.MemoryMiB = 32
	mustRun(t, p, spec)
	awaitLog(t, p, "ready")
	m := mustList(t, p)[0]
	if m.State != providers.MachineRunning || m.MemoryKills.Last() != 2 || m.MemoryKills.LimitMiB != 32 {
		t.Errorf("%s with %+v", m.State, m.MemoryKills)
	}
	if killed, err := p.StopOrKill(t.Context(), fenceOf(1), "", testInstance, time.Minute); killed || err != nil {
		t.Errorf("killed %t: %v", killed, err)
	}
	if err := p.Remove(t.Context(), fenceOf(1), "", testInstance); err != nil {
		t.Fatal(err)
	}
}

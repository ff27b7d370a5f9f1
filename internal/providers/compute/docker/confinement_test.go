package docker

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
)

func TestConfinementIsChecked(t *testing.T) {
	for config, want := range map[string]string{
		`{"readOnly": true, "tmpfs": ["/tmp", "/run:size=1m,exec"], "noNewPrivileges": true}`: "",

		`{"capDrop": ["ALL"], "capAdd": ["CHOWN"]}`:      "",
		`{"capDrop": ["chown"]}`:                         "must be ALL or one of",
		`{"capAdd": ["SYS_ADMIN"]}`:                      "a container gets no other",
		`{"capAdd": ["ALL"]}`:                            "a container gets no other",
		`{"tmpfs": ["/tmp"]}`:                            "needs readOnly",
		`{"readOnly": true, "tmpfs": ["tmp"]}`:           "absolute path",
		`{"readOnly": true, "tmpfs": ["/tmp/../.as"]}`:   "outside /.as",
		`{"readOnly": true, "tmpfs": ["/tmp:rw,rbind"]}`: "options such as",
	} {
		spec := providers.MachineSpec{Image: "web"}
		spec.Config = []byte(config)
		if err := new(Provider).ValidateSpec(spec); want == "" {
			succeed(t, err)
		} else {
			contracttest.WantError(t, err, providers.InvalidConfiguration, want)
		}
	}
	spec := providers.MachineSpec{Image: "web", Files: []autoscaling.File{{Path: "/etc/web.conf"}}}
	spec.Config = []byte(`{"readOnly": true}`)
	contracttest.WantError(t, new(Provider).ValidateSpec(spec), providers.InvalidConfiguration, "copies no files")
}

func TestPrivatePortsWithholdNetRawFromAConfinedContainer(t *testing.T) {
	spec := providers.MachineSpec{Image: "web"}
	spec.Config = []byte(`{"capDrop": ["ALL"], "capAdd": ["CHOWN", "NET_RAW"]}`)
	options := createOptions(providers.Fence{}, spec, "bridge")
	confine(options, spec)
	e := new(engine)
	e.private = new(PrivatePorts)
	e.makePrivate(t.Context(), providers.Fence{}, options)
	if h := options.HostConfig; !slices.Equal(h.CapAdd, []string{"CHOWN"}) || !slices.Contains(h.CapDrop, "ALL") {
		t.Errorf("adds %v and drops %v", h.CapAdd, h.CapDrop)
	}
}

func confinesContainers(r *volumeRig, pg string) {
	spec := r.spec(pg)
	spec.Token = "asi_1"
	spec.Warm = true
	spec.Config = []byte(`{"readOnly": true, "tmpfs": ["/tmp:size=1m", "/data/pg"], "capDrop": ["ALL"],
		"capAdd": ["CHOWN"], "noNewPrivileges": true}`)
	m := launch(r.T, r.p, spec)
	e := r.p.engines[testHost]
	c := orPanic(e.inspect(r.Context(), m.ID))
	// Each engine describes these settings in its own way, so the kernel is asked.
	for file, patterns := range map[string][]string{
		"status": {`CapBnd:\s+0+1\n`, `NoNewPrivs:\s+1\n`}, // the first bit is CHOWN
		"mounts": {` / \S+ ro,`, ` /tmp tmpfs \S*size=1024k`},
	} {
		text := orPanic(os.ReadFile(fmt.Sprintf("/proc/%d/%s", c.State.Pid, file)))
		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).Match(text) {
				r.Errorf("%s does not match %q:\n%s", file, pattern, text)
			}
		}
	}
	if _, isHidden := c.HostConfig.Tmpfs["/data/pg"]; isHidden {
		r.Error("a tmpfs hides the volume")
	}
	root := &rootFS{engine: e, container: m.ID, stats: map[string]container.PathStat{}}
	if got := root.read(r.Context(), "/"+tokenFile) + root.read(r.Context(), "/"+warmFile); got != "asi_1\ntrue\n" {
		r.Errorf("its files have %q, error %v", got, root.err)
	}
	if kept := r.onlyKept(); kept.Path != "/data/pg" {
		r.Errorf("kept is %+v", kept)
	}
	r.remove(m)
	r.wantUnnamed(1) // the kept one
}

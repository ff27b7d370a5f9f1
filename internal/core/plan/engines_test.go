package plan_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// engineWorld is a hostWorld whose hosts have architectures: arm64 if their name or type contains "arm", and else
// amd64. An image whose name starts with an architecture runs only there, and on hosts named "emulating-…".
type engineWorld struct {
	*hostWorld
	mismatches int // launches that failed for that
}

func newEngineWorld(t *testing.T, fixed ...string) *engineWorld {
	w := &engineWorld{hostWorld: newHostWorld(t, 1)}
	w.record("hosts and types", func(tx *fsm.Tx) {
		for _, id := range fixed {
			tx.PutHost(&autoscaling.Host{Provider: "sim", ID: id, Capacity: autoscaling.Resources{CPUMillis: 4000}})
		}
		reports.RecordCatalog(tx, "cloud", autoscaling.Catalog{Types: []autoscaling.MachineType{
			{Name: "x86", CPUMillis: 4000, MemoryMiB: 8000, Architecture: "amd64"},
			{Name: "arm", CPUMillis: 4000, MemoryMiB: 8000, Architecture: "arm64"},
			{Name: "unlisted-arm", CPUMillis: 4000, MemoryMiB: 8000},
		}})
	})
	w.listHosts()
	return w
}

// run is play for these hosts. It waits second by second.
func (w *engineWorld) run(script string) {
	w.t.Helper()
	for step := range strings.SplitSeq(script, ";") {
		d, err := time.ParseDuration(strings.TrimSpace(step))
		if err != nil {
			w.play(step)
		}
		for range d / time.Second {
			w.wait(time.Second)
			w.listHosts()
			w.failMismatches()
		}
	}
}

func (w *engineWorld) listHosts() {
	for h := range w.view().Hosts("sim") {
		if h.Architecture != "" {
			continue
		}
		listed, name := *h, h.ID
		if machine := w.view().FindInstance(autoscaling.InstanceID(h.ID)); machine != nil {
			name = machine.InstanceType
		}
		listed.Architecture = map[bool]string{false: "amd64", true: "arm64"}[strings.Contains(name, "arm")]
		w.record("listing", func(tx *fsm.Tx) { tx.PutHost(&listed) })
	}
}

func (w *engineWorld) failMismatches() {
	for _, i := range w.instances("web") {
		h, image := w.view().Host("sim", i.Host), imageIn(w.view().Reader, i)
		if i.Step != autoscaling.StepStart || !strings.Contains(image, "64") {
			continue
		}
		if !strings.HasPrefix(image, h.Architecture) && !strings.HasPrefix(h.ID, "emulating-") {
			w.mismatches++
			w.end(i, providers.Machine{WrongArchitecture: true, Message: "exec format error"})
		}
	}
}

// end reports the instance's machine as stopped.
func (w *engineWorld) end(i *autoscaling.Instance, m providers.Machine) {
	m.State = providers.MachineStopped
	fact, _ := plan.Machine{Action: plan.Start, Instance: i}.Outcome(m, nil)
	w.record("end", fact)
}

func (w *engineWorld) wantMismatches(most int) {
	w.t.Helper()
	if w.mismatches == 0 || w.mismatches > most {
		w.t.Fatalf("%d launches had the wrong architecture, want 1 to %d: %s", w.mismatches, most, w.describe())
	}
}

func TestAnImageIsNotTriedAgainWhereItCannotRun(t *testing.T) {
	tier.Long(t)
	w := newEngineWorld(t, "arm", "x86")
	w.run(`web image=amd64 n=2; 30s; ? web 2/2, fixed [0 2], !BACK_OFF, WRONG_ARCHITECTURE;
		scale web 5; 5m; ? web 4/5, for which the image is not, !BACK_OFF`)
	w.wantMismatches(1)
	w.run("resume web; 1m")
	if w.mismatches != 2 {
		t.Errorf("%d launches after a resume", w.mismatches-1)
	}
	w.run("web image=both; 10m; ? web 5/5, !WRONG_ARCHITECTURE")
}

func TestAHostThatEmulatesAnImageKeepsGettingIt(t *testing.T) {
	tier.Long(t)
	w := newEngineWorld(t, "arm", "emulating-arm")
	w.run("web image=amd64 n=2; 2m; scale web 4; 1m; ? web 4/4, fixed [0 4]")
	w.wantMismatches(1)
}

func TestADeployFailsOnlyIfNoArchitectureRunsItsImage(t *testing.T) {
	tier.Long(t)
	w := newEngineWorld(t, "arm", "x86")
	w.run("web image=both n=2; 1m; web image=amd64; 5m; ? refresh SUCCESSFUL, fixed [0 2], dips 0;" +
		"scale web 3; 1m; ? fixed [0 3], WRONG_ARCHITECTURE; scale web 2; 1m")
	w.wantMismatches(1)
	w.run("web image=riscv64; 5m; ? refresh ROLLED_BACK, web 2/2, dips 0")

	w = newEngineWorld(t, "x86-a", "x86-b", "x86-c")
	w.run("web image=both n=2; 1m; web image=arm64; 1m; ? refresh ROLLED_BACK, web 2/2")
	w.wantMismatches(1)
}

func TestNoFurtherHostIsRentedThatCannotRunTheImage(t *testing.T) {
	tier.Long(t)
	for _, types := range []string{"arm", "unlisted-arm"} {
		w := newEngineWorld(t)
		w.run("hosts hasty types=" + types + "; web image=amd64 n=1; 20m; " +
			"? bought 1, machines [], the image is not built for the architecture of its types")

		w = newEngineWorld(t)
		w.run("hosts hasty types=" + types + ",x86; web image=amd64 n=1; 5m; ? bought 2, web 1/1, machines [a/x86];" +
			"sold-out x86; scale web 5; 10m; ? bought 2, web 4/5")
		w.wantMismatches(1)
	}
}

func TestASelectorChoosesHostsAndTypesByArchitecture(t *testing.T) {
	tier.Long(t)
	w := newEngineWorld(t, "arm", "x86")
	w.run("hosts types=arm,x86; web image=amd64")
	w.do("selector", func(tx *fsm.Tx) error {
		edit := func(t *autoscaling.Template) { t.HostSelector = map[string]string{"as.architecture": "amd64"} }
		name := control.ConfigurationName{Namespace: "default", ID: "web"}
		_, _, err := w.ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
		return err
	})
	w.run("scale web 6; 3m; ? web 6/6, fixed [0 4], machines [a/x86], bought 1")
	r := w.view().Reader
	if _, other, isMixed := assess.MixedTypes(r, assess.ConfigurationOf(r, w.named("hosts"))); !isMixed {
		t.Errorf("the types are not mixed: %+v", other)
	}
}

func TestRestartsOfAnEngineAreNoCrashes(t *testing.T) {
	tier.Long(t)
	for isInterrupted, want := range map[bool]string{
		true:  "? web 2/2, !CRASH_LOOP, !BACK_OFF, !INSTANCES_CRASHING; web image=2; %s; 5m; ? refresh SUCCESSFUL",
		false: "? INSTANCES_CRASHING; 20m; web image=2; %s; 5m; ? refresh ROLLED_BACK",
	} {
		w := newEngineWorld(t, "x86")
		restart := func(after string) {
			w.run(after)
			for _, i := range w.instances("web") {
				w.end(i, providers.Machine{Interrupted: isInterrupted, Message: "exit status 143"})
			}
		}
		w.run("web n=2")
		for _, after := range []string{"15s", "15s", "5s", "25s", "35s"} { // in service, and while they launch
			restart(after)
		}
		before, rest, _ := strings.Cut(want, "; %s; ")
		w.run("12s; " + before)
		restart("5s")
		restart("15s")
		w.run(rest)
	}
}

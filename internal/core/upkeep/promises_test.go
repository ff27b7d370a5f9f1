package upkeep_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// newWorkers returns a deployment without a pool.
func newWorkers(t *testing.T, desired, most int32) deployment {
	d := newDeployment(t, "desired=0", nil)
	d.edit(func(g *autoscaling.GroupSpec) {
		g.Balancers = nil
		g.Max = most
	})
	d.run(fmt.Sprint("set-desired web ", desired))
	return d
}

// protectSelf is the call of a worker before a task, or after it if lasts is 0.
func (d deployment) protectSelf(name string, lasts time.Duration) error {
	req := control.SetInstanceProtectionRequest{Group: webGroup, Instances: []string{story.Long(name)}, BySelf: true}
	if lasts > 0 {
		req.Protected = true
		req.ExpireAfter = &lasts
	}
	return d.Do(func(tx *fsm.Tx) error {
		_, err := d.Ops.SetInstanceProtection(tx, req)
		return err
	})
}

func (d deployment) wantState(state autoscaling.InstanceState, names ...string) {
	d.t.Helper()
	for _, name := range names {
		if i := d.InstanceNamed(name); i.State != state {
			d.t.Fatalf("%s is %s (%s), want %s", name, i.State, i.StatusReason, state)
		}
	}
}

// work lets time pass, in which each worker exits with status 0 after the time of its image.
func (d deployment) work(seconds int, lasts map[string]time.Duration) {
	for range seconds {
		for i := range d.View().Instances(d.Group("web").UID) {
			if i.State == autoscaling.InService && d.Now.Sub(i.StateTime) >= lasts[d.image(i)] {
				d.Write(func(tx *fsm.Tx) { lifecycle.EndMachineFor(tx, i.Group, i.ID, note.MachineFinished("")) })
			}
		}
		d.Drive()
		d.run("advance 1s")
	}
}

func (d deployment) checkInTurn(healthy bool, names ...string) {
	for _, name := range names {
		i := d.InstanceNamed(name)
		r := reports.Health{Group: i.Group, Instance: i.ID, Provider: "edge", Pool: "web", Healthy: healthy}
		d.Write(func(tx *fsm.Tx) { reports.RecordTargetHealth(tx, r) })
		d.Drive()
		d.run("advance 1s")
	}
}

func TestScaleInHoldsRulesOnlyForItsCooldown(t *testing.T) {
	for _, d := range []deployment{newWorkers(t, 3, 10), newDeployment(t, "desired=3", nil)} {
		d.run("update web cooldown=60s; hook web/save TERMINATING timeout=1h; rule web/in CHANGE_IN_CAPACITY -1; rule web/out CHANGE_IN_CAPACITY 2")
		d.run("execute web/in honor")
		d.run("advance 59s")
		if out := d.ExecAll("execute web/out honor"); !strings.Contains(out, "COOLDOWN") {
			t.Fatal(out)
		}
		d.run("advance 1s; execute web/out honor")
		if by := d.View().Counts(d.Group("web").UID); by.Serving != 4 || by.ByState[autoscaling.TerminatingWait] != 1 {
			t.Errorf("%+v", by)
		}
	}
}

func TestRefreshOfWorkersThatExitAfterSomeTasks(t *testing.T) {
	for _, c := range []struct {
		old, next time.Duration
		want      autoscaling.RefreshState
	}{
		{10 * time.Second, 10 * time.Second, autoscaling.RefreshSuccessful},
		{2 * time.Second, 2 * time.Second, autoscaling.RefreshSuccessful},
		{time.Hour, 10 * time.Second, autoscaling.RefreshSuccessful},
		{10 * time.Second, time.Second, autoscaling.RefreshRolledBack},
		{time.Hour, time.Second, autoscaling.RefreshRolledBack},
	} {
		d := newWorkers(t, 6, 6)
		d.edit(func(g *autoscaling.GroupSpec) {
			g.Rollout = new(*g.Rollout)
			g.Rollout.Checkpoints = []int32{50}
		})
		lasts := map[string]time.Duration{"v1": c.old, "v2": c.next}
		d.work(15, lasts)
		d.apply("v2")
		d.work(150, lasts)
		if f := d.Group("web").Refresh; f.State != c.want {
			t.Errorf("%v: %s (%s)", c, f.State, f.Message())
		}
	}
}

func TestWithdrawnCanaryFinishesItsTaskBesideTheNextRefresh(t *testing.T) {
	d := newWorkers(t, 2, 2)
	d.apply("v2")
	d.wantReason(d.protectSelf("i3", 30*time.Minute), "")
	d.apply("v3")
	d.run("advance 30s")
	d.run("advance 30s")
	d.want("2 SUCCESSFUL: 2×v3, launches v3")
	d.wantState(autoscaling.Standby, "i3")
	d.wantReason(d.refresh(false, false), autoscaling.NoChange) // it would become the version to roll back to

	d.wantReason(d.protectSelf("i3", 48*time.Hour), "")
	d.run("advance 47h59m30s")
	d.wantReason(d.protectSelf("i3", time.Hour), autoscaling.WrongState)
	d.wantState(autoscaling.Standby, "i3")
	d.run("advance 30s")
	d.wantState(autoscaling.Terminated, "i3")
}

func TestScaleInSparesACanaryWithATask(t *testing.T) {
	d := newWorkers(t, 2, 2)
	d.apply("v2")
	d.wantReason(d.protectSelf("i3", time.Hour), "")
	d.run("set-desired web 1")
	d.want("1 CANARY: 1×v1 1×v2, launches v1")
	d.run("set-desired web 0")
	d.wantState(autoscaling.InService, "i3")
}

func TestACanaryKeepsNoInstanceInAGroupOfSizeZero(t *testing.T) {
	d := newWorkers(t, 1, 2)
	d.wantReason(d.protectSelf("i1", 10*time.Second), "")
	d.apply("v2")
	d.run("set-desired web 0")
	d.run("advance 11s")
	d.wantState(autoscaling.Terminated, "i1")
}

func TestRefreshReplacesBusyWorkersBetweenTwoTasks(t *testing.T) {
	d := newWorkers(t, 2, 2)
	d.wantReason(d.protectSelf("i1", time.Hour), "")
	d.wantReason(d.protectSelf("i2", time.Hour), "")
	d.apply("v2")
	d.want("1 CANARY: 2×v1 1×v2, launches v1", "watching")
	d.wantReason(d.protectSelf("i3", 9*time.Hour), "")
	for range 4 {
		d.run("advance 50m")
		d.wantReason(d.protectSelf("i1", time.Hour), "")
		d.wantReason(d.protectSelf("i2", time.Hour), "")
	}
	for _, name := range []string{"i1", "i2"} {
		d.wantReason(d.protectSelf(name, 0), "")
		d.wantReason(d.protectSelf(name, time.Hour), autoscaling.WrongState)
		d.Drive()
	}
	d.want("1 BAKING: 2×v2, launches v2")
}

func TestProtectedSurplusKeepsNoCanaryBack(t *testing.T) {
	d := newWorkers(t, 2, 2)
	d.wantReason(d.protectSelf("i1", time.Hour), "")
	d.wantReason(d.protectSelf("i2", time.Hour), "")
	d.run("set-desired web 1")
	d.apply("v2")
	d.wantReason(d.protectSelf("i3", time.Hour), "")
	d.run("advance 30s")
	d.want("1 REPLACING: 2×v1 1×v2, launches v2", "protection")
	d.apply("v3")
	d.want("2 CANARY: 2×v1 1×v3, launches v1")
	d.wantState(autoscaling.Standby, "i3")
}

func TestLifetimeWaitsForATask(t *testing.T) {
	d := newWorkers(t, 2, 2)
	d.edit(func(g *autoscaling.GroupSpec) { g.MaxInstanceLifetime = time.Hour })
	d.wantReason(d.protectSelf("i1", 3*time.Hour), "")
	d.wantReason(d.protectSelf("i2", 3*time.Hour), "")
	d.run("drive; advance 2h")
	d.wantState(autoscaling.InService, "i1", "i2")
	d.wantReason(d.protectSelf("i1", 0), "")
	d.wantReason(d.protectSelf("i1", time.Hour), autoscaling.WrongState)
	d.wantReason(d.protectSelf("i2", 48*time.Hour), "")
	d.run("advance 47h")
	d.wantState(autoscaling.Terminated, "i1")
	d.wantReason(d.protectSelf("i2", time.Hour), autoscaling.WrongState)
	d.run("advance 1h")
	d.wantState(autoscaling.Terminated, "i2")
}

func TestHookOfAFailedCanaryDoesNotHoldUpTheNextOne(t *testing.T) {
	d := newDeployment(t, "desired=2", nil)
	d.run("update web max=2; hook web/save TERMINATING timeout=1h")
	for _, name := range []string{"i3", "i4", "i5"} {
		d.Exec("update-configuration web ports=80 image=hangs-" + name)
		for d.View().Counts(d.Group("web").UID).ByState[autoscaling.PendingProceed] == 0 {
			if !d.Step() {
				t.Fatalf("%s is not launched: %s", name, d.Group("web").Refresh.Message())
			}
		}
		d.Write(func(tx *fsm.Tx) { lifecycle.FailLaunch(tx, d.InstanceNamed(name), "it hangs") })
		d.Drive()
		d.wantState(autoscaling.TerminatingWait, name)
	}
	d.apply("fixed")
	d.want("4 CANARY: 2×v1, launches v1", "hook save")
	d.run("advance 1h")
	d.want("4 CANARY: 1×fixed 2×v1, launches v1")
}

func TestBriefTroubleOfAllInstancesReplacesNone(t *testing.T) {
	for size, names := range map[string][]string{"2": {"i1", "i2"}, "4": {"i1", "i2", "i3", "i4"}} {
		d := newDeployment(t, "health=PROVIDER,BALANCER grace=0s desired="+size, nil)
		d.checkInTurn(false, names...)
		d.run("advance 50s")
		d.checkInTurn(true, names...)
		d.run("advance 5m")
		d.wantState(autoscaling.InService, names...)
	}
}

func TestLastingTroubleOfTwoInstancesReplacesOneAtATime(t *testing.T) {
	d := newDeployment(t, "health=PROVIDER,BALANCER grace=0s min-healthy=0 max-healthy=100 desired=2", nil)
	d.failLaunchesOf("v1")
	d.checkInTurn(false, "i1", "i2")
	d.run("advance 1m")
	d.run("advance 20m")
	d.wantState(autoscaling.Terminated, "i1")
	d.wantState(autoscaling.InService, "i2")
	d.failLaunchesOf("")
	d.run("advance 10m")
	d.wantState(autoscaling.InService, "i2")
	d.run("advance 10s")
	d.wantState(autoscaling.Terminated, "i2")
}

func TestMachinesThatAreBornBrokenStayWithinTheBoundDespiteAHook(t *testing.T) {
	d := newDeployment(t, "desired=0", nil)
	d.run("update web max=6; hook web/save TERMINATING timeout=1h")
	d.Exec("set-desired web 6")
	g := d.Group("web")
	bound := int(g.Max + g.Surge() + g.Max) // the last are those that may be leaving
	held := map[autoscaling.InstanceID]bool{}
	for range 6 * 60 {
		for d.Step() {
			live := slices.Collect(d.View().Instances(g.UID))
			if len(live) > bound {
				t.Fatalf("%d instances, want at most %d", len(live), bound)
			}
			for _, i := range live {
				if i.State == autoscaling.PendingProceed {
					d.Write(func(tx *fsm.Tx) { lifecycle.FailLaunch(tx, i, "it hangs") })
				}
				if i.State == autoscaling.TerminatingWait {
					held[i.ID] = true
				}
			}
		}
		d.Advance(time.Minute)
		d.Expire()
	}
	if len(held) <= bound {
		t.Errorf("the hook has held %d instances, too few to test a bound of %d", len(held), bound)
	}
}

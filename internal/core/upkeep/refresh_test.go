package upkeep_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

var webGroup = control.GroupName{Namespace: "default", ID: "web"}

// deployment is a group that refreshes on change, with instances of the image v1 in service.
type deployment struct {
	*story.Story
	t *testing.T
}

func newDeployment(t *testing.T, group string, edit func(*autoscaling.Rollout)) deployment {
	d := deployment{story.Run("configuration web ports=80 image=v1",
		"group web min=0 max=20 configuration=web pools=edge/web cooldown=0s "+group, "drive"), t}
	rollout := autoscaling.DefaultRollout()
	if rollout.OnChange = true; edit != nil {
		edit(&rollout)
	}
	d.edit(func(g *autoscaling.GroupSpec) { g.Rollout = &rollout })
	return d
}

func (d deployment) edit(edit func(*autoscaling.GroupSpec)) {
	d.MustDo(func(tx *fsm.Tx) error {
		_, err := d.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, webGroup, edit))
		return err
	})
}

func (d deployment) apply(image string) { d.run("update-configuration web ports=80 image=" + image) }

// run runs commands and lets the group come to rest.
func (d deployment) run(script string) {
	d.t.Helper()
	if out := d.ExecAll(script + "; drive"); strings.Contains(out, "! ") {
		d.t.Fatalf("%s: %s", script, out)
	}
}

func (d deployment) call(op func(*fsm.Tx, control.GroupRequest) (*autoscaling.Group, error)) error {
	defer d.Drive()
	return d.Do(func(tx *fsm.Tx) error { _, err := op(tx, control.GroupRequest{Name: webGroup}); return err })
}

func (d deployment) refresh(all, fast bool) error {
	return d.call(func(tx *fsm.Tx, _ control.GroupRequest) (*autoscaling.Group, error) {
		return d.Ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup, All: all, Fast: fast})
	})
}

func (d deployment) image(i *autoscaling.Instance) string {
	return d.View().ConfigurationVersion(i.Configuration, i.Version).Template.Image
}

func (d deployment) failLaunchesOf(image string) {
	d.LaunchFails = func(i *autoscaling.Instance) string {
		if d.image(i) == image {
			return "exit status 3"
		}
		return ""
	}
}

// want checks the state of the refresh, the images in service, and the one that the group launches.
func (d deployment) want(summary string, message ...string) {
	d.t.Helper()
	g, images := d.Group("web"), map[string]int{}
	for i := range d.View().Instances(g.UID) {
		if i.State == autoscaling.InService {
			images[d.image(i)]++
		}
	}
	got := fmt.Sprintf("%d %s:", g.Refresh.ID, g.Refresh.State)
	for _, image := range slices.Sorted(maps.Keys(images)) {
		got += fmt.Sprintf(" %d×%s", images[image], image)
	}
	got += ", launches " + assess.ConfigurationOf(d.View().Reader, g).Template.Image
	if assess.HasCondition(g, autoscaling.ConditionNotRolledOut) {
		got += ", not rolled out"
	}
	said := g.Refresh.Message().String()
	if got != summary || slices.ContainsFunc(message, func(m string) bool { return !strings.Contains(said, m) }) {
		d.t.Fatalf("got  %s (%s)\nwant %s %q", got, said, summary, message)
	}
}

func (d deployment) wantReason(err error, reason autoscaling.Reason) {
	d.t.Helper()
	if e, ok := errors.AsType[*autoscaling.Error](err); ok && e.Reason != reason || !ok && (err != nil || reason != "") {
		d.t.Fatalf("got %v, want the reason %q", err, reason)
	}
}

func TestRefreshStopsAtTheCanaryAndAtEachCheckpoint(t *testing.T) {
	d := newDeployment(t, "desired=10 max-healthy=130", func(r *autoscaling.Rollout) { r.Checkpoints = []int32{35, 40, 80} })
	d.apply("v2")
	d.want("1 CANARY: 10×v1 1×v2, launches v1", "watching the canaries")
	d.run("advance 29s")
	d.want("1 CANARY: 10×v1 1×v2, launches v1")
	d.run("advance 1s")
	d.want("1 CHECKPOINT: 6×v1 4×v2, launches v1", "at 40 %")
	if f := d.Group("web").Refresh; f.Replaced != 4 || f.Remaining != 6 {
		t.Errorf("%d replaced, %d remaining", f.Replaced, f.Remaining)
	}
	d.run("advance 30s")
	d.want("1 CHECKPOINT: 2×v1 8×v2, launches v1")
	d.run("advance 30s")
	d.want("1 BAKING: 10×v2, launches v2")
	d.run("advance 30s")
	d.want("1 SUCCESSFUL: 10×v2, launches v2")
}

func TestFailedCanaryCostsNoOldInstance(t *testing.T) {
	d := newDeployment(t, "desired=2", nil)
	d.failLaunchesOf("bad")
	d.apply("bad")
	d.want("1 ROLLED_BACK: 2×v1, launches v1, not rolled out", "exit status 3")
	if d.InstanceNamed("i1").State != autoscaling.InService || d.InstanceNamed("i2").State != autoscaling.InService {
		t.Error("an old instance has left")
	}
	d.run("set-desired web 3")
	d.apply("bad")
	d.want("1 ROLLED_BACK: 3×v1, launches v1, not rolled out")
	d.apply("v1") // another version with the same content
	d.want("1 ROLLED_BACK: 3×v1, launches v1")
	if n := versions.OutdatedCount(d.View().Reader, d.Group("web")); n != 0 {
		t.Errorf("%d are outdated", n)
	}
}

func TestUnhealthyInstanceRollsBackWhatWasReplaced(t *testing.T) {
	for rollsBack, want := range map[bool]string{true: "ROLLED_BACK: 3×v1", false: "FAILED: 1×v1 2×v2"} {
		d := newDeployment(t, "desired=3", func(r *autoscaling.Rollout) { r.AutoRollback = rollsBack })
		d.apply("v2")
		d.run("advance 30s")
		d.Gone(d.InstanceNamed("i5"))
		d.Drive()
		d.want("1 "+want+", launches v1, not rolled out", "1 of 3 new instances failed")
	}
}

func TestSecondApplyKeepsTheSource(t *testing.T) {
	d := newDeployment(t, "desired=4", func(r *autoscaling.Rollout) { r.Checkpoints = []int32{75} })
	d.apply("v2")
	d.run("advance 30s")
	d.apply("v3")
	d.want("2 CANARY: 1×v1 3×v2 1×v3, launches v1")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.want("2 ROLLED_BACK: 4×v1, launches v1, not rolled out", "rolled it back")
}

func TestScaleInLeavesTheCanaryItsWait(t *testing.T) {
	d := newDeployment(t, "desired=4", nil)
	d.apply("v2")
	d.run("advance 20s; set-desired web 2")
	d.want("1 CANARY: 2×v1 1×v2, launches v1")
	d.run("advance 10s")
	d.want("1 BAKING: 2×v2, launches v2")
}

func TestFrozenRefreshKeepsItsWait(t *testing.T) {
	for freeze, thaw := range map[string]string{"pause web": "resume web", "suspend web REFRESH": "unsuspend web REFRESH"} {
		d := newDeployment(t, "desired=2", nil)
		d.apply("v2")
		d.run("advance 20s;" + freeze)
		d.run("advance 3h")
		d.run(thaw)
		d.run("advance 9s")
		d.want("1 CANARY: 2×v1 1×v2, launches v1")
		d.run("advance 1s")
		d.want("1 BAKING: 2×v2, launches v2")
	}
}

func TestApprovalEndsTheWaitOrTheRefresh(t *testing.T) {
	d := newDeployment(t, "desired=2", func(r *autoscaling.Rollout) { r.RequireApproval = true })
	d.apply("v2")
	d.run("advance 23h")
	d.want("1 CANARY: 2×v1 1×v2, launches v1", "approval")
	d.run("advance 1h")
	d.want("1 ROLLED_BACK: 2×v1, launches v1, not rolled out", "not approved")
	d.wantReason(d.refresh(false, false), "")
	d.wantReason(d.call(d.Ops.ContinueRefresh), "")
	d.want("2 BAKING: 2×v2, launches v2")
}

func TestRefreshOnFullHosts(t *testing.T) {
	onFullHost := func(maintenance string) deployment {
		d := newDeployment(t, "desired=0 "+maintenance, nil)
		d.Write(func(tx *fsm.Tx) {
			tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", Capacity: autoscaling.Resources{Instances: 3}})
		})
		d.run("set-desired web 3")
		d.apply("v2")
		return d
	}
	d := onFullHost("")
	d.want("1 CANARY: 2×v1 1×v2, launches v1")
	d.run("advance 30s")
	d.want("1 BAKING: 3×v2, launches v2")

	d = onFullHost("min-healthy=100 max-healthy=150")
	d.want("1 CANARY: 3×v1, launches v1", "h1")
	d.run("advance 1h")
	d.want("1 ROLLED_BACK: 3×v1, launches v1, not rolled out", "for an hour")
}

func TestProtectedInstancesAndThoseOnStandbyAreSkipped(t *testing.T) {
	d := newDeployment(t, "desired=3", nil)
	d.run("protect web i1; enter-standby web instances=i2 decrement")
	d.apply("v2")
	d.run("advance 30s")
	d.run("advance 30s")
	d.want("1 SUCCESSFUL: 1×v1 1×v2, launches v2")
	if skipped := d.Group("web").Refresh.Skipped; skipped != 2 {
		t.Errorf("%d skipped", skipped)
	}
}

func TestFastRefreshNeedsNoSourceThatStarts(t *testing.T) {
	d := newDeployment(t, "desired=2", nil)
	d.failLaunchesOf("v1")
	d.run("set-desired web 3")
	d.apply("v2")
	d.want("1 CANARY: 2×v1, launches v2", "waiting for the group")
	d.wantReason(d.refresh(false, true), "")
	d.want("2 SUCCESSFUL: 3×v2, launches v2")
}

func TestGroupThatServesNothingHasNothingToProtect(t *testing.T) {
	d := newDeployment(t, "desired=0", nil)
	d.Exec("set-desired web 2")
	d.Advance(time.Second)
	d.apply("v2")
	d.want("1 BAKING: 2×v2, launches v2")
}

func TestLaunchOfTheOldVersionDoesNotHoldAGroupThatServesNothing(t *testing.T) {
	const update = "update-configuration web ports=80 image=v2"
	onChange := func(d deployment, on bool) {
		d.edit(func(g *autoscaling.GroupSpec) {
			g.Rollout = new(*g.Rollout)
			g.Rollout.OnChange = on
		})
	}
	for name, start := range map[string]func(deployment){
		"new version":     func(d deployment) { d.Exec(update) },
		"update of group": func(d deployment) { onChange(d, false); d.Exec(update); onChange(d, true) },
		"request": func(d deployment) {
			onChange(d, false)
			d.Exec(update)
			d.MustDo(func(tx *fsm.Tx) error {
				_, err := d.Ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup})
				return err
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDeployment(t, "desired=0", nil)
			d.run(slowStart + "; set-desired web 2")
			start(d)
			d.Drive()
			d.wantState(autoscaling.Terminated, "i1", "i2")
			d.run("advance 30s")
			d.want("1 BAKING: 2×v2, launches v2")
		})
	}
}

func TestRefreshOfAllReplacesTheSameVersionAndPullsItAgain(t *testing.T) {
	d := newDeployment(t, "desired=2", nil)
	before, _ := plan.Spec(d.View().Reader, d.InstanceNamed("i1"))
	d.Advance(time.Second)
	d.wantReason(d.refresh(false, false), autoscaling.NoChange)
	d.wantReason(d.refresh(true, false), "")
	d.wantReason(d.refresh(true, false), autoscaling.NoChange)
	d.run("advance 30s")
	d.want("1 BAKING: 2×v1, launches v1")
	after, _ := plan.Spec(d.View().Reader, d.InstanceNamed("i4"))
	if d.InstanceNamed("i2").State != autoscaling.Terminated || after.Version == before.Version {
		t.Errorf("i2 is %s, and hosts are asked for %q after %q", d.InstanceNamed("i2").State, after.Version, before.Version)
	}
}

func TestAlarmThatEntersAlarmFailsTheRefresh(t *testing.T) {
	d := deploymentWithAlarm(t)
	d.run("report web/faults 5; advance 1s")
	d.apply("v2") // may be the fix
	d.want("1 CANARY: 2×v1 1×v2, launches v1")
	d.run("advance 1s; report web/faults 0; report web/faults 5")
	d.want("1 ROLLED_BACK: 2×v1, launches v1, not rolled out", "alarm task faults")
}

func TestVerbsOfARefreshAreRefusedWhenTheyMeanNothing(t *testing.T) {
	d := newDeployment(t, "desired=2", nil)
	d.wantReason(d.call(d.Ops.RollbackGroup), autoscaling.NoChange)
	d.wantReason(d.call(d.Ops.ContinueRefresh), autoscaling.WrongState)
	d.wantReason(d.call(d.Ops.CancelRefresh), autoscaling.WrongState)

	d.run("configuration other ports=80 image=v2; update web configuration=other")
	d.WantRefused(t, "delete-configuration web", autoscaling.InUse)
	d.wantReason(d.call(d.Ops.CancelRefresh), "")
	d.want("1 CANCELLED: 2×v1, launches v1, not rolled out")
	d.wantReason(d.call(d.Ops.RollbackGroup), autoscaling.NoChange)

	d.run("pause web")
	d.wantReason(d.refresh(false, true), autoscaling.GroupIsPaused)
	d.run("resume web")
	d.wantReason(d.refresh(false, true), "")
	d.run("delete-configuration web")
	d.wantReason(d.call(d.Ops.RollbackGroup), autoscaling.DependencyMissing)
	d.want("2 SUCCESSFUL: 2×v2, launches v2")
}

func TestTrafficIsBadOnlyWithEnoughEvidence(t *testing.T) {
	type cohort = autoscaling.CohortTraffic
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		is, was cohort
		bad     bool
	}{
		"no traffic":         {},
		"four errors":        {is: cohort{Requests: 4, Errors: 4}},
		"five errors":        {is: cohort{Requests: 5, Errors: 5}, bad: true},
		"bad luck":           {is: cohort{Requests: 100, Errors: 10}, was: cohort{Requests: 900}},
		"the same, for sure": {is: cohort{Requests: 1000, Errors: 100}, was: cohort{Requests: 9000}, bad: true},
		"a common outage":    {is: cohort{Requests: 100, Errors: 100}, was: cohort{Requests: 900, Errors: 890}},
		"slow":               {is: cohort{Requests: 50, LatencyP90: 100 * ms}, was: cohort{Requests: 50, LatencyP90: 10 * ms}, bad: true},
		"slow, few requests": {is: cohort{Requests: 49, LatencyP90: 100 * ms}, was: cohort{Requests: 50, LatencyP90: 10 * ms}},
		"slower by little":   {is: cohort{Requests: 50, LatencyP90: 50 * ms}, was: cohort{Requests: 50, LatencyP90: ms}},
		"below the factor":   {is: cohort{Requests: 50, LatencyP90: 390 * ms}, was: cohort{Requests: 50, LatencyP90: 200 * ms}},
	} {
		for _, isCompared := range []bool{true, false} {
			d := newDeployment(t, "desired=2", func(r *autoscaling.Rollout) {
				r.MaxLatencyFactor = 2
				if !isCompared {
					r.MaxErrorPercent = 100
					r.MaxLatencyFactor = 0
				}
			})
			d.apply("v2")
			traffic := judge.Traffic{RefreshTraffic: autoscaling.RefreshTraffic{New: c.is, Old: c.was}, Warm: c.is}
			d.decide(plan.Outside{Seen: judge.Observations{Traffic: traffic}})
			if f := d.Group("web").Refresh; (f.Cause != "") != (c.bad && isCompared) {
				t.Errorf("%s, compared %t: %s %q", name, isCompared, f.State, f.Cause)
			}
		}
	}
}

package upkeep_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// slowStart makes each launch take 30 s.
const slowStart = "hook web/up LAUNCHING default=CONTINUE timeout=30s"

// finish lets a worker exit with status 0.
func (d deployment) finish(name string) {
	i := d.InstanceNamed(name)
	d.Write(func(tx *fsm.Tx) { lifecycle.EndMachineFor(tx, i.Group, i.ID, note.MachineFinished("")) })
	d.Drive()
}

func (d deployment) editRollout(edit func(*autoscaling.Rollout)) {
	d.edit(func(g *autoscaling.GroupSpec) {
		g.Rollout = new(*g.Rollout)
		edit(g.Rollout)
	})
}

// workUntil lets workers of v1 and v2 exit after their times until the refresh has ended, and checks how it has.
func (d deployment) workUntil(want autoscaling.RefreshState, v1, v2 time.Duration) {
	d.t.Helper()
	for n := 0; n < 900 && d.Group("web").Refresh.Runs(); n++ {
		d.work(1, map[string]time.Duration{"v1": v1, "v2": v2})
	}
	if f := d.Group("web").Refresh; f.State != want {
		d.t.Errorf("%s (%s), want %s", f.State, f.Message(), want)
	}
}

func TestProtectionWithoutAnEndGivesNoTaskToAWorkerThatLeaves(t *testing.T) {
	d := newWorkers(t, 1, 1)
	d.edit(func(g *autoscaling.GroupSpec) { g.MaxInstanceLifetime = time.Hour })
	d.run("protect web i1; advance 1h;" + slowStart)
	d.wantState(autoscaling.InService, "i1")
	d.wantReason(d.protectSelf("i1", time.Hour), autoscaling.WrongState)
}

func TestNewLifetimeLetsAnOldWorkerRenewItsProtection(t *testing.T) {
	d := newWorkers(t, 1, 1)
	d.run("advance 168h")
	d.wantReason(d.protectSelf("i1", time.Hour), "")
	d.edit(func(g *autoscaling.GroupSpec) { g.MaxInstanceLifetime = 24 * time.Hour })
	d.run("drive; advance 30m")
	d.wantReason(d.protectSelf("i1", 48*time.Hour), "")
	d.run("advance 47h30m")
	d.wantReason(d.protectSelf("i1", time.Hour), autoscaling.WrongState)
}

func TestRefreshWaitsForASuccessorOfFinishedWorkers(t *testing.T) {
	d := newWorkers(t, 1, 1)
	d.editRollout(func(r *autoscaling.Rollout) { r.OnChange = false })
	d.run(slowStart)
	d.wantReason(d.protectSelf("i1", time.Hour), "")
	d.apply("v2")
	d.wantReason(d.refresh(false, true), "")
	d.finish("i1")
	d.want("1 REPLACING:, launches v2")
	d.run("advance 30s")
	d.want("1 SUCCESSFUL: 1×v2, launches v2")
}

func TestBakeTimeDoesNotEndBetweenQuickExits(t *testing.T) {
	d := newWorkers(t, 1, 1)
	d.editRollout(func(r *autoscaling.Rollout) { r.CheckpointDelay = 0 })
	d.run(slowStart)
	d.apply("v2")
	d.workUntil(autoscaling.RefreshRolledBack, time.Hour, time.Second)
}

func TestAWorkerThatLoadsSlowlyAndExitsWithoutAnAnswerHasNotFinished(t *testing.T) {
	d := newWorkers(t, 2, 2)
	d.edit(func(g *autoscaling.GroupSpec) {
		g.BusyCheck = &autoscaling.BusyCheck{Command: []string{"busy"}, MaxBusyTime: time.Minute, ReplaceSilent: true}
	})
	d.Write(func(tx *fsm.Tx) {
		rule := &autoscaling.Rule{Group: d.Group("web").UID, Load: &autoscaling.LoadRule{PerInstance: 1}}
		rule.Namespace = "default"
		rule.ID = "queue"
		rule.UID = tx.NewUID()
		tx.PutRule(rule)
	})
	d.run("drive")
	d.apply("v2")
	d.workUntil(autoscaling.RefreshRolledBack, time.Hour, 8*time.Second)
}

func TestRefreshOfWorkersThatFinishWithinTheWarmup(t *testing.T) {
	for _, old := range []time.Duration{20 * time.Second, time.Hour} {
		d := newWorkers(t, 4, 4)
		d.editRollout(func(r *autoscaling.Rollout) { r.OnChange, r.Checkpoints = false, []int32{50} })
		d.apply("v2")
		d.refreshWithWarmup(time.Minute)
		d.workUntil(autoscaling.RefreshSuccessful, old, 20*time.Second)
	}
}

func TestVersionIsTriedWhileAWorkerRestartsInAFullQuota(t *testing.T) {
	d := newWorkers(t, 1, 1)
	d.run("advance 1m; quotas instances=1;" + slowStart)
	d.finish("i1")
	d.apply("v2")
	d.workUntil(autoscaling.RefreshRolledBack, time.Minute, time.Second)
}

func TestRefreshWaitsForTheRoomThatAHookHolds(t *testing.T) {
	d := newWorkers(t, 2, 2)
	d.run("quotas instances=3; hook web/save TERMINATING timeout=2h")
	d.apply("v2")
	d.run("advance 30s; drive; advance 90m")
	d.want("1 REPLACING: 1×v2, launches v2", "hook save")
	d.run("advance 30m")
	d.want("1 BAKING: 2×v2, launches v2")
}

func TestRollbackWaitsForTheRoomOfAWithdrawnCanary(t *testing.T) {
	d := newWorkers(t, 1, 1)
	d.run("quotas instances=1")
	d.apply("v2")
	d.wantReason(d.protectSelf("i2", 3*time.Hour), "")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.run("advance 2h")
	d.want("1 ROLLING_BACK:, launches v1", "protection")
	d.run("advance 1h")
	d.want("1 ROLLED_BACK: 1×v1, launches v1, not rolled out")
}

func TestWithdrawnLaunchReplacesNoInstance(t *testing.T) {
	d := newWorkers(t, 2, 2)
	d.apply("v2")
	d.run("advance 30s;" + slowStart)
	d.wantReason(d.protectSelf("i4", time.Hour), "")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.run("advance 30s")
	d.wantState(autoscaling.Standby, "i4")
	d.wantState(autoscaling.InService, "i2")
}

func TestRefreshTakesThePlacesOfRestartsInAFullQuota(t *testing.T) {
	for lasts, want := range map[time.Duration]autoscaling.RefreshState{
		25 * time.Second: autoscaling.RefreshSuccessful,
		time.Second:      autoscaling.RefreshRolledBack,
	} {
		for _, desired := range []string{"3", "6"} {
			d := newWorkers(t, 3, 6)
			d.run("quotas instances=3; hook web/up LAUNCHING default=CONTINUE timeout=30s; set-desired web " + desired)
			for _, name := range []string{"i1", "i2", "i3"} {
				d.run("advance 20s")
				d.finish(name)
			}
			d.apply("v2")
			d.workUntil(want, 25*time.Second, lasts)
		}
	}
}

func TestCooldownThatWasEndedDoesNotReturnWithTheEndOfItsScaleIn(t *testing.T) {
	d := newWorkers(t, 3, 3)
	d.run("update web cooldown=1h; hook web/save TERMINATING timeout=1m; set-desired web 2")
	d.run("resume web; advance 1m")
	if until := d.Group("web").CooldownUntil; until != 0 {
		t.Errorf("the group cools down until %s", until)
	}
}

func TestVersionIsTriedBetweenTwoInstances(t *testing.T) {
	for name, leaveGap := range map[string]func(deployment){
		"deploy":        func(d deployment) { d.apply("v2") },
		"removal":       func(d deployment) { d.run("remove web instances=i1") },
		"detach":        func(d deployment) { d.run("detach web instances=i1") },
		"standby":       func(d deployment) { d.run("quotas instances=2; enter-standby web instances=i1") },
		"age":           func(d deployment) { d.run("update web lifetime=1h; drive; advance 1h") },
		"crash":         func(d deployment) { d.Gone(d.InstanceNamed("i1")); d.Drive() },
		"growth from 0": func(d deployment) { d.run("set-desired web 0; drive; set-desired web 1") },
		"withdrawn canary": func(d deployment) {
			d.apply("v2")
			d.run("advance 30s")
			d.wantReason(d.protectSelf("i2", time.Minute), "")
			d.wantReason(d.call(d.Ops.RollbackGroup), "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newWorkers(t, 1, 1)
			d.run("quotas instances=1;" + slowStart)
			leaveGap(d)
			d.failLaunchesOf("v3")
			d.apply("v3")
			d.workUntil(autoscaling.RefreshRolledBack, time.Hour, time.Hour)
		})
	}
}

func TestVersionIsTriedIfAWorkerRestartsDuringItsPreDeploy(t *testing.T) {
	d := newWorkers(t, 1, 1)
	d.editRollout(func(r *autoscaling.Rollout) {
		r.PreDeploy = &autoscaling.JobSpec{Command: []string{"migrate"}, Timeout: time.Hour}
	})
	d.run("advance 2m;" + slowStart)
	d.apply("v2")
	d.finish("i1")
	job := versions.RunningPreDeploy(d.View().Reader, d.Group("web"))
	d.Write(func(tx *fsm.Tx) { lifecycle.EndJob(tx, job, autoscaling.JobSucceeded, "") })
	d.workUntil(autoscaling.RefreshRolledBack, time.Hour, time.Second)
}

func TestTroubleAfterAPauseGetsItsOwnMinute(t *testing.T) {
	d := newDeployment(t, "health=PROVIDER,BALANCER grace=0s desired=2", nil)
	d.checkInTurn(false, "i1", "i2")
	d.run("pause web")
	d.checkInTurn(true, "i1", "i2")
	d.run("advance 1h")
	d.checkInTurn(false, "i1", "i2")
	d.run("advance 10s; resume web")
	d.wantState(autoscaling.InService, "i1", "i2")
}

func TestRefreshNamesAWithdrawnCanaryThatFillsTheBound(t *testing.T) {
	d := newWorkers(t, 1, 1)
	for _, canary := range []string{"i2", "i3"} {
		d.apply("version-of-" + canary)
		d.wantReason(d.protectSelf(canary, time.Hour), "")
	}
	d.apply("v4")
	d.want("3 CANARY: 1×v1, launches v1", "protection of "+string(d.InstanceNamed("i2").ID))
}

func TestFastRefreshWaitsForRoomToTryItsVersion(t *testing.T) {
	d := newWorkers(t, 1, 2)
	d.run("quotas instances=1; enter-standby web instances=i1")
	d.apply("v2")
	d.want("1 CANARY:, launches v1", "desired")
	d.wantReason(d.refresh(false, true), "")
	d.want("2 REPLACING:, launches v2", "desired")
	d.run("quotas instances=2; advance 1m")
	d.want("2 SUCCESSFUL: 1×v2, launches v2")
}

func TestVersionIsTriedBesideInstancesThatStayProtected(t *testing.T) {
	d := newWorkers(t, 1, 1)
	d.run("protect web i1")
	d.failLaunchesOf("bad")
	d.apply("bad")
	d.want("1 ROLLED_BACK: 1×v1, launches v1, not rolled out")
	d.apply("v2")
	d.run("advance 30s")
	d.want("2 SUCCESSFUL: 1×v1, launches v2")
	d.run("quotas instances=1")
	d.apply("v3")
	d.want("3 SUCCESSFUL: 1×v1, launches v3", "not tried")
}

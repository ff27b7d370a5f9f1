package upkeep_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

func deploymentWithAlarm(t *testing.T) deployment {
	d := newDeployment(t, "desired=2", nil)
	d.addAlarm()
	return d
}

func (d deployment) addAlarm() {
	d.MustDo(func(tx *fsm.Tx) error {
		a := autoscaling.DefaultAlarmTask()
		a.Metric.Name = "faults"
		a.Comparison = autoscaling.GreaterThan
		a.Threshold = 1
		a.FailsRefresh = true
		_, err := d.Ops.CreateAlarmTask(tx, control.CreateChildRequest[autoscaling.AlarmTask]{
			Parent: webGroup, NewMeta: control.NewMeta{ID: "faults"}, Record: a,
		})
		return err
	})
}

// alarmedDeployment has rolled v2 back for an alarm that still stands.
func alarmedDeployment(t *testing.T) deployment {
	d := deploymentWithAlarm(t)
	d.apply("v2")
	d.run("advance 1s; report web/faults 5")
	d.want("1 ROLLED_BACK: 2×v1, launches v1, not rolled out")
	d.run("advance 10s")
	return d
}

func (d deployment) loseAlarmData() {
	d.MustDo(func(tx *fsm.Tx) error {
		report := control.AlarmReport{Group: d.Group("web").UID, ID: "faults"}
		report.Evaluation.State = autoscaling.AlarmInsufficientData
		return d.Ops.ReportAlarm(tx, report)
	})
}

// almostSettle advances the time to a second before the alarm's settling time since the end of the refresh.
func (d deployment) almostSettle(earlier *autoscaling.RefreshStatus) {
	end := earlier.EndTime.Add(d.View().AlarmTask(d.Group("web").UID, "faults").SettleTime())
	d.run("advance " + (end.Sub(d.Now) - time.Second).String())
}

func TestTheAlarmOfAnEarlierRefreshHoldsTheCanary(t *testing.T) {
	for name, release := range map[string]func(deployment){
		"OK":       func(d deployment) { d.run("report web/faults 0") },
		"settled":  func(d deployment) { d.run("advance 1s") },
		"continue": func(d deployment) { d.wantReason(d.call(d.Ops.ContinueRefresh), "") },
	} {
		t.Run(name, func(t *testing.T) {
			d := alarmedDeployment(t)
			earlier := d.Group("web").Refresh
			d.apply("v3")
			d.almostSettle(earlier)
			d.want("2 CANARY: 2×v1, launches v1", "alarm task faults", "asctl group continue-refresh web")
			d.wantAdvice("REFRESH_RUNNING", "asctl group continue-refresh web")
			d.wantAdvice("REFRESH_HELD", "")
			release(d)
			d.want("2 CANARY: 2×v1 1×v3, launches v1", "watching the canaries")
			d.run("advance 29s")
			d.want("2 CANARY: 2×v1 1×v3, launches v1", "watching the canaries")
		})
	}
}

func TestAHoldOutlastsAGapInTheDataAndIsNotRenewedByTheNextVersion(t *testing.T) {
	d := alarmedDeployment(t)
	earlier := d.Group("web").Refresh
	d.apply("v3")
	d.loseAlarmData()
	d.run("advance 1m")
	d.apply("v4")
	d.almostSettle(earlier)
	d.want("3 CANARY: 2×v1, launches v1", "alarm task faults")
	d.run("advance 1s")
	d.want("3 CANARY: 2×v1 1×v4, launches v1")
}

func TestAnAlarmHoldsNoFastRefreshAndNoRollback(t *testing.T) {
	d := alarmedDeployment(t)
	d.apply("v3")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.want("2 ROLLED_BACK: 2×v1, launches v1, not rolled out")
	d.wantReason(d.refresh(false, true), "")
	d.want("3 SUCCESSFUL: 2×v3, launches v3")
}

func TestAnAlarmHoldsNoFixIfOnlyTheBadVersionServes(t *testing.T) {
	d := deploymentWithAlarm(t)
	d.editRollout(func(r *autoscaling.Rollout) { r.AutoRollback = false })
	d.apply("v2")
	d.run("advance 30s")
	d.run("advance 1s; report web/faults 5")
	d.want("1 FAILED: 2×v2, launches v1, not rolled out")
	d.apply("v3")
	d.want("2 CANARY: 2×v2 1×v3, launches v1")
}

func TestAnAlarmHoldsThePreDeployJobButNoRepair(t *testing.T) {
	for _, isExclusive := range []bool{false, true} {
		d := alarmedDeployment(t)
		d.run("set-desired web 1")
		d.edit(func(g *autoscaling.GroupSpec) {
			g.Max = 1
			g.Exclusive = isExclusive
		})
		d.editRollout(func(r *autoscaling.Rollout) {
			r.PreDeploy = &autoscaling.JobSpec{Command: []string{"migrate"}, Timeout: time.Hour}
		})
		d.apply("v3")
		for i := range d.View().Instances(d.Group("web").UID) {
			d.Gone(i)
		}
		d.run("drive; advance 1m")
		d.want("2 CANARY: 1×v1, launches v1", "alarm task faults")
		if versions.RunningPreDeploy(d.View().Reader, d.Group("web")) != nil {
			t.Fatalf("exclusive %t: the job runs during the hold", isExclusive)
		}
		d.run("report web/faults 0")
		if versions.RunningPreDeploy(d.View().Reader, d.Group("web")) == nil {
			t.Fatalf("exclusive %t: the job does not run after the hold", isExclusive)
		}
	}
}

func TestAnAlarmHoldsTheCanaryOfAnEmptyGroupOfWorkers(t *testing.T) {
	d := alarmedDeployment(t)
	d.run("set-desired web 0")
	d.edit(func(g *autoscaling.GroupSpec) {
		g.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
	})
	d.MustDo(func(tx *fsm.Tx) error {
		load := autoscaling.LoadRule{
			Metric:      autoscaling.Metric{Source: "push", Name: "tasks", Statistic: autoscaling.StatisticAverage},
			PerInstance: 1, Period: 15 * time.Second, ScaleInWindow: time.Minute, IdleAfter: time.Minute,
		}
		_, err := d.Ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
			Parent: webGroup, NewMeta: control.NewMeta{ID: "tasks"}, Record: autoscaling.Rule{Load: &load},
		})
		return err
	})
	d.apply("v3")
	d.want("2 CANARY:, launches v1", "alarm task faults")
	d.run("report web/faults 0")
	d.want("2 CANARY: 1×v3, launches v1")
}

func TestARepeatedRefreshFailsUnderTheAlarmOfItsVersion(t *testing.T) {
	d := alarmedDeployment(t)
	d.wantReason(d.refresh(false, false), "")
	d.run("advance 15m")
	d.run("advance 30s")
	d.run("advance 15m")
	d.want("2 ROLLED_BACK: 2×v1, launches v1, not rolled out", "alarm task faults")
}

func TestAGapInItsDataEndsNoAlarm(t *testing.T) {
	d := alarmedDeployment(t)
	d.apply("v3")
	d.wantReason(d.call(d.Ops.ContinueRefresh), "")
	d.run("advance 30s")
	d.loseAlarmData()
	d.run("advance 3m")
	d.want("2 BAKING: 2×v3, launches v3", "to return to OK")
	d.run("advance 15m")
	d.want("2 SUCCESSFUL: 2×v3, launches v3", "has not judged")
}

func TestTheNextVersionHasToEndTheAlarm(t *testing.T) {
	for then, want := range map[string]string{
		"report web/faults 0": "2 SUCCESSFUL: 2×v3, launches v3",
		"advance 15m":         "2 ROLLED_BACK: 2×v1, launches v1, not rolled out",
	} {
		d := alarmedDeployment(t)
		d.apply("v3")
		d.wantReason(d.call(d.Ops.ContinueRefresh), "")
		d.run("advance 30s")
		d.run("advance 1m")
		d.want("2 BAKING: 2×v3, launches v3", "to return to OK")
		d.run(then)
		d.want(want)
	}
}

func TestAnAlarmThatNoRefreshHasRaisedIsOnlyNamed(t *testing.T) {
	d := alarmedDeployment(t)
	d.run("report web/faults 0; advance 1h; report web/faults 5; advance 1s")
	d.apply("v3")
	d.run("advance 30s")
	d.run("advance 30s")
	d.want("2 SUCCESSFUL: 2×v3, launches v3", "has not judged")
}

func TestAnAlarmLongAfterACancelledRefreshIsOnlyNamed(t *testing.T) {
	d := deploymentWithAlarm(t)
	d.apply("v2")
	d.run("advance 30s")
	d.wantReason(d.call(d.Ops.CancelRefresh), "")
	d.run("advance 3h; report web/faults 5; advance 1s")
	d.apply("v3")
	d.run("advance 30s")
	d.run("advance 30s")
	d.want("2 SUCCESSFUL: 2×v3, launches v3", "has not judged")
}

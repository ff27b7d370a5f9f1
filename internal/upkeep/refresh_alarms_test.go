package upkeep_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control"
	"github.com/asctl/as/internal/fsm"
)

func deploymentWithAlarm(t *testing.T) deployment {
	d := newDeployment(t, "desired=2", nil)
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
	return d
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

func TestARepeatedRefreshFailsUnderTheAlarmOfItsVersion(t *testing.T) {
	d := alarmedDeployment(t)
	d.wantReason(d.refresh(false, false), "")
	d.run("advance 30s")
	d.run("advance 15m")
	d.want("2 ROLLED_BACK: 2×v1, launches v1, not rolled out", "alarm task faults")
}

func TestAGapInItsDataEndsNoAlarm(t *testing.T) {
	d := alarmedDeployment(t)
	d.apply("v3")
	d.run("advance 30s")
	d.MustDo(func(tx *fsm.Tx) error {
		report := control.AlarmReport{Group: d.Group("web").UID, ID: "faults"}
		report.Evaluation.State = autoscaling.AlarmInsufficientData
		return d.Ops.ReportAlarm(tx, report)
	})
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

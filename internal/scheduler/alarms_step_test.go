package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// Each alarm is always in ALARM, and maps the metric to a size. The larger size wins, also on the way down.
func TestAlarmsWithStepRulesAgreeOnTheLargerSize(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 1, nil)
		for id, bound := range map[string]float64{"early": 10, "late": 20} {
			f.must(func(tx *fsm.Tx) error {
				_, err := f.ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
					Parent: control.GroupName{Namespace: "default", ID: "web"}, NewMeta: control.NewMeta{ID: id},
					Record: autoscaling.Rule{Step: &autoscaling.StepRule{
						AdjustmentType: autoscaling.ExactCapacity, Warmup: new(time.Duration(0)),
						Steps: []autoscaling.RuleStep{{LowerBound: new(0.0), UpperBound: &bound, Adjustment: 2}, {LowerBound: &bound, Adjustment: 6}},
					}},
				})
				return err
			})
			f.alarm("web", id, 1, func(a *autoscaling.AlarmTask) {
				a.Comparison, a.Threshold, a.Period, a.Rules = autoscaling.GreaterThan, 0, 10*time.Second, []string{id}
			})
		}
		for _, c := range []struct {
			value   float64
			desired int32
		}{{15, 6}, {25, 6}, {15, 6}, {5, 2}} {
			f.push(g, c.value, time.Second, 2*time.Minute)
			f.wantDesired(g, c.desired, "with both alarms in ALARM")
		}
		for a := range f.View().Activities(g) {
			if a.From == 6 && a.To == 2 && a.StartTime < f.Now().Add(-2*time.Minute) {
				t.Errorf("one alarm scaled in against the other: %s", a.Cause)
			}
		}
	})
}

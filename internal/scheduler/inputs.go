package scheduler

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

// alarmInputs returns what alarms and rules know now, besides the state.
func (t *term) alarmInputs() plan.AlarmInputs {
	return plan.AlarmInputs{
		Samples: t.Samples, SourceFailure: t.queries.failure, UsageAnswers: t.usageAnswers, CountsTraffic: t.countsTraffic,
		Formulas: &t.formulas, HoldScaleIn: t.grace(),
	}
}

func (t *term) countsTraffic(g *autoscaling.Group) bool {
	for _, b := range g.Balancers {
		if _, ok := t.Balancers[b.Provider].(providers.TrafficReporter); !ok {
			return false
		}
	}
	return true
}

// samplesSince returns the time since which this node has all samples of the group, those of earlier leaders included.
func (t *term) samplesSince(g *autoscaling.Group) autoscaling.Time {
	return min(max(t.Samples.WholeSince(), g.CreateTime), t.Now())
}

// servingCapacity returns the weights of the group's instances in service.
func (s *Scheduler) servingCapacity(group autoscaling.UID) int32 {
	return s.State.View().Counts(group).Serving
}

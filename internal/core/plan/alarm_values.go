package plan

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// otherValues returns the newest datapoints of the group's other alarms that are in ALARM and have a step rule. What
// such an alarm wants depends on its value, and it holds a scale-in unless it wants one too. A value that may lack
// samples is left out, so that it holds.
func otherValues(r fsm.Reader, g *autoscaling.Group, except string, now autoscaling.Time, in AlarmInputs) map[string]float64 {
	isStep := func(id string) bool {
		rule := r.Rule(g.UID, id)
		return rule != nil && rule.Step != nil
	}
	var values map[string]float64
	for a := range r.AlarmTasks(g.UID) {
		if a.ID == except || a.Disabled || a.State != autoscaling.AlarmAlarm || !slices.ContainsFunc(a.Rules, isStep) {
			continue
		}
		if e := evaluateWindow(r, g, a, now, in); e.State == autoscaling.AlarmAlarm && !e.Partial {
			if values == nil {
				values = map[string]float64{}
			}
			values[a.ID] = e.Value
		}
	}
	return values
}

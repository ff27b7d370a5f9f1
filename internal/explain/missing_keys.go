package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// AddMissingKeys names the keys that a group's rules and alarms read, and that their sources do not have. Redis removes
// an empty list, so the overview has only a reader's first key, and none if a rule sees load in its other keys.
func (e *Explanation) AddMissingKeys(r fsm.Reader, g *autoscaling.Group, statuses []autoscaling.RuleStatus,
	missing func(string, autoscaling.Metric) []string,
) {
	add := func(reader string, m autoscaling.Metric, seesLoad bool) {
		for n, key := range missing(g.Namespace, m) {
			text := fmt.Sprintf("%s reads 0 for the missing key %q: the queue is empty, or has another name", reader, key)
			e.Statements = append(e.Statements, Statement{Topic: Present, Text: sentence(text)})
			if n == 0 && !seesLoad {
				e.say(text)
			}
		}
	}
	for rule := range r.Rules(g.UID) {
		if m, _ := rule.Measures(); m != nil {
			s := rule.StatusIn(statuses)
			add("rule "+rule.ID, *m, s != nil && s.Load > 0)
		}
	}
	for alarm := range r.AlarmTasks(g.UID) {
		add("alarm task "+alarm.ID, alarm.Metric, false)
	}
}

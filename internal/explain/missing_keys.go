package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// AddMissingKeys names the keys that a group's rules and alarms read, and that their sources do not have.
func (e *Explanation) AddMissingKeys(r fsm.Reader, g *autoscaling.Group, missing func(string, autoscaling.Metric) []string) {
	add := func(reader string, m autoscaling.Metric) {
		for _, key := range missing(g.Namespace, m) {
			text := fmt.Sprintf("%s reads 0 for the missing key %q: the queue is empty, or has another name", reader, key)
			e.Statements = append(e.Statements, Statement{Topic: Present, Text: sentence(text)})
			e.say(text)
		}
	}
	for rule := range r.Rules(g.UID) {
		if m, _ := rule.Measures(); m != nil {
			add("rule "+rule.ID, *m)
		}
	}
	for alarm := range r.AlarmTasks(g.UID) {
		add("alarm task "+alarm.ID, alarm.Metric)
	}
}

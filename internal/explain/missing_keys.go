package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// AddMissingKeys names the keys that a group's rules and alarms read, and that their sources do not have. Redis removes
// an empty list, so the overview has only a reader's first key, and none if a rule sees load in its other keys.
func (e *Explanation) AddMissingKeys(r fsm.Reader, g *autoscaling.Group, statuses []autoscaling.RuleStatus,
	missing func(string, autoscaling.Metric) []string,
) {
	for reading := range assess.Readings(r, g.UID) {
		seesLoad := false
		if reading.Rule != nil {
			s := reading.Rule.StatusIn(statuses)
			seesLoad = s != nil && s.Load > 0
		}
		for n, key := range missing(g.Namespace, reading.Metric()) {
			text := fmt.Sprintf("%s reads 0 for the missing key %q: the queue is empty, or has another name", reading.Reader(), key)
			e.Statements = append(e.Statements, Statement{Topic: Present, Text: sentence(text)})
			if n == 0 && !seesLoad {
				e.say(text)
			}
		}
	}
}

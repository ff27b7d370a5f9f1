package assess

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// HasActiveRule reports whether a continuous rule sets the group's capacity.
func HasActiveRule(r fsm.Reader, group autoscaling.UID) bool {
	for rule := range r.Rules(group) {
		if rule.IsActive() {
			return true
		}
	}
	return false
}

// DesiredFollows reports whether desired follows the actual capacity. With an active continuous rule it does not: the
// rule would raise it again after each failed launch, without a backoff. Nor does it where a surplus stays for its tasks.
func DesiredFollows(r fsm.Reader, g *autoscaling.Group) bool {
	return g.DesiredMode == autoscaling.DesiredFollows && !RunsTasks(g) && !HasActiveRule(r, g.UID)
}

// HistoryRule returns the rule whose load the group's history has: the first enabled one with a metric, an active one
// before those that observe. It returns nil if there is none.
func HistoryRule(r fsm.Reader, group autoscaling.UID) (found *autoscaling.Rule) {
	for rule := range r.Rules(group) {
		switch metric, _ := rule.Measures(); {
		case metric == nil || rule.Disabled:
		case rule.IsActive():
			return rule
		case found == nil:
			found = rule
		}
	}
	return found
}

package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// WatchesWorkers reports whether the leader asks the group's busy check by itself: the group has a command or HTTP
// check, and an active load rule. g may be nil.
func WatchesWorkers(r fsm.Reader, g *autoscaling.Group) bool {
	if g == nil || !g.AnyBusyCheck().IsAsked() {
		return false
	}
	for rule := range r.Rules(g.UID) {
		if rule.Load != nil && rule.IsActive() {
			return true
		}
	}
	return false
}

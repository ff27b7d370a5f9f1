package versions

import (
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// WatchWarning returns why the group's refresh has succeeded without a verdict of the watched groups; "": it has not.
func WatchWarning(g *autoscaling.Group) note.Note {
	watch := g.Refresh.Watch
	groups := strings.Join(g.WatchedGroups(), ", ")
	switch {
	case groups == "", !g.Refresh.Is(autoscaling.RefreshSuccessful):
		return ""
	case watch == nil:
		return note.WatchNotCompared(groups, note.WatchHadNoWait())
	case len(watch.Baselines) == 0:
		return note.WatchNotCompared(groups, note.WatchLacksGroups())
	case !watch.Compared:
		return note.WatchNotCompared(groups, note.WatchLacksRequests())
	}
	return ""
}

// CountingRule returns the group's first active load rule that has counters of tasks, or nil.
func CountingRule(r fsm.Reader, group autoscaling.UID) *autoscaling.LoadRule {
	for rule := range r.Rules(group) {
		if rule.Load != nil && rule.Load.Failed != "" && rule.IsActive() {
			return rule.Load
		}
	}
	return nil
}

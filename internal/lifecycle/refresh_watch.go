package lifecycle

import (
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// watchWarning returns why the group's refresh has succeeded without a verdict of the watched groups; "": it has not.
func watchWarning(g *autoscaling.Group) note.Note {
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

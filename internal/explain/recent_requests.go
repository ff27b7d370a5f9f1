package explain

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// showRequests returns a clause that names the command for a group's recent requests. A finding names no path, since a
// path can hold a token.
func showRequests(namespace, group string, flags ...string) string {
	words := append([]string{"group", "requests", group}, flags...)
	return "; `" + asctl(namespace, words...) + "` shows the requests"
}

// showRequestsOfRollback is showRequests for those that made the group's refresh fail; "" if it had another cause.
func showRequestsOfRollback(g *autoscaling.Group) string {
	cause := g.Refresh.Cause
	if values, found := cause.Find(note.WatchErrors(0, 0, "", 0, 0)); found {
		watched := values[2].String()
		return showRequests(g.Namespace, watched, "--status", "5xx")
	}
	if values, found := cause.Find(note.RefreshLatency(0, 0)); found {
		oldLatency := values[1].String()
		return showRequests(g.Namespace, g.ID, "--slower", oldLatency)
	}
	if _, found := cause.Find(note.RefreshErrors(0, 0, 0, 0)); found && !g.Refresh.Traffic.New.IsUntimed {
		return showRequests(g.Namespace, g.ID, "--status", "5xx")
	}
	if _, found := cause.Find(note.RefreshClientErrors(0, 0, 0)); found {
		return showRequests(g.Namespace, g.ID, "--status", "4xx")
	}
	if _, found := cause.Find(note.RefreshUnanswered(0, 0, 0)); found {
		return showRequests(g.Namespace, g.ID, "--slower", "1s")
	}
	return ""
}

package lifecycle

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// selfRequestMemory is how long after an instance's request for its own removal a new instance counts as its successor.
// It exceeds the longest backoff and a slow launch.
const selfRequestMemory = 30 * time.Minute

// selfRequestsBefore returns how many instances in a row have asked for their own removal before this one served. The
// row ends with an instance that has been useful. Instances that get their notices together form no row.
func selfRequestsBefore(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time) (row int32) {
	served, ok := FirstServed(i.Timeline)
	if !ok || now.Sub(served) >= usefulService {
		return 0
	}
	oldest := served.Add(-selfRequestMemory)
	count := func(other *autoscaling.Instance) {
		if d := other.RemovalDeadline(); d != nil && oldest < d.RequestTime && d.RequestTime < served {
			row = max(row, d.SelfRequests)
		}
	}
	for other := range r.InstancesWithDeadline(i.Group) {
		count(other)
	}
	for other := range r.FinalInstances(i.Group) { // the newest first
		if other.EndTime < oldest {
			break
		}
		count(other)
	}
	return row
}

// backOffAfterSelfRequest keeps instances that ask for their own removal from replacing each other without a pause. One
// that has not served yet is a failed launch.
func backOffAfterSelfRequest(tx *fsm.Tx, i *autoscaling.Instance) {
	d := i.RemovalDeadline()
	switch {
	case i.State.Launching() && !i.Served:
		FailLaunch(tx, i, d.Why)
	case d.SelfRequests > 1:
		tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
			holdAllPlacements(tx, g, d.SelfRequests-1, note.RemoveThemselves(d.SelfRequests))
			return true
		})
	}
}

// holdAllPlacements holds the launches of all zones and types until the same time, so that their order stays.
// g is the caller's own copy.
func holdAllPlacements(tx *fsm.Tx, g *autoscaling.Group, failures int32, why note.Note) {
	v := ConfigurationOf(tx.Reader, g)
	if v == nil {
		return
	}
	provider := v.Template.Provider
	until := tx.Now().Add(placement.BackoffDelay(string(g.UID), failures))
	for _, z := range zonesFor(tx.Reader, g, v) {
		for _, t := range typesOf(v) {
			if placement.BackoffHolds(g.Backoffs, provider, z.Name, t.Type, until) {
				continue
			}
			g.Backoffs = placement.FailBackoff(g.Backoffs, g.UID, provider, z.Name, t.Type, why, tx.Now())
			b := placement.FindBackoff(g.Backoffs, provider, z.Name, t.Type)
			b.Failures = failures
			b.Until = until
		}
	}
	g.LastLaunchError = why
	g.WarmRetryTime = max(g.WarmRetryTime, until) // or the warm pool would keep the loop going
}

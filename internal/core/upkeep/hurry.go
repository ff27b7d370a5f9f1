package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// HurryDue reports whether Hurry may have something to write.
func HurryDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	by := r.Counts(g.UID).ByState
	waits := by[autoscaling.Initial] > 0 || slices.ContainsFunc(g.Backoffs, isLongAt(now))
	return waits && by[autoscaling.InService] == 0
}

func isLongAt(now autoscaling.Time) func(autoscaling.Backoff) bool {
	return func(b autoscaling.Backoff) bool { return b.Until > now.Add(placement.BackoffBase) }
}

// Hurry shortens the delays after failed launches and crashes to BackoffBase, because a request is held for the group.
// The failures still count, so the delays are long again when no client waits. A pause after wasted machines
// stays, or any client could make the group rent.
func Hurry(tx *fsm.Tx, group autoscaling.UID) {
	now := tx.Now()
	g := tx.ChangeGroup(group, func(g *autoscaling.Group) (changed bool) {
		g.Backoffs = slices.Clone(g.Backoffs)
		for n, b := range g.Backoffs {
			if isLongAt(now)(b) && !assess.PausesAfterWaste(tx.Reader, g, b) {
				failed := min(now, b.Until.Add(-admission.PauseOf(tx.Reader, g, b)))
				g.Backoffs[n].Until, changed = failed.Add(placement.BackoffBase), true
			}
		}
		return changed
	})
	if c := tx.Counts(group); g == nil || c.Counted > c.ByState[autoscaling.Initial] {
		return // a launch has begun
	}
	for i := range tx.Instances(group) {
		if i.State == autoscaling.Initial && now >= i.CreateTime.Add(placement.BackoffBase) {
			BeginLaunches(tx, group, []autoscaling.InstanceID{i.ID}, Survey{}) // without the delay after crashes
			return
		}
	}
}

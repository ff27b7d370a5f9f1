package upkeep

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// ReasonBusy is the reason of ABOVE_DESIRED while the surplus waits for idle instances.
const ReasonBusy = "BUSY"

// busySince returns when the group's wait for idle instances began, or 0 if it is over. The wait outlasts the activities
// that remove a part of the surplus.
func busySince(r fsm.Reader, g *autoscaling.Group) autoscaling.Time {
	if g.AnyBusyCheck() == nil || assess.StandingCapacity(r, g.UID)+r.Counts(g.UID).ToRemove <= g.Desired {
		return 0
	}
	return g.BusySurplusSince
}

// awaitIdle records that the capacity stays for its tasks. The condition names no instance, so that answers cost no write.
func (w *gap) awaitIdle(g *autoscaling.Group, now autoscaling.Time, capacity int32) {
	w.busySince = cmp.Or(w.busySince, now)
	w.add(autoscaling.ConditionAboveDesired, ReasonBusy, note.SurplusIsBusy(capacity, w.busySince.Add(g.AnyBusyCheck().MaxBusyTime)))
}

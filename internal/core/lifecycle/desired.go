package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// MoveDesired changes desired on the caller's own copy of the group, and puts it.
func MoveDesired(tx *fsm.Tx, g *autoscaling.Group, to int32, why note.Note, by autoscaling.ActivityID) {
	from := g.Desired
	SetDesired(tx.Reader, g, to)
	nextGeneration(g)
	g.Revision++
	g.UpdateTime = tx.Now()
	PutGroup(tx, g)
	e := assess.GroupEvent(g, autoscaling.EventDesiredChanged, "", why)
	e.Activity = by
	e.Details = autoscaling.NewDetails("from", decimal(from), "to", decimal(to))
	tx.Emit(e)
}

// ShiftDesired is MoveDesired for instances that join or leave. Nobody has chosen the resulting size, so the size to which
// the group returns after an override changes only by the difference.
func ShiftDesired(tx *fsm.Tx, g *autoscaling.Group, to int32, why note.Note, by autoscaling.ActivityID) {
	if g.Override != nil {
		shifted := *g.Override
		shifted.Wanted = max(0, g.DesiredWithoutOverride()+to-g.Desired)
		shifted.Held = to
		g.Override = &shifted
	}
	MoveDesired(tx, g, to, why, by)
}

// nextGeneration begins a generation for a new desired capacity. It leaves nothing to
// fit: instances that were fit for the last generation are fit for this one.
func nextGeneration(g *autoscaling.Group) {
	if g.Fitted == g.Generation {
		g.Fitted++
	}
	g.Generation++
}

// PutGroup puts a copy, so that g stays the caller's own.
func PutGroup(tx *fsm.Tx, g *autoscaling.Group) {
	c := *g
	tx.PutGroup(&c)
}

// RecordReservation lets the group's reservation and places follow its instances and its desired capacity.
func RecordReservation(tx *fsm.Tx, group autoscaling.UID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		isDue := admission.ReservationDue(tx.Reader, g, tx.Now())
		g.Reservation = admission.DueReservation(tx.Reader, g)
		g.Served = assess.DueServed(tx.Reader, g)
		g.MeasuringSince = admission.DueMeasuring(tx.Reader, g, tx.Now())
		return isDue
	})
}

// SetDesired changes desired on the caller's own copy of the group. What has served falls with it, and does not rise.
func SetDesired(r fsm.Reader, g *autoscaling.Group, to int32) {
	if g.HostGroup == nil {
		f := *cmp.Or(g.Served, &autoscaling.Served{})
		f.Capacity = min(to, assess.ServedCapacity(r, g))
		if to == 0 {
			f.Places = nil
		}
		g.Served = &f
	}
	g.Desired = to
}

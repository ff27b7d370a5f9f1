package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

func checkNoJobHasBegun(i *autoscaling.Instance) error {
	if n := slices.IndexFunc(i.Waits, hasStartedJob); n >= 0 {
		return autoscaling.Errorf(autoscaling.WrongState,
			"instance %s cannot return to service: the job of hook %s has begun", i.ID, i.Waits[n].Hook)
	}
	return nil
}

// checkRollBackBounds refuses a rollback that would bring the group above its bounds:
// max_size, if the removal lowered desired, else the runaway bound.
func checkRollBackBounds(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) error {
	to, bound := g.Desired+i.Capacity(), g.Max+g.Surge()
	switch {
	case i.LoweredDesired && to > g.Max:
		return outOfRange(g,
			"ROLLBACK of instance %s would raise desired capacity to %d, above max_size %d of group %s", i.ID, to, g.Max, g.ID)
	case !i.LoweredDesired && tx.Counts(g.UID).Usage.Bound+i.Capacity() > bound:
		return outOfRange(g,
			"ROLLBACK of instance %s would bring group %s above its bound of %d instances: its place is taken", i.ID, g.ID, bound)
	}
	return nil
}

func outOfRange(g *autoscaling.Group, format string, args ...any) error {
	err := autoscaling.Errorf(autoscaling.OutOfRange, format, args...)
	err.Resource = autoscaling.GroupResource(g.Namespace, g.ID)
	return err
}

// rollBack brings the instance back into service. It undoes the removal and its decrement of
// desired, and the activity continues without the instance. If the removal did
// not lower desired, the group is over desired until convergence removes one. c is the
// caller's own copy.
func rollBack(tx *fsm.Tx, g *autoscaling.Group, c *autoscaling.Instance, why note.Note) {
	leaving, lowered := c.Leaving, c.LoweredDesired
	c.Leaving, c.LoweredDesired = 0, false
	if lowered {
		changed := *g
		ShiftDesired(tx, &changed, g.Desired+c.Capacity(), note.InstanceStays(c.ID, why), leaving)
	}
	EnterState(tx, c, autoscaling.PendingProceed, why)
	changeRunningActivity(tx, leaving, func(a *autoscaling.Activity) {
		a.RemovalsCancelled++
		AddNote(a, note.InstanceStays(c.ID, why))
	})
	SettleActivity(tx, leaving)
}

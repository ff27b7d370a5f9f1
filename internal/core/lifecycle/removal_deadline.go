package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// An instance with a removal deadline must be gone by that time. It may serve while it waits for a successor, but only until its
// drain time. This file starts such removals, and shortens hook waits and stop timeouts to fit the deadline.

// MeetDeadlines takes the steps that are due for the group's instances with a deadline, the most urgent first.
func MeetDeadlines(tx *fsm.Tx, group autoscaling.UID) {
	if tx.Counts(group).WithDeadline == 0 {
		return
	}
	surplus := assess.ServingSurplus(tx.Reader, tx.Group(group))
	for _, listed := range slices.SortedStableFunc(tx.InstancesWithDeadline(group), byDrainTime) {
		c := *tx.Instance(group, listed.ID)
		switch {
		case assess.IsDueToLeave(tx.Reader, tx.Group(group), &c, surplus, tx.Now()):
			leaveForDeadline(tx, &c, surplus)
			if assess.IsServing(&c) {
				surplus -= c.Capacity()
			}
		case assess.HostIsOutOfTime(&c, tx.Now()):
			FinishStep(tx, &c, note.DeadlinePassed())
		case assess.WaitsBeyondDeadline(&c):
			cloneWaits(&c)
			limitWaits(&c)
			c.Deadline = assess.EarliestWaitDeadline(&c)
			PutInstance(tx, &c)
		}
	}
}

func byDrainTime(a, b *autoscaling.Instance) int {
	return int(a.RemovalDeadline().DrainTime - b.RemovalDeadline().DrainTime)
}

// leaveForDeadline begins the removal in the activity of the deadline.
func leaveForDeadline(tx *fsm.Tx, i *autoscaling.Instance, surplus int32) {
	g, d := tx.Group(i.Group), i.RemovalDeadline()
	a := *tx.Activity(d.Activity)
	a.Removals-- // the request has counted it, and BeginRemoval does so again
	if assess.NeedsSuccessor(g, i, surplus) {
		AddNote(&a, note.NoSuccessorYet(i.ID))
	}
	BeginRemoval(tx, g, disruption.Confirm(tx, i, disruption.Request), &a, d.Why)
	PutActivity(tx, &a)
	SettleActivity(tx, a.ID)
}

// limitWaits lets no open wait outlast the removal deadline, if there is one. The instance and its waits are the
// caller's own copies.
func limitWaits(i *autoscaling.Instance) {
	d := i.RemovalDeadline()
	for n := range i.Waits {
		if w := &i.Waits[n]; d != nil && w.Open() {
			w.Deadline = min(w.Deadline, d.Time)
			w.LastDeadline = min(w.LastDeadline, d.Time)
		}
	}
}

// limitStop shortens the stop timeout to the time left until the removal deadline, but not below DefaultStopTimeout. i is the
// caller's own copy.
func limitStop(i *autoscaling.Instance, now autoscaling.Time) {
	limit := max(i.RemovalDeadline().Limit(now, assess.StopTimeout(i)), autoscaling.DefaultStopTimeout)
	if limit < assess.StopTimeout(i) {
		i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.StopTimeout = limit })
	}
}

// countDeadlineMet tells the activity of a deadline that something else has ended its instance.
func countDeadlineMet(tx *fsm.Tx, i *autoscaling.Instance) {
	if d := i.RemovalDeadline(); d != nil && i.State.Final() && d.Activity != i.Leaving {
		countRemoval(tx, d.Activity)
	}
}

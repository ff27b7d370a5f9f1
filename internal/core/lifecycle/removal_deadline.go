package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// An instance with a removal deadline serves on, but is no standing capacity. So its successor is an ordinary launch, which
// convergence repeats if it fails. This file decides when the instance leaves, and ends what holds it at the deadline.

// DeadlinesDue reports whether MeetDeadlines has something to write. Otherwise it returns when to check again.
func DeadlinesDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (isDue bool, wake autoscaling.Time) {
	if r.Counts(g.UID).WithDeadline == 0 {
		return false, autoscaling.Never
	}
	surplus := servingSurplus(r, g)
	for i := range r.InstancesWithDeadline(g.UID) {
		if isDueToLeave(r, g, i, surplus, now) || hostIsOutOfTime(i, now) || waitsBeyondDeadline(i) {
			return true, autoscaling.Never
		}
		for _, at := range []autoscaling.Time{i.RemovalDeadline().DrainTime, i.RemovalDeadline().Time} {
			if at > now {
				wake = autoscaling.Earliest(wake, at)
			}
		}
	}
	return false, wake
}

// MeetDeadlines takes the steps that are due for the group's instances with a deadline, the most urgent first.
func MeetDeadlines(tx *fsm.Tx, group autoscaling.UID) {
	if tx.Counts(group).WithDeadline == 0 {
		return
	}
	surplus := servingSurplus(tx.Reader, tx.Group(group))
	for _, listed := range slices.SortedStableFunc(tx.InstancesWithDeadline(group), byDrainTime) {
		c := *tx.Instance(group, listed.ID)
		switch {
		case isDueToLeave(tx.Reader, tx.Group(group), &c, surplus, tx.Now()):
			leaveForDeadline(tx, &c, surplus)
			if isServing(&c) {
				surplus -= c.Capacity()
			}
		case hostIsOutOfTime(&c, tx.Now()):
			FinishStep(tx, &c, note.DeadlinePassed())
		case waitsBeyondDeadline(&c):
			cloneWaits(&c)
			limitWaits(&c)
			c.Deadline = EarliestWaitDeadline(&c)
			PutInstance(tx, &c)
		}
	}
}

func byDrainTime(a, b *autoscaling.Instance) int {
	return int(a.RemovalDeadline().DrainTime - b.RemovalDeadline().DrainTime)
}

// servingSurplus returns the capacity that serves beyond the desired one. It is negative if some is missing.
func servingSurplus(r fsm.Reader, g *autoscaling.Group) int32 {
	surplus := -g.Desired
	for i := range r.Instances(g.UID) {
		if isServing(i) {
			surplus += i.Capacity()
		}
	}
	return surplus
}

func isDueToLeave(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, surplus int32, now autoscaling.Time) bool {
	if !IsStaying(i) || !disruption.Decide(r, g, i, disruption.Request, now).MayGo() {
		return false
	}
	return now >= i.RemovalDeadline().DrainTime || !needsSuccessor(g, i, surplus)
}

// needsSuccessor reports whether the instance should serve until another one does. A worker needs the time for its
// task, and a rented host for its drain, which launches the successors of what runs on it.
func needsSuccessor(g *autoscaling.Group, i *autoscaling.Instance, surplus int32) bool {
	if g.Exclusive || g.HostGroup != nil || takesNoRequests(g, i) {
		return false
	}
	return isServing(i) && surplus < i.Capacity()
}

func takesNoRequests(g *autoscaling.Group, i *autoscaling.Instance) bool {
	if RunsTasks(g) {
		return len(g.Balancers) == 0
	}
	return IsWorker(g, i) && len(g.ServiceNames) == 0
}

// leaveForDeadline begins the removal in the activity of the deadline.
func leaveForDeadline(tx *fsm.Tx, i *autoscaling.Instance, surplus int32) {
	g, d := tx.Group(i.Group), i.RemovalDeadline()
	a := *tx.Activity(d.Activity)
	a.Removals-- // the request has counted it, and BeginRemoval does so again
	if needsSuccessor(g, i, surplus) {
		AddNote(&a, note.NoSuccessorYet(i.ID))
	}
	BeginRemoval(tx, g, disruption.Confirm(tx, i, disruption.Request), &a, d.Why)
	PutActivity(tx, &a)
	SettleActivity(tx, a.ID)
}

// hostIsOutOfTime reports whether the instance is a rented host that is not empty at its deadline.
func hostIsOutOfTime(i *autoscaling.Instance, now autoscaling.Time) bool {
	return DrainsHost(i) && i.RemovalDeadline().HasPassed(now)
}

// waitsBeyondDeadline reports whether a hook could hold the instance for too long. Its wait may be older than the
// deadline, or an outage may have postponed it.
func waitsBeyondDeadline(i *autoscaling.Instance) bool {
	return slices.ContainsFunc(i.Waits, func(w autoscaling.HookWait) bool {
		return w.Open() && max(w.Deadline, w.LastDeadline) > i.RemovalDeadline().Time
	})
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

// limitStop shortens a long stop timeout to the time until the removal deadline. A machine that has outlived that still
// gets the default one. i is the caller's own copy.
func limitStop(i *autoscaling.Instance, now autoscaling.Time) {
	limit := max(i.RemovalDeadline().Limit(now, StopTimeout(i)), autoscaling.DefaultStopTimeout)
	if limit < StopTimeout(i) {
		i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.StopTimeout = limit })
	}
}

// countDeadlineMet tells the activity of a deadline that something else has ended its instance.
func countDeadlineMet(tx *fsm.Tx, i *autoscaling.Instance) {
	if d := i.RemovalDeadline(); d != nil && i.State.Final() && d.Activity != i.Leaving {
		countRemoval(tx, d.Activity)
	}
}

package assess

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// An instance with a removal deadline serves on, but no longer counts as capacity that stays. So its successor is an
// ordinary launch, which is repeated if it fails. This file decides when the instance leaves, and finds what would hold it
// past the deadline.

// DeadlinesDue reports whether a removal deadline in the group calls for a step now. Otherwise it returns when to check again.
func DeadlinesDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (isDue bool, wake autoscaling.Time) {
	if r.Counts(g.UID).WithDeadline == 0 {
		return false, autoscaling.Never
	}
	surplus := ServingSurplus(r, g)
	for i := range r.InstancesWithDeadline(g.UID) {
		if IsDueToLeave(r, g, i, surplus, now) || HostIsOutOfTime(i, now) || WaitsBeyondDeadline(i) {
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

// ServingSurplus returns the capacity that serves beyond the desired one. It is negative if some is missing.
func ServingSurplus(r fsm.Reader, g *autoscaling.Group) int32 {
	surplus := -g.Desired
	for i := range r.Instances(g.UID) {
		if IsServing(i) {
			surplus += i.Capacity()
		}
	}
	return surplus
}

// IsDueToLeave reports whether an instance with a removal deadline starts to leave now: its time has come, or it needs no
// successor.
func IsDueToLeave(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, surplus int32, now autoscaling.Time) bool {
	if !IsStaying(i) || !disruption.Decide(r, g, i, disruption.Request, now).MayGo() {
		return false
	}
	return now >= i.RemovalDeadline().DrainTime || !NeedsSuccessor(g, i, surplus)
}

// NeedsSuccessor reports whether the instance should serve until another one does. A worker needs the time for its
// task, and a rented host for its drain, which launches the successors of what runs on it.
func NeedsSuccessor(g *autoscaling.Group, i *autoscaling.Instance, surplus int32) bool {
	if g.Exclusive || g.HostGroup != nil || takesNoRequests(g, i) {
		return false
	}
	return IsServing(i) && surplus < i.Capacity()
}

func takesNoRequests(g *autoscaling.Group, i *autoscaling.Instance) bool {
	if RunsTasks(g) {
		return len(g.Balancers) == 0
	}
	return IsWorker(g, i) && len(g.ServiceNames) == 0
}

// HostIsOutOfTime reports whether the instance is a rented host that is not empty at its deadline.
func HostIsOutOfTime(i *autoscaling.Instance, now autoscaling.Time) bool {
	return DrainsHost(i) && i.RemovalDeadline().HasPassed(now)
}

// WaitsBeyondDeadline reports whether a hook could hold the instance for too long. Its wait may be older than the
// deadline, or an outage may have postponed it.
func WaitsBeyondDeadline(i *autoscaling.Instance) bool {
	return slices.ContainsFunc(i.Waits, func(w autoscaling.HookWait) bool {
		return w.Open() && max(w.Deadline, w.LastDeadline) > i.RemovalDeadline().Time
	})
}

// DeadlineRequest gives instances a removal deadline.
type DeadlineRequest struct {
	Within time.Duration
	Why    note.Note
	// BySelf is set if the caller is the one instance that the request names.
	BySelf bool
}

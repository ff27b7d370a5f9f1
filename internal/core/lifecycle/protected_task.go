package lifecycle

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// A protection with an expiry guards a task, and the service never breaks one by itself. An instance that has to go is
// refused its next protection instead. This file decides when, and keeps a withdrawn instance out of the group's way.

// RecordLateTask gives a task that begins after the end of the instance's lifetime all the time for its renewals. Call it
// before the instance gets a protection with an expiry. i is the caller's own copy.
func RecordLateTask(tx *fsm.Tx, i *autoscaling.Instance) {
	isLate := i.LifetimeUntil != autoscaling.Never && tx.Now() >= i.LifetimeUntil
	if isLate && i.NextProtectionExpiry() == autoscaling.Never {
		i.ChangeTrouble(func(t *autoscaling.Trouble) { t.LateTaskTime = tx.Now() })
	}
}

// IsNextToLeave reports whether only a protection could keep the instance from being replaced now. A worker with a
// backlog is unprotected for a moment between two tasks, which a pass would miss.
func IsNextToLeave(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	if i.WithdrawTime() != 0 || i.RemovalDeadline() != nil || IsLeftoverCanary(g, i) {
		return true
	}
	if i.State != autoscaling.InService {
		return false
	}
	isSkipped := disruption.Decide(r, g, i, disruption.Deploy, now).By(disruption.Protection)
	if f := g.Refresh; f.Runs() && !isSkipped && f.Progress.SameCode(note.RefreshWaitsForProtection("")) {
		goal := MatchRefreshGoal(r, f)
		return i.Origin != autoscaling.OriginAttached && !goal.Matches(i)
	}
	if !disruption.NewDecider(r, g, now, nil).IsExpired(i) {
		return false
	}
	isSettled := LaunchingCount(r.Counts(g.UID)) == 0 && StandingCapacity(r, g.UID) >= g.Desired
	return isSettled && NewReplacer(r, g, now, disruption.Age).Decide(i).Order != Wait
}

// ReplacedDespiteProtection returns the instances that leave when their replacements serve, even if they get a
// protection with an expiry meanwhile. A worker must not start a job on the promise of such a protection.
func ReplacedDespiteProtection(r fsm.Reader, group autoscaling.UID) map[autoscaling.InstanceID]bool {
	replaced := map[autoscaling.InstanceID]bool{}
	for i := range r.ReplacingInstances(group) {
		if a := r.Activity(i.Activity); a != nil && a.Kind != autoscaling.Rebalance && EndsPredecessor(i) {
			replaced[i.Replaces] = true
		}
	}
	for a := range r.RunningActivities(group) {
		for _, i := range WaitingVictims(r, a) {
			replaced[i.ID] = true
		}
	}
	return replaced
}

// IsLeftoverCanary reports whether the instance is a canary of a refresh that has ended or turned back.
func IsLeftoverCanary(g *autoscaling.Group, i *autoscaling.Instance) bool {
	if !i.Canary {
		return false
	}
	f := g.Refresh
	return !f.HasCanaries() || i.CreateTime < max(f.StartTime, f.RollbackTime)
}

// StopsForVolumes reports whether a backup, a move or a restore has found the instance unprotected, and goes on to stop it.
func StopsForVolumes(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	return IsStoppedByBackup(r, i) || AwaitsMove(r, g)
}

// withdraw marks an instance that a refresh no longer wants, and that has a task. It finishes on standby, where it is no
// capacity, gets no requests, and leaves the surge to the next refresh.
func withdraw(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, why note.Note) {
	if i.WithdrawTime() != 0 && !CanStepAside(g, i) {
		return // a repeated step has nothing to add
	}
	why = note.Withdrawn(why)
	c := *i
	if c.WithdrawTime() == 0 {
		c.ChangeTrouble(func(t *autoscaling.Trouble) { t.WithdrawTime = tx.Now() })
	}
	if !CanStepAside(g, i) {
		c.StatusReason = why
		PutInstance(tx, &c)
		return
	}
	capacity := tx.Counts(g.UID).Capacity
	a := OpenActivity(tx, g, autoscaling.Activity{
		Kind: autoscaling.EnterStandby, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, Cause: why,
		From: capacity, To: capacity - i.Capacity(),
	})
	EnterStandby(tx, g, &c, a, why)
	PutActivity(tx, a)
	SettleActivity(tx, a.ID)
}

// CanStepAside reports whether the instance can enter standby. In an exclusive group, nothing could serve meanwhile.
func CanStepAside(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return i.State == autoscaling.InService && !g.Exclusive
}

// StayingCanaries returns the canaries that a scale-in does not take, each with the instance that it replaces. The two
// count as one, or only the untried version might be left. A canary stays for its task, and for its wait while the desired
// capacity has room: that wait would never end in a group that often shrinks.
func StayingCanaries(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
) iter.Seq2[*autoscaling.Instance, *autoscaling.Instance] {
	return func(yield func(canary, old *autoscaling.Instance) bool) {
		room := min(g.Desired, g.Surge())
		for i := range r.ReplacingInstances(g.UID) {
			old := r.Instance(g.UID, i.Replaces)
			if !i.Canary || old == nil || !old.State.Counted() {
				continue
			}
			isWatched := g.Refresh.Is(autoscaling.RefreshCanary) && g.Refresh.Warmup == 0 && old.Capacity() <= room
			if !isWatched && !disruption.Decide(r, g, i, disruption.ScaleIn, now).ByProtection() {
				continue
			}
			room -= old.Capacity()
			if !yield(i, old) {
				return
			}
		}
	}
}

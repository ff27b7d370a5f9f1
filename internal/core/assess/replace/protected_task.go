package replace

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// A worker guards each task by asking AS for a protection with an expiry. Deploys and replacements for age wait for it to end.
// A worker with a backlog is unprotected only for a moment between two tasks, which a pass would miss, so it would never be
// replaced. Therefore an instance that has to go is refused the protection for its next task. This file says which instances.

// IsNextToLeave reports whether only a protection could keep the instance from being replaced now. That holds in three cases:
//   - Its end is decided: it has a removal deadline, or a refresh (a deploy) has launched it and no longer wants it.
//   - A refresh waits for protected instances, and has to replace this one. It skips those whose protection has no expiry.
//   - It has reached its maximum lifetime, the group is complete and launches nothing, and its replacement could begin.
func IsNextToLeave(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	if i.WithdrawTime() != 0 || i.RemovalDeadline() != nil || IsLeftoverCanary(g, i) {
		return true
	}
	if i.State != autoscaling.InService {
		return false
	}
	isSkipped := disruption.Decide(r, g, i, disruption.Deploy, now).By(disruption.Protection)
	if f := g.Refresh; f.Runs() && !isSkipped && f.Progress.SameCode(note.RefreshWaitsForProtection("")) {
		goal := versions.MatchRefreshGoal(r, f)
		return i.Origin != autoscaling.OriginAttached && !goal.Matches(i)
	}
	if !disruption.NewDecider(r, g, now, nil).IsExpired(i) {
		return false
	}
	isSettled := assess.LaunchingCount(r.Counts(g.UID)) == 0 && assess.StandingCapacity(r, g.UID) >= g.Desired
	return isSettled && NewReplacer(r, g, now, disruption.Age).Decide(i).Order != Wait
}

// ReplacedDespiteProtection returns the instances that leave when their replacements serve, even if they get a
// protection with an expiry meanwhile. A worker must not start a task on the promise of such a protection. A rebalance does not
// count, since it leaves a protected instance alone.
func ReplacedDespiteProtection(r fsm.Reader, group autoscaling.UID) map[autoscaling.InstanceID]bool {
	replaced := map[autoscaling.InstanceID]bool{}
	for i := range r.ReplacingInstances(group) {
		if a := r.Activity(i.Activity); a != nil && a.Kind != autoscaling.Rebalance && assess.EndsPredecessor(i) {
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

// IsLeftoverCanary reports whether the instance was launched to try the version of a refresh that has ended or turned back.
func IsLeftoverCanary(g *autoscaling.Group, i *autoscaling.Instance) bool {
	if !i.Canary {
		return false
	}
	f := g.Refresh
	return !f.HasCanaries() || i.CreateTime < max(f.StartTime, f.RollbackTime)
}

// StopsForVolumes reports whether a backup, a move or a restore has found the instance unprotected, and goes on to stop it.
func StopsForVolumes(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	return assess.IsStoppedByBackup(r, i) || assess.AwaitsMove(r, g)
}

// CanStepAside reports whether an instance that a refresh no longer wants can finish its task on standby, out of service. In an
// exclusive group, which runs one instance at most, nothing could serve meanwhile.
func CanStepAside(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return i.State == autoscaling.InService && !g.Exclusive
}

package lifecycle

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// An instance of a single-use group takes one task and ends. See "Single use" in ../upkeep/DESIGN.md.

// SingleUseEnd returns the reason for a single-use machine that has exited with status 0, or has powered off. A broken
// machine does that too, so it is a failure before the instance has served.
func SingleUseEnd(i *autoscaling.Instance, message note.Note) note.Note {
	if i.Served {
		return note.MachineFinished(message)
	}
	return note.EndedBeforeService(message)
}

// HasDoneTask reports whether a single-use instance has ended with success.
func HasDoneTask(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return g.SingleUse && i.Served && i.Stopped && HasFinished(i.HealthMessage())
}

// CountDoneTask records an instance's success on g, the caller's own copy of its group, and in the refresh that judges it.
func CountDoneTask(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	proof := ShortService
	if Bills(tx.Reader, i.Provider) {
		proof = usefulService
	} else { // its place is free for a launch that has found none
		g.Backoffs = placement.ClearBackoff(g.Backoffs, i.Provider, i.Zone, i.InstanceType)
	}
	g.ChangeUses(func(u *autoscaling.SingleUseStatus) {
		u.Finished += int64(i.Capacity())
		u.FinishTime = tx.Now()
		if tx.Now().Sub(servedAt(i)) < proof {
			u.BriefEntryTime = max(u.BriefEntryTime, servedAt(i))
		} else {
			u.FutileWaves = 0
		}
	})
	if !g.Refresh.Advances() || i.CreateTime < g.Refresh.StartTime {
		return
	}
	if goal := MatchRefreshGoal(tx.Reader, g.Refresh); goal.Matches(i) {
		g.Refresh = new(*g.Refresh)
		g.Refresh.Finished++
	}
}

// SingleUseFloor returns the capacity up to which finished instances are replaced without a fresh sample. It is all of
// desired if no rule would raise that again.
func SingleUseFloor(r fsm.Reader, g *autoscaling.Group) int32 {
	switch rule := HistoryRule(r, g.UID); {
	case rule == nil, !rule.IsActive(), Suspends(g, autoscaling.ProcessAlarm):
		return g.Desired
	case HasLoadRule(r, g.UID):
		return RuleMin(g)
	}
	return max(g.Min, 1) // a tracking rule needs an instance to measure
}

// sampleTimeout is how long after a finish the sample may take that shows further tasks.
const sampleTimeout = time.Minute

// EmptyFrom returns from when a desired capacity of 0 shows that the group has no work. Before, all of its single-use
// instances may just have finished together. It is Never in any other group.
func EmptyFrom(g *autoscaling.Group) autoscaling.Time {
	if g.Desired > 0 || g.Uses().FinishTime == autoscaling.Never {
		return autoscaling.Never
	}
	return g.Uses().FinishTime.Add(sampleTimeout)
}

// HasLoadRule reports whether a load rule sets the group's capacity.
func HasLoadRule(r fsm.Reader, group autoscaling.UID) bool {
	for rule := range r.Rules(group) {
		if rule.Load != nil && rule.IsActive() {
			return true
		}
	}
	return false
}

// maxFutileWaves is how many waves may finish in vain before launches wait. Fewer may be chance: a task arrived for each
// one that left.
const maxFutileWaves = 3

// TakesNoTasks reports whether the group's instances keep finishing while its backlog stays as it is.
func TakesNoTasks(g *autoscaling.Group) bool { return g.Uses().FutileWaves >= maxFutileWaves }

// futileBackoff gives such a group the pauses of failed launches. A stored backoff would end with the next instance that
// enters service, as all of these do.
func futileBackoff(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *Obstacle {
	if !TakesNoTasks(g) {
		return nil
	}
	failures := FailuresForPause(r, g, g.Uses().FutileWaves-maxFutileWaves+1)
	until := g.Uses().FutileTime.Add(placement.BackoffDelay(string(g.UID), failures))
	if now >= until {
		return nil
	}
	return &Obstacle{Kind: ByBackoff, Why: note.NextLaunch(until, note.NoTaskTaken()), Wake: until}
}

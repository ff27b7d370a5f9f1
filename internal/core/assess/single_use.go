package assess

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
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

// MaxFutileWaves is how many waves may finish in vain before launches wait. Fewer may be chance: a task arrived for each
// one that left.
const MaxFutileWaves = 3

// TakesNoTasks reports whether the group's instances keep finishing while its backlog stays as it is.
func TakesNoTasks(g *autoscaling.Group) bool { return g.Uses().FutileWaves >= MaxFutileWaves }

// RuleMin returns the capacity below which no continuous rule takes the group. A refresh keeps a worker to judge.
func RuleMin(g *autoscaling.Group) int32 {
	if RunsTasks(g) && g.Desired > 0 && g.Refresh.Advances() {
		return max(g.Min, 1)
	}
	return g.AutomaticMin()
}

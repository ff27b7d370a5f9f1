package assess

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// PendingAction is a hook's hold on an instance, as callers see it.
type PendingAction struct {
	Instance   autoscaling.InstanceID
	Activity   autoscaling.ActivityID // that moves the instance; 0: none
	Transition autoscaling.Transition
	autoscaling.HookWait
}

// PendingActions returns the actions that instances of the group wait for now, in the
// order of the instances.
func PendingActions(r fsm.Reader, group autoscaling.UID) iter.Seq[PendingAction] {
	return func(yield func(PendingAction) bool) {
		counts := r.Counts(group)
		c := counts.ByState
		mayRestart := c[autoscaling.Pending] > 0 && r.Group(group).Exclusive
		if !mayRestart && c[autoscaling.PendingWait]+c[autoscaling.TerminatingWait]+c[autoscaling.Detaching]+counts.Warming == 0 {
			return
		}
		for i := range r.Instances(group) {
			if i.Step != autoscaling.StepHooks {
				continue
			}
			for n := range i.Waits {
				if i.Waits[n].Open() && !yield(ActionOf(i, n)) {
					return
				}
			}
		}
	}
}

// ActionOf returns the instance's wait n as an action.
func ActionOf(i *autoscaling.Instance, n int) PendingAction {
	return PendingAction{Instance: i.ID, Activity: ActivityOf(i), Transition: TransitionOf(i), HookWait: i.Waits[n]}
}

// EarliestWaitDeadline returns the first deadline of the open waits; 0: no wait is
// open.
func EarliestWaitDeadline(i *autoscaling.Instance) autoscaling.Time {
	first := autoscaling.Time(0)
	for n := range i.Waits {
		if w := &i.Waits[n]; w.Open() {
			first = autoscaling.Earliest(first, w.Deadline)
		}
	}
	return first
}

package assess

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// PlannedCapacity returns the counted capacity that a group has when its running
// activities have begun all that they are to do.
func PlannedCapacity(r fsm.Reader, group autoscaling.UID) int32 {
	c := r.Counts(group)
	return c.Capacity + c.ToLaunch - c.ToRemove
}

// StandingCapacity returns the planned capacity that is to stay: all of it without the
// instances whose replacement is starting.
func StandingCapacity(r fsm.Reader, group autoscaling.UID) int32 {
	n := PlannedCapacity(r, group)
	for id := range BeingReplaced(r, group) {
		n -= r.Instance(group, id).Capacity()
	}
	return n
}

// HasRunningActivity reports whether an activity of the group has not ended. Those of the warm pool do not count.
func HasRunningActivity(r fsm.Reader, group autoscaling.UID) bool {
	for a := range r.RunningActivities(group) {
		if a.Kind != autoscaling.ChangeWarmPool {
			return true
		}
	}
	return false
}

// LaunchingCount returns how many instances are on their way into service.
func LaunchingCount(c fsm.Counts) int32 { return c.Launching() }

// BeingReplaced returns the counted instances whose replacement is starting, and those with a removal deadline.
func BeingReplaced(r fsm.Reader, group autoscaling.UID) map[autoscaling.InstanceID]bool {
	if c := r.Counts(group); c.Replacing+c.WithDeadline == 0 {
		return nil
	}
	found := map[autoscaling.InstanceID]bool{}
	for i := range r.InstancesWithDeadline(group) {
		if i.Counted() {
			found[i.ID] = true
		}
	}
	for i := range r.ReplacingInstances(group) {
		if v := r.Instance(group, i.Replaces); v != nil && v.State.Counted() {
			found[v.ID] = true
		}
	}
	return found
}

// HasLeftService reports whether all instances of a scale-in or a detachment have left service.
func HasLeftService(a *autoscaling.Activity) bool {
	onlyRemoves := a.Removals > 0 && a.Launches+a.ToLaunch == 0
	return onlyRemoves && a.LastServed != 0 && a.ToRemove+a.Draining == 0
}

// Portion is how much capacity one function of the writer launches or removes, so that no
// change delays all others for long.
const Portion = 100

package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/lifecycle"
)

// awaitsFirstAnswer reports whether the wait for the canaries goes on beyond its end, because one does not answer its busy
// check. A worker is in service from its start, and its program may still be loading, and then fail. The wait is bounded,
// since the check may be what is broken.
func (d *refreshDecision) awaitsFirstAnswer(end autoscaling.Time) bool {
	if d.Answers == nil || d.now >= end.Add(lifecycle.BusyFailureLimit) {
		return false
	}
	return slices.ContainsFunc(d.canaries, func(id autoscaling.InstanceID) bool {
		i := d.r.Instance(d.g.UID, id)
		if !lifecycle.MayBeBusy(d.g, i) || d.g.BusyCheckOf(i).Metric != "" { // a worker may push its first sample with a task
			return false
		}
		state := d.Answers(i).State
		return state != autoscaling.Busy && state != autoscaling.Idle
	})
}

package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
)

// warmPool describes the parked instances.
func (t *explainer) warmPool() {
	g := t.group
	if !g.HasWarmPool() || g.State == autoscaling.GroupDeleting || g.State == autoscaling.GroupDeleted {
		return
	}
	size := min(g.WarmPool.Size, g.Max-g.Desired)
	s := fmt.Sprintf("its warm pool has %d of %s in mode %s", t.Counts(g.UID).ByState[autoscaling.Warmed],
		countOf(size, "instance"), g.WarmPool.Mode)
	if c := t.Counts(g.UID); c.Warm > c.ByState[autoscaling.Warmed] {
		s += fmt.Sprintf(", and %d on the way", c.Warm-c.ByState[autoscaling.Warmed])
	}
	if size < g.WarmPool.Size {
		s += fmt.Sprintf(" (max_size %d limits its size of %d)", g.Max, g.WarmPool.Size)
	}
	t.add(Present, s+"; they do not count towards desired, and a scale-out takes them first", 0)
}

// sleep describes when a group that scales to zero sleeps and wakes.
func (t *explainer) sleep() {
	switch g := t.group; {
	case !g.ScalesToZero() || g.State != autoscaling.GroupActive || g.Max == 0:
	case g.IsAsleep() && t.lastWakeWasRefused():
		t.add(Problem, "it is asleep, and the last request could not wake it", 0)
		t.add(Next, "each request tries to wake it, and fails while the cause of the refusal lasts", 0)
	case g.IsAsleep():
		t.add(Present, "it is asleep: it has scaled to zero", 0)
		t.add(Next, "the next request wakes it, and waits up to "+formatDuration(g.ScaleToZero.HoldTimeout)+" for an instance", 0)
	case g.Min > 0:
		t.add(Present, fmt.Sprintf("it does not scale to zero, because min_size is %d", g.Min), 0)
	case g.Refresh.Runs():
		t.add(Present, "it does not scale to zero while the refresh runs", 0)
	default:
		t.add(Next, "it scales to zero after "+formatDuration(g.ScaleToZero.IdleTime)+" without requests", 0)
	}
}

// lastWakeWasRefused reports whether a wake was refused since the group fell asleep.
func (t *explainer) lastWakeWasRefused() bool {
	refusal := t.Activity(t.group.RefusalActivity)
	if refusal == nil || refusal.Trigger.Kind != autoscaling.TriggerTraffic {
		return false
	}
	for a := range t.Activities(t.group.UID) {
		if control.MovedDesired(a) {
			return a.StartTime < max(refusal.StartTime, refusal.LastTime)
		}
	}
	return true
}

package scaling

import (
	"github.com/asctl/as/internal/autoscaling"
)

// A single-use group lowers its desired capacity whenever an instance finishes. What a rule has seen before still counts
// that instance's task, and must not raise it again.

// isOutdated reports whether an instance has finished since the rule's metric was measured.
func (r *ruleState) isOutdated(f *Fleet) bool {
	switch {
	case f.FinishTime == autoscaling.Never, r.rule.Window != nil, r.sight < sightPartial:
		return false
	case r.rule.Load != nil:
		return r.seen.Time <= f.FinishTime
	}
	return r.time <= f.FinishTime
}

// awaitFreshSample keeps an outdated rule from raising desired.
func (r *ruleState) awaitFreshSample(f *Fleet) {
	if r.isOutdated(f) {
		r.capacity = min(r.capacity, max(f.Desired, r.queue.capacity))
	}
}

// renewLoad gives an outdated load rule a newer sample between two periods, even a lower one.
func (r *ruleState) renewLoad(now autoscaling.Time, f *Fleet, o Observation) {
	if r.isOutdated(f) && o.Time > f.FinishTime && sightOf(r.rule, &o) >= sightPartial {
		r.time = now
		r.see(now, o)
		r.stepLoad(now)
	}
}

// IsIdle reports whether there are active load rules, and the metric of each has been 0 for its idle_after.
func (s *Scaler) IsIdle() (isIdle bool) {
	for _, r := range s.rules {
		if r.rule.Load == nil || r.rule.Observes {
			continue
		}
		if r.sight != sightWhole || r.busy > 0 {
			return false
		}
		isIdle = true
	}
	return isIdle
}

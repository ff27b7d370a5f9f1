package scaling

import "github.com/asctl/as/internal/autoscaling"

// stepLoad evaluates a load rule that has a value, and returns the capacity that it would keep.
func (r *ruleState) stepLoad(at autoscaling.Time) (keep int32) {
	l := r.rule.Load
	r.load, r.forecast, r.reserve = r.seen.Value, r.seen.Value, 0
	r.out = r.withSpare(r.load / l.PerInstance)
	r.timeIdleness(at)
	r.busy = r.withSpare(1)
	if r.zeroSince != autoscaling.Never && at.Sub(r.zeroSince) >= l.IdleAfter {
		r.busy = 0
	}
	return r.out
}

// timeIdleness keeps since when the load has been 0.
func (r *ruleState) timeIdleness(at autoscaling.Time) {
	switch {
	case r.load > 0 || r.hasMissedLoad(at):
		r.zeroSince = autoscaling.Never
	case r.sight == sightWhole && r.zeroSince == autoscaling.Never:
		r.zeroSince = at
	case r.zeroSince != autoscaling.Never: // short tasks may all end between two samples
		r.zeroSince = max(r.zeroSince, r.seen.TaskTime)
	}
}

// raiseLoad takes a sample between two periods. One that raises nothing still counts for scale_in_window and for
// idle_after: a queue may be empty whenever a period ends.
func (r *ruleState) raiseLoad(now autoscaling.Time, o Observation) {
	if sightOf(r.rule, &o) < sightPartial || o.Value == 0 {
		return
	}
	out := r.withSpare(o.Value / r.rule.Load.PerInstance)
	r.zeroSince, r.busy = autoscaling.Never, r.withSpare(1)
	r.kept.add(now, out)
	if out > r.out {
		r.time = now
		r.see(now, o)
		r.stepLoad(now)
	}
}

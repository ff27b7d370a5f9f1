package scaling

import (
	"math"
	"reflect"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	// largestLoad bounds a valid total, so that a slot's float32 holds it.
	largestLoad = 1e30
	// largestCapacity bounds a recommendation, far above every max size.
	largestCapacity = 1e9
	// predictiveWait is how long a predictive rule needs samples before it scales in.
	predictiveWait = 5 * time.Minute
)

// sight is how much a rule knew at its last evaluation.
type sight uint8

const (
	sightUnevaluated sight = iota
	sightBlind
	sightInvalid // blind, since the value makes no sense
	sightPartial
	sightWhole
)

// ruleState is what a Scaler remembers of one rule.
type ruleState struct {
	rule   *autoscaling.Rule
	metric uint64           // its fingerprint; 0 for a window
	next   autoscaling.Time // Never: immediately
	// changed is set until the rule, new or changed, has seen the group's desired capacity.
	changed bool

	// These are of the last evaluation.

	time        autoscaling.Time
	loadWindow  time.Duration // of a load rule
	sight       sight
	blindSince  autoscaling.Time
	blindAction autoscaling.BlindAction // the policy that is in force
	seen        Observation
	load        float64
	forecast    float64
	reserve     float64
	out         int32 // the rule raises desired to this; it includes spare
	missesLoad  bool  // requests queue, and the metric does not show it

	queue queueView // as of the last Step or Raise

	// Below desired, the rule recommends the highest of out and these.

	kept    peak  // what it would have kept in scale_in_window
	outside peak  // what others have desired in scale_in_window
	busy    int32 // what a load rule keeps until it is idle
	desired peak  // in the window of max_scale_in

	capacity int32 // the recommendation
	state    autoscaling.RuleState
	since    autoscaling.Time

	tracking  tracking
	objective objective
	zeroSince autoscaling.Time // of the metric of a load rule
	lastWhole autoscaling.Time // when it last saw all of it
	window    window

	isLimited bool // the canary has set capacity
}

// continuesAs reports whether the state is valid for a new version of its rule.
func (r *ruleState) continuesAs(rule *autoscaling.Rule) bool {
	if r.rule == rule {
		return true
	}
	isSameKind := (r.rule.Load == nil) == (rule.Load == nil)
	return isSameKind && r.metric == fingerprintOf(rule) && r.rule.Resets == rule.Resets
}

func fingerprintOf(rule *autoscaling.Rule) uint64 {
	if metric, _ := rule.Measures(); metric != nil {
		return metric.Fingerprint()
	}
	return 0
}

func (r *ruleState) set(rule *autoscaling.Rule) {
	if r.rule != nil && !reflect.DeepEqual(r.rule.Latency(), rule.Latency()) {
		r.objective = objective{}
	}
	same := r.rule == rule || reflect.DeepEqual(r.rule, rule)
	if r.rule = rule; !same {
		r.metric, r.next, r.changed, r.sight = fingerprintOf(rule), autoscaling.Never, true, sightUnevaluated
		if t := rule.TargetTracking; t != nil {
			r.tracking.zone, _ = autoscaling.ParseZone(t.TimeZone) // ValidateRule has accepted it
		}
	}
}

// seeDesired records the group's desired capacity. outside is set if the Scaler has not chosen it.
func (r *ruleState) seeDesired(now autoscaling.Time, desired int32, outside bool) {
	if (outside || r.changed) && r.rule.Window == nil && !r.rule.Observes {
		r.outside.add(now, desired)
	}
	r.changed = false
	if limit := r.rule.MaxScaleIn; limit != nil {
		r.desired.expire(now.Add(-limit.Window))
		r.desired.add(now, desired)
	}
}

// stepMetric evaluates a tracking or a load rule.
func (r *ruleState) stepMetric(now autoscaling.Time, f *Fleet, o Observation) {
	_, period := r.rule.Measures()
	if period <= 0 {
		period = autoscaling.DefaultRulePeriod
	}
	// A late call counts as made when it was due, so that a window always has the same number of steps.
	at := now
	if r.next != autoscaling.Never {
		at = r.next.Add(now.Sub(r.next).Truncate(period))
	}
	r.time, r.next = now, at.Add(period)
	if l := r.rule.Load; l != nil {
		r.loadWindow = l.WindowInForce(f.LaunchTime, f.IsScaleInCostly)
	}
	start := at.Add(-r.scaleInWindow())
	r.kept.expire(start)
	r.outside.expire(start)
	r.tracking.whileNew.expire(at.Add(-newRuleWindow))

	r.see(at, o)
	var keep int32
	switch {
	case r.isBlind():
		r.stepBlind(at, period, f)
	case r.rule.Load != nil:
		keep = r.stepLoad(at)
	case r.rule.Latency() != nil:
		keep = r.stepLatency(at, period, f)
	default:
		keep = r.stepTracking(at, period, f)
		r.keepWhileNew(at, keep)
	}
	if r.hasMissedLoad(at) {
		keep = max(keep, f.Desired)
	}
	r.kept.add(at, keep)
}

// see records an observation and how much it is worth.
func (r *ruleState) see(at autoscaling.Time, o Observation) {
	r.seen, r.sight = o, sightOf(r.rule, &o)
	if r.sight == sightWhole {
		r.lastWhole = at
	}
	switch {
	case !r.isBlind():
		r.blindSince = autoscaling.Never
	case r.blindSince == autoscaling.Never:
		r.blindSince = at
	}
}

// hasMissedLoad reports whether a gap in the data restarts the window and the idle time. A load rule's gap has to last
// for the default period, or a shorter period would give each failed query more weight. No gap allows a scale-in.
func (r *ruleState) hasMissedLoad(at autoscaling.Time) bool {
	if r.rule.Load != nil {
		return at.Sub(r.lastWhole) >= autoscaling.DefaultRulePeriod
	}
	return r.sight != sightWhole
}

func sightOf(rule *autoscaling.Rule, o *Observation) sight {
	valid := o.Value >= 0 && o.Value <= largestLoad // false for NaN
	if rule.TargetTracking != nil {
		valid = valid && o.Serving > 0 && o.Value*o.Serving <= largestLoad
	}
	switch {
	case !o.Known:
		return sightBlind
	case !valid:
		return sightInvalid
	case o.LowerBound:
		return sightPartial
	}
	return sightWhole
}

func (r *ruleState) isBlind() bool { return r.sight == sightBlind || r.sight == sightInvalid }

func (r *ruleState) stepBlind(at autoscaling.Time, period time.Duration, f *Fleet) {
	r.load = 0
	r.forecast = 0
	r.reserve = 0
	r.out = 0
	r.timeIdleness(at)
	r.tracking.skip(at, period)
	r.objective.pass(period)
	r.blindAction = autoscaling.BlindHold
	if f.Asleep {
		r.blindSince = at // when_blind counts from the wake
	} else if p := r.rule.WhenBlind; p != nil && at.Sub(r.blindSince) >= p.After {
		r.blindAction = p.Policy
	}
	switch r.blindAction {
	case autoscaling.BlindFallback:
		r.out = r.rule.WhenBlind.Capacity
	case autoscaling.BlindMax:
		r.out = f.Max
	}
}

// recommend sets the recommendation. What a rule only keeps never raises desired.
func (r *ruleState) recommend(desired int32) {
	keep := max(r.kept.highest(), r.outside.highest(), r.busy, r.tracking.forDip, r.tracking.whileNew.highest(), r.leastAllowed())
	if r.sight != sightWhole && r.rule.Window == nil {
		keep = desired
	}
	r.capacity = max(r.needed(), min(desired, keep))
}

// needed returns the capacity to which the rule raises desired.
func (r *ruleState) needed() int32 { return max(r.out, r.queue.capacity) }

// leastAllowed returns the capacity that max_scale_in keeps.
func (r *ruleState) leastAllowed() int32 {
	limit := r.rule.MaxScaleIn
	if limit == nil {
		return 0
	}
	highest, count := r.desired.highest(), limit.Count
	if count == 0 {
		// At least one may leave, or a small group would never shrink.
		count = max(1, int32(int64(highest)*int64(limit.Percent)/100))
	}
	return highest - count
}

// beats reports whether r and not the other rule sets the capacity. A rule that needs a capacity comes before one that
// only keeps it.
func (r *ruleState) beats(other *ruleState) bool {
	if r.capacity != other.capacity {
		return r.capacity > other.capacity
	}
	return r.needed() > other.needed()
}

// scalesIn reports whether the rule lowers desired. Any other only raises it and holds it up.
func (r *ruleState) scalesIn() bool { return FollowsLoadDown(r.rule) }

// objects reports whether the rule knows too little for the group to shrink.
func (r *ruleState) objects(now, samplesSince autoscaling.Time) bool {
	return r.sight != sightWhole || r.rule.Window == nil && now < r.waitsUntil(samplesSince)
}

func (r *ruleState) waitsUntil(samplesSince autoscaling.Time) autoscaling.Time {
	if t := r.rule.TargetTracking; t != nil && t.Predictive {
		return samplesSince.Add(predictiveWait)
	}
	return samplesSince.Add(r.scaleInWindow())
}

func (r *ruleState) scaleInWindow() time.Duration {
	switch {
	case r.rule.TargetTracking != nil:
		return r.rule.TargetTracking.ScaleInWindow
	case r.rule.Load != nil:
		return r.loadWindow
	}
	return 0
}

// withSpare rounds a need up to whole capacity and adds the rule's spare.
func (r *ruleState) withSpare(need float64) int32 {
	return min(wholeCapacity(need)+r.rule.Spare+r.witnesses(), largestCapacity)
}

// wholeCapacity rounds a need up.
func wholeCapacity(need float64) int32 {
	// 0.07 / 0.01 is a little more than 7 in floating point.
	const roundoff = 1e-12
	return int32(min(math.Ceil(need*(1-roundoff)), largestCapacity))
}

package scaling

import (
	"cmp"
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	// A metric is saturated from this share of its ceiling, or from its target if that is higher. The load is then
	// taken to be saturatedLoad times what it shows, and the need after saturatedLong to be saturatedLongLoad times.
	saturatedShare    = 0.95
	saturatedLoad     = 1.25
	saturatedLong     = time.Minute
	saturatedLongLoad = 2

	// Scale-in keeps the larger of one shortfall and marginShare of the need, and marginCapacity, above the need.
	marginShare    = 0.05
	marginCapacity = 0.25

	// A load of more than this many times what the group carries at max size is never learned.
	absurdExcess = 10

	// newRuleWindow is the least window of scale-ins until the rule has measured how suddenly its load returns.
	newRuleWindow = 4 * time.Minute
)

// brake is why a tracking rule may ask for less than its arithmetic needs.
type brake uint8

const (
	brakeNone     brake = iota
	brakeStartup        // the instances are busy starting
	brakeUnproven       // the reserve is a guess, and no instance has lowered the metric yet
	brakeStalled        // added instances have not lowered the metric
)

// tracking is the state of a tracking rule.
type tracking struct {
	saturatedFor time.Duration
	doubled      float64          // the need that saturation has led to
	doubledUntil autoscaling.Time // when the instances for it should serve
	isFromQueue  bool             // the metric is saturated, and the queue has told the load
	forecaster   *forecaster      // nil until the rule is predictive
	zone         *time.Location
	lag          lag
	response     response
	startup      startup
	dip          dip

	brake      brake   // of the last evaluation, as the next fields
	needs      int32   // out without the brake
	shortfall  float64 // of the forecast
	margin     float64 // the load that scale-in keeps room for
	withMargin int32
	forDip     int32 // what the rule keeps in a dip
	whileNew   peak  // what it would have kept in newRuleWindow; empty once it has a history
}

// skip passes a period without a value.
func (t *tracking) skip(at autoscaling.Time, period time.Duration) {
	t.saturatedFor = 0
	if t.forecaster != nil {
		t.forecaster.skip(at, period)
	}
}

// stepTracking evaluates a tracking rule that has a value, and returns the capacity that it would keep.
func (r *ruleState) stepTracking(at autoscaling.Time, period time.Duration, f *Fleet) (keep int32) {
	rule, t := r.settings(), &r.tracking
	ceiling := CeilingOf(rule, f.HasAllotment)
	total := r.measure(at, period, ceiling)
	isBelowTarget := r.seen.Value <= rule.Target && t.saturatedFor == 0
	isChecked := isBelowTarget && r.seen.Value >= idleShare*rule.Target
	if !r.seen.Resized || !isBelowTarget {
		t.response.see(&r.seen, isChecked)
	}
	r.forecast = r.load
	var shortfall float64
	if rule.Predictive {
		shortfall = r.predict(sample{at, period, r.load, cmp.Or(ceiling, rule.Target)}, f)
	} else if t.forecaster != nil {
		t.forecaster.skip(at, period)
	}

	// What saturation has added to the load is a reserve already.
	reserve := max(0, rule.Headroom*shortfall-(r.load-total))
	need := max(r.forecast+reserve, r.load, r.saturatedNeed(at, total, f))
	r.reserve, t.needs = need-r.forecast, r.withSpare(need/rule.Target)
	if isChecked && t.response.serving == 0 && float64(t.needs) > r.seen.Serving {
		t.response.value, t.response.serving = r.seen.Value, r.seen.Serving
	}
	t.brake, r.out = r.limitGrowth(period, f)
	if t.isFromQueue { // a reserve can wait until the metric shows the load
		r.out = min(r.out, r.queue.capacity)
	}
	r.checkSight(period)

	t.shortfall, t.margin = shortfall, max(shortfall, marginShare*need)+marginCapacity*rule.Target
	t.withMargin, t.forDip = r.withSpare((need+t.margin)/rule.Target), 0
	if at < t.dip.until && isCautious(rule) {
		t.forDip = r.withSpare((t.dip.from + rule.Headroom*shortfall + t.margin) / rule.Target)
	}
	return t.withMargin
}

// isCautious reports whether the rule keeps capacity in case its load returns. A short window asks for quick scale-ins.
func isCautious(rule *autoscaling.TrackingRule) bool {
	return rule.Predictive && rule.ScaleInWindow >= autoscaling.DefaultScaleInWindow
}

// keepWhileNew slows the scale-ins of a cautious rule in its first hour.
func (r *ruleState) keepWhileNew(at autoscaling.Time, keep int32) {
	rule, t := r.rule.TargetTracking, &r.tracking
	if !isCautious(rule) || t.forecaster.observed >= fitAfter {
		t.whileNew = nil
		return
	}
	if t.forecaster.surge.since == autoscaling.Never { // a surge may be a wrong sample, and its size is a guess
		t.whileNew.add(at, keep)
	}
}

// measure sets the load, and returns the total that the metric shows.
func (r *ruleState) measure(at autoscaling.Time, period time.Duration, ceiling float64) (total float64) {
	rule, t := r.settings(), &r.tracking
	total = r.seen.Value * r.seen.Serving
	t.isFromQueue = false
	if ceiling > 0 && r.seen.Value >= max(saturatedShare*ceiling, rule.Target) {
		r.load, t.saturatedFor = saturatedLoad*total, t.saturatedFor+period
		if queued := r.queuedLoad(r.load); queued > 0 {
			t.isFromQueue = true
			r.load = queued
			total = queued
		}
		t.lag.load, t.lag.serving = r.load, r.seen.Serving
		return total
	}
	if rule.Metric.ReadsAny(mayLag) {
		total = r.seen.Value * t.lag.servingOf(at, &r.seen)
	}
	r.load, t.saturatedFor = total, 0
	return total
}

// mayLag reports whether the input is measured by another program, whose samples may be older than their time says.
func mayLag(in autoscaling.MetricInput) bool {
	return in.IsPolled() || in.Source == autoscaling.MetricSourcePush
}

// saturatedNeed doubles the total of a metric that stays saturated. It doubles again only when the instances of the
// last time serve, or should.
func (r *ruleState) saturatedNeed(at autoscaling.Time, total float64, f *Fleet) float64 {
	t := &r.tracking
	switch {
	case t.saturatedFor < saturatedLong || t.isFromQueue:
		t.doubled = 0
	case at > t.doubledUntil || r.seen.Serving*r.settings().Target >= t.doubled:
		t.doubled, t.doubledUntil = saturatedLongLoad*total, at.Add(f.LaunchTime)
	}
	return t.doubled
}

// predict sets the forecast, and returns the shortfall to expect of it. A sample that teaches nothing is its own
// forecast, and keeps the reserve.
func (r *ruleState) predict(s sample, f *Fleet) (shortfall float64) {
	t := &r.tracking
	if t.forecaster == nil {
		t.forecaster = &forecaster{}
	}
	learner := t.forecaster
	learner.days.Zone = t.zone
	// What the added instances show is no load. But a metric that has fallen before is level because the load rises.
	if t.response.isStalled(&r.seen) && !t.response.isProven {
		s.load = min(s.load, r.seen.Value*t.response.serving)
	}
	isEstimate := t.saturatedFor > 0 && !t.isFromQueue
	isSound := r.sight == sightWhole && learner.screen(s, s.unit*r.seen.Serving, isEstimate, f)
	if !isSound || t.dip.see(s, learner, isCautious(r.rule.TargetTracking)) {
		learner.skip(s.end, s.period)
		return learner.shortfall(s.load, s.unit, s.end.Add(min(f.LaunchTime, longestHorizon)))
	}
	forecast, shortfall := learner.step(s, f.LaunchTime)
	r.forecast = forecast + (r.load - s.load)
	return shortfall
}

// limitGrowth returns what the rule asks for: what it needs, unless its own instances may cause that need.
func (r *ruleState) limitGrowth(period time.Duration, f *Fleet) (brake, int32) {
	rule, t := r.settings(), &r.tracking
	isGuess := rule.Predictive && t.forecaster.scored < guessFor
	isUnproven := isGuess && t.response.serving > 0 && !t.response.isProven
	serving := int32(min(math.Ceil(r.seen.Serving), largestCapacity))
	least := r.withSpare(r.seen.Value * t.response.serving / rule.Target)
	switch {
	case t.startup.explains(&r.seen, period):
		return brakeStartup, min(t.needs, max(f.Desired, r.withSpare(max(1, t.startup.load/rule.Target))))
	case t.response.isStalled(&r.seen):
		return brakeStalled, min(t.needs, max(serving, least))
	case isUnproven && !r.rule.Observes:
		return brakeUnproven, min(t.needs, max(serving+1, least))
	}
	return brakeNone, t.needs
}

// CeilingOf returns the value at which the rule's metric saturates, or 0 if it does not.
func CeilingOf(rule *autoscaling.TrackingRule, hasAllotment bool) float64 {
	m := &rule.Metric
	if rule.Ceiling == 0 && hasAllotment && m.Name == autoscaling.MetricCPU && m.Source == autoscaling.MetricSourceProvider {
		return 100
	}
	return rule.Ceiling
}

package scaling

import (
	"cmp"
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

const (
	// keptDemand times the size for the recent arrivals is kept for scale_in_window, so that noise removes no instance.
	keptDemand = 1.1
	// A rule on CPU cannot see a load that queues while its metric is below unseenShare of the target.
	unseenShare = 0.5
)

// queueView is what a rule takes from the demand size. It is zero for a rule that does not scale from the queue.
type queueView struct {
	size     float64 // before rounding
	capacity int32   // rounded, with the rule's spare
	// busy is the capacity that the arrivals would keep busy, if the queue has stood in the rule's last period.
	busy     float64
	stoodFor time.Duration
}

// SeeTraffic takes a sample of the group's traffic, also while nothing is queued. The next Step or Raise decides from it.
// It reports whether that should be now.
func (s *Scaler) SeeTraffic(now autoscaling.Time, t Traffic) (isUrgent bool) {
	if !t.isValid() {
		return false
	}
	s.demand.see(now, t)
	s.canary.see(t)
	largest := min(s.fleet.Max, s.canary.ceiling())
	isAbove := min(s.demand.size(now), float64(largest)) > float64(s.fleet.Desired)
	return s.demand.isFresh || isAbove || s.ComparesInstances()
}

// DemandSize returns what a successor needs of the demand size. It is zero unless an active rule follows one.
func (s *Scaler) DemandSize() autoscaling.DemandSize {
	for _, r := range s.rules {
		if r.followsVisitors() {
			return s.demand.record
		}
	}
	return autoscaling.DemandSize{}
}

// RestoreDemandSize continues from the DemandSize of another Scaler, which may be nil. Call it before the first Step.
func (s *Scaler) RestoreDemandSize(now autoscaling.Time, d *autoscaling.DemandSize) {
	if d != nil {
		s.demand.restore(now, *d)
	}
}

// RecallArrivals tells a new Scaler the group's mean requests a second before it, in place of the usual arrivals.
func (s *Scaler) RecallArrivals(rate float64) {
	s.demand.usual = rate
	s.demand.known = leastUsual
}

// GrowthDidNotHelp returns the message of that condition, or "".
func (s *Scaler) GrowthDidNotHelp() note.Note {
	d := s.DemandSize()
	return cmp.Or(WhyGrowthIsHeld(&s.canary.record), WhyGrowthDidNotHelp(&d))
}

// WhyGrowthDidNotHelp returns the message of that condition for a demand size, which may be nil, or "".
func WhyGrowthDidNotHelp(d *autoscaling.DemandSize) note.Note {
	if !d.DidNotHelp() {
		return ""
	}
	return note.GrowthDidNotHelp(d.Serving, d.GrownTo, roundedRate(d.Rate*d.Serving), roundedRate(d.GrownCompleted))
}

// stepDemand decides the demand size, and passes it to the rules.
func (s *Scaler) stepDemand() {
	d := &s.demand
	d.ignoresSlower = s.hasOnlyWitness()
	d.awaitsCanary = s.canary.suspectsNewest(&s.fleet)
	d.step(s.now, &s.fleet)
	size := d.size(s.now)
	isStopped := s.fleet.Desired == 0 || s.fleet.Asleep
	for _, r := range s.rules {
		r.queue = queueView{}
		if size == 0 || isStopped || !r.rule.ScalesFromQueue() {
			continue
		}
		r.queue = queueView{size: size, capacity: r.withSpare(size)}
		if d.record.Backlog == 0 { // no rule on requests would see a backlog either
			r.queue.stoodFor = d.stoodFor
		}
		if d.stoodWithin(r.rule.TargetTracking.Period, s.now) && !d.record.DidNotHelp() {
			r.queue.busy = d.explainedLoad()
		}
		// The demand size ends an overload before a latency rule has learned from it. Its guess would bring the next.
		if r.objective.belief.Capacity > 0 && d.knowsNormalRate() {
			retreatFrom(&r.objective.belief, d.rate)
		}
		if !d.record.IsYoung(s.now) { // or a burst would be kept for long enough to rent hosts
			r.kept.add(s.now, r.withSpare(min(keptDemand*size, d.ceiling(s.now))))
		}
	}
}

// hasOnlyWitness reports whether a latency rule is the only active one that scales from the queue.
func (s *Scaler) hasOnlyWitness() bool {
	found := false
	for _, r := range s.rules {
		switch {
		case !r.followsVisitors():
		case r.rule.Latency() == nil:
			return false
		default:
			found = true
		}
	}
	return found
}

// knowsNormalRate reports whether rate is what an instance completes when nothing else is wrong.
func (d *demand) knowsNormalRate() bool {
	r := &d.record
	return d.rate > 0 && !r.IsOnTrial && !r.DidNotHelp() && !r.IsSlower
}

// queuedLoad returns the load of a saturated metric, as far as the queue tells it better than the rule's own estimate:
// while it asks for more, and while a group that is large enough works off the backlog. Otherwise it returns 0.
func (r *ruleState) queuedLoad(estimate float64) float64 {
	q := &r.queue
	asksForMore := q.size*r.settings().Target > estimate
	isDraining := q.busy <= r.seen.Serving
	if !asksForMore && !isDraining {
		return 0
	}
	return r.seen.Value * min(q.busy, max(demandUtilization*q.size, r.seen.Serving))
}

// checkSight notes whether the rule's CPU shows the load, after a period throughout which the queue stood.
func (r *ruleState) checkSight(period time.Duration) {
	rule := r.rule.TargetTracking
	switch {
	case r.queue.size == 0:
		r.missesLoad = false
	case r.queue.stoodFor >= period:
		r.missesLoad = rule.Metric.Name == autoscaling.MetricCPU && r.seen.Value < unseenShare*rule.Target
	}
}

// requestTarget returns a target for requests_per_target that would see the load which the rule misses, or 0.
func (s *Scaler) requestTarget(r *ruleState) float64 {
	if !r.missesLoad || s.demand.record.IsSlower || s.demand.record.DidNotHelp() {
		return 0
	}
	return roundedRate(demandUtilization * s.demand.rate)
}

// describe says how the demand size came about.
func (d *demand) describe(now autoscaling.Time) note.Note {
	r := &d.record
	capacity := wholeCapacity(d.size(now))
	isAsGranted := r.IsOnTrial && capacity == wholeCapacity(r.Size)
	isBounded := r.Size*r.Rate*demandUtilization < 0.99*r.Arrivals
	arrivals := roundedRate(r.Arrivals)
	completed := roundedRate(r.Rate * r.Serving)
	switch {
	case r.DidNotHelp():
		return note.DemandWaits(WhyGrowthDidNotHelp(r), capacity, max(now, r.Time.Add(futileFor)))
	case r.Backlog > 0:
		return note.DemandBacklog(math.Round(r.Backlog), r.Serving, completed, capacity)
	case isAsGranted && isBounded:
		return note.DemandBounded(arrivals, r.Serving, completed, capacity)
	case isAsGranted && r.Serving == 1:
		return note.DemandMeasuredOnOne(arrivals, completed, capacity)
	case isAsGranted:
		return note.DemandMeasured(arrivals, r.Serving, completed, capacity)
	case capacity < wholeCapacity(d.busy()/demandUtilization):
		return note.DemandKept(capacity, r.Time, r.Time.Add(r.Hold))
	}
	return note.DemandFollows(roundedRate(d.recent), roundedRate(d.rate), capacity)
}

// roundedRate returns a rate with two significant digits, or as a whole number if that has more.
func roundedRate(v float64) float64 {
	if v >= 10 || v < 1e-9 {
		return math.Round(v)
	}
	scale := math.Pow(10, 1-math.Floor(math.Log10(v)))
	return math.Round(v*scale) / scale
}

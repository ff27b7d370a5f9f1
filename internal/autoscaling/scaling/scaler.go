package scaling

import (
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// Observation is what is known about the metric of a continuous rule.
type Observation struct {
	// Value is, for a tracking rule, the mean for each unit of capacity in the period that ends now. For a load rule
	// it is the newest sample.
	Value float64
	// Inputs are the values from which a formula has computed Value.
	Inputs []float64
	// Time is that of the newest sample. Only single-use groups need it.
	Time autoscaling.Time
	// TaskTime is when a worker was last seen to have ended a task. Only load rules get it.
	TaskTime autoscaling.Time
	// Serving is the capacity that took load then, warming instances included. Only tracking rules use it.
	Serving float64
	Known   bool
	// LowerBound is set if the true value may be higher. The rule may scale out, never in, and learns nothing.
	LowerBound bool
	Why        note.Note // why it is unknown or a lower bound
	Warming    bool      // all measured instances are warming up
	Resized    bool      // the value was scaled down, since the group grew during the measurement
	// Requests is what the group's balancers count each second, if CountsRequests. Only rules on CPU get it.
	Requests       float64
	CountsRequests bool
	// Responses are only for a latency rule.
	Responses Responses
}

// Fleet is what continuous rules need to know about their group.
type Fleet struct {
	Desired, Min, Max int32
	LaunchTime        time.Duration
	HasAllotment      bool      // instances have cpu_millis, so cpu_utilization has the ceiling 100
	Handover          Handover  // for the end of a window
	FromWindow        int32     // the desired capacity that a window has set, unless it was released or overruled
	Asleep            bool      // the group has scaled to zero, so a rule is expected to have no data
	Objection         note.Note // why the group must not shrink now
	Hold              note.Note // why desired must not change at all
	IsScaleInCostly   bool      // see autoscaling.GroupSpec
	// FinishTime is when a single-use instance last finished; Never in other groups.
	FinishTime autoscaling.Time

	// These are only for a latency rule and for the canary.
	Version         string    // the digest of what the group launches
	Launching       bool      // capacity is on its way
	Refreshing      bool      // there is no witness then, and no scale-out is judged
	MaxErrorPercent float64   // of the group's rollout
	Shortage        note.Note // a known cause for which new instances would fail
}

// Scaler turns the continuous rules of one group into its desired capacity. The leader and the simulator call it in
// the same way. It is not safe for concurrent use. When time is set back, a new Scaler must take over.
type Scaler struct {
	rules        []*ruleState // by id
	samplesSince autoscaling.Time
	demand       demand
	canary       canary
	lastSet      setting

	// The other fields are of the last Step or Raise.

	now        autoscaling.Time
	fleet      Fleet
	desired    int32      // what it returned
	winner     *ruleState // the active rule with the largest recommendation
	objector   *ruleState // an active rule that forbids scale-in
	clamp      Clamp
	atMaxSince autoscaling.Time
	release    release
}

// NewScaler returns a Scaler without rules. The group's samples are complete from samplesSince on; no rule scales in
// until it can have seen enough of them.
func NewScaler(samplesSince autoscaling.Time) *Scaler { return &Scaler{samplesSince: samplesSince} }

// SetRules replaces the rules. It ignores those that are triggered or disabled. A rule keeps what it has learned unless
// its metric has changed or it was reset. New and changed rules are due immediately.
func (s *Scaler) SetRules(rules []*autoscaling.Rule) {
	states := make([]*ruleState, 0, len(rules))
	for _, rule := range rules {
		if !rule.IsContinuous() || rule.Disabled {
			continue
		}
		r := s.stateOf(rule)
		if r != nil && r.rule.Resets != rule.Resets {
			s.demand = demand{gauge: s.demand.gauge}
			s.canary.reset()
		}
		if r == nil || !r.continuesAs(rule) {
			r = &ruleState{}
		}
		r.set(rule)
		states = append(states, r)
	}
	slices.SortStableFunc(states, func(a, b *ruleState) int { return strings.Compare(a.rule.ID, b.rule.ID) })
	if !slices.Equal(states, s.rules) {
		s.rules, s.winner, s.objector, s.clamp = states, nil, nil, ClampNone
		s.release.cancel()
	}
}

func (s *Scaler) stateOf(rule *autoscaling.Rule) *ruleState {
	for _, r := range s.rules {
		if r.rule.UID == rule.UID && r.rule.ID == rule.ID {
			return r
		}
	}
	return nil
}

// Recall tells max_scale_in what the group's desired capacity was until an earlier time. It is for a new Scaler:
// call it after SetRules and before the first Step, oldest first.
func (s *Scaler) Recall(until autoscaling.Time, desired int32) {
	for _, r := range s.rules {
		if r.rule.MaxScaleIn != nil {
			r.desired.add(until, desired)
		}
	}
}

// Next returns when the next rule is due, which may be in the past; Never if there is no rule. Step may be called at
// other times too, for example when the Fleet has changed.
func (s *Scaler) Next() autoscaling.Time {
	next := autoscaling.Never
	for _, r := range s.rules {
		if r.next == autoscaling.Never {
			return max(s.now, 1)
		}
		next = autoscaling.Earliest(next, r.next)
	}
	return next
}

// Step evaluates the rules that are due and returns the capacity that the group should have. It calls observe once for
// each such rule that has a metric. If f.Desired is not what the previous call returned, it counts as a recommendation
// for each rule's scale_in_window.
func (s *Scaler) Step(now autoscaling.Time, f Fleet, observe func(*autoscaling.Rule) Observation) (desired int32) {
	wasSet := s.begin(now, &f)
	for _, r := range s.rules {
		switch {
		case now < r.next:
		case r.rule.Window != nil:
			if r.stepWindow(now, &s.fleet) {
				s.release.windowEnded(wasSet)
			}
		default:
			r.stepMetric(now, &s.fleet, observe(r.rule))
		}
	}
	return s.decide(true)
}

// Raise is for a sample that arrives between two periods. It evaluates only load rules and the demand size, and returns
// less than f.Desired only to remove an instance of a scale-out that has failed.
func (s *Scaler) Raise(now autoscaling.Time, f Fleet, observe func(*autoscaling.Rule) Observation) (desired int32) {
	s.begin(now, &f)
	for _, r := range s.rules {
		if r.rule.Load != nil {
			o := observe(r.rule)
			r.renewLoad(now, &f, o)
			r.raiseLoad(now, o)
		}
	}
	return s.decide(s.canary.moved < 0)
}

// begin takes note of what has happened since the previous call. It reports whether another party has set desired.
func (s *Scaler) begin(now autoscaling.Time, f *Fleet) (wasSet bool) {
	outside := f.Desired != s.desired
	if outside && f.Desired != s.fleet.Desired { // otherwise our own change may just not have been written
		s.release.cancel()
		wasSet = s.now != autoscaling.Never
	}
	if wasSet {
		s.lastSet = setting{time: now, capacity: f.Desired}
	}
	for _, r := range s.rules {
		r.seeDesired(now, f.Desired, outside)
	}
	s.now, s.fleet = now, *f
	s.stepCanary()
	s.stepDemand()
	return wasSet
}

// decide combines the recommendations.
func (s *Scaler) decide(mayScaleIn bool) int32 {
	f := &s.fleet
	s.winner, s.objector, s.clamp, s.desired = nil, nil, ClampNone, f.Desired
	scalesIn := false
	for _, r := range s.rules {
		r.recommend(f.Desired)
		r.awaitFreshSample(f)
		s.obeyCanary(r)
		if r.rule.Observes {
			continue
		}
		if s.winner == nil || r.beats(s.winner) {
			s.winner = r
		}
		if s.objector == nil && !r.isLimited && r.objects(s.now, s.samplesSince) {
			s.objector = r
		}
		scalesIn = scalesIn || r.scalesIn()
	}
	if s.winner != nil {
		s.release.settle(f, s.largestOut(), scalesIn)
		lowersDesired := scalesIn || s.release == releasePending
		s.follow(mayScaleIn && lowersDesired)
	}
	isScaleOut := s.desired > f.Desired && s.canary.moved == 0
	if isScaleOut && s.winner.followsVisitors() {
		s.canary.watch(f)
	}
	switch {
	case s.clamp != ClampMax:
		s.atMaxSince = autoscaling.Never
	case s.atMaxSince == autoscaling.Never:
		s.atMaxSince = s.now
	}
	for _, r := range s.rules {
		if state := s.stateNow(r); state != r.state {
			r.state, r.since = state, s.now
		}
	}
	return s.desired
}

// follow moves desired to the winner's recommendation, as far as bounds and objections allow.
func (s *Scaler) follow(mayScaleIn bool) {
	f, to := &s.fleet, s.winner.capacity
	if s.release == releasePending {
		to = max(to, f.Handover.Scheduled)
	}
	if to < f.Desired && (!mayScaleIn || s.objector != nil || f.Objection != "") {
		to = f.Desired
	}
	switch {
	case to > f.Max:
		to, s.clamp = f.Max, ClampMax
	case to < f.Min:
		to, s.clamp = f.Min, ClampMin
	}
	if f.Hold == "" {
		s.desired = to
	}
}

// largestOut returns what the active rules need now, without what they only keep.
func (s *Scaler) largestOut() (largest int32) {
	for _, r := range s.rules {
		if !r.rule.Observes {
			largest = max(largest, r.needed())
		}
	}
	return largest
}

// Floor returns the largest active recommendation, at most max size, and why a rule forbids any scale-in. A window
// that has ended by now does not count, even before the next Step: a task may be scheduled for its end.
func (s *Scaler) Floor(now autoscaling.Time) (capacity int32, objection note.Note) {
	for _, r := range s.rules {
		if r.rule.Observes {
			continue
		}
		recommended := r.capacity
		if r.window.isOpen && now >= r.window.until {
			recommended = r.afterWindow(now)
		}
		capacity = max(capacity, min(recommended, s.fleet.Max))
		if objection == "" && r.objects(now, s.samplesSince) {
			objection = r.objection(s.samplesSince)
		}
	}
	return capacity, objection
}

// AtMaxSince returns since when the largest active recommendation has been above max size, or Never.
func (s *Scaler) AtMaxSince() autoscaling.Time { return s.atMaxSince }

package scaling

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// Growth returns what a successor needs of the canary of scale-outs.
func (s *Scaler) Growth() autoscaling.Growth { return s.canary.record }

// RestoreGrowth continues from the Growth of another Scaler, which may be nil. Call it before the first Step.
func (s *Scaler) RestoreGrowth(g *autoscaling.Growth) {
	if g != nil {
		s.canary.record = *g
	}
}

// ComparesInstances reports whether SeeTraffic needs Traffic.Instances.
func (s *Scaler) ComparesInstances() bool { return s.canary.record.Proven > 0 }

// WhyGrowthIsHeld returns the message of the condition GROWTH_DID_NOT_HELP for a Growth, which may be nil, or "".
func WhyGrowthIsHeld(g *autoscaling.Growth) note.Note {
	if !g.IsHeld() {
		return ""
	}
	return describeLimit(&g.Limit)
}

// WithShortage adds Fleet.Shortage, if there is one, to why growth did not help.
func WithShortage(why, shortage note.Note) note.Note {
	if shortage == "" {
		return why
	}
	return note.GrowthFailedFor(why, shortage)
}

func describeLimit(l *autoscaling.GrowthLimit) note.Note {
	switch l.Phase {
	case autoscaling.GrowthRemoving:
		return note.GrowthRemoves(l.Why)
	case autoscaling.GrowthRetrying:
		return note.GrowthRetries(l.Why, l.Size+1)
	default:
		return note.GrowthHolds(l.Why, l.Size, l.Time.Add(l.Hold))
	}
}

// followsVisitors reports whether the rule acts on the demand size, and obeys the canary.
func (r *ruleState) followsVisitors() bool { return r.rule.ScalesFromQueue() && !r.rule.Observes }

func (s *Scaler) stepCanary() {
	if s.canary.isOn() && !slices.ContainsFunc(s.rules, (*ruleState).followsVisitors) {
		s.canary.reset()
	}
	s.canary.step(s.now, &s.fleet)
}

// setting is a desired capacity that another party has set. The one that a new leader finds is none.
type setting struct {
	time     autoscaling.Time
	capacity int32
}

// keptBy returns the capacity during the rule's scale_in_window, and 0 afterwards.
func (s setting) keptBy(r *ruleState, now autoscaling.Time) int32 {
	if now.Sub(s.time) >= r.scaleInWindow() {
		return 0
	}
	return s.capacity
}

// obeyCanary limits a rule's recommendation. A hold only forbids growth, so it keeps what others have set.
func (s *Scaler) obeyCanary(r *ruleState) {
	r.isLimited = false
	if s.canary.record.Limit.Size == 0 || !r.followsVisitors() {
		return
	}
	ceiling := s.canary.ceiling()
	desired := s.fleet.Desired
	putsBack := s.canary.moved > 0
	if putsBack {
		r.kept.add(s.now, ceiling)
	}
	kept := desired
	if s.canary.isRemoving() {
		kept = min(desired, max(s.lastSet.keptBy(r, s.now), r.leastAllowed()))
	}
	allowed := max(ceiling, kept)
	wouldKeepMore := desired > allowed && r.objects(s.now, s.samplesSince)
	if putsBack || wouldKeepMore || r.capacity > allowed {
		r.isLimited = true
		r.capacity = allowed
	}
}

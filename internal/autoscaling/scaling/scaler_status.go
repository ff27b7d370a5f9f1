package scaling

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// Decision returns the recommendations of the active rules at the last Step or Raise; nil if there were none.
func (s *Scaler) Decision() *autoscaling.Decision {
	if s.winner == nil {
		return nil
	}
	d := &autoscaling.Decision{Winner: s.winner.rule.ID, Clamp: string(s.clamp)}
	d.IsOverloaded = s.demand.stoodWithin(goneAfter, s.now)
	d.NewestFail = s.canary.suspectsNewest(&s.fleet)
	for _, r := range s.rules {
		if !r.rule.Observes && r.sight != sightUnevaluated {
			d.Recommendations = append(d.Recommendations, r.recommendation())
		}
	}
	return d
}

// Statuses returns a new slice with the rules that have been evaluated, by id. Capacities are not limited by min and
// max size. If only has ids, other rules are left out.
func (s *Scaler) Statuses(only ...string) []autoscaling.RuleStatus {
	statuses := make([]autoscaling.RuleStatus, 0, cmp.Or(len(only), len(s.rules)))
	for _, r := range s.rules {
		isWanted := len(only) == 0 || slices.Contains(only, r.rule.ID)
		if isWanted && r.sight != sightUnevaluated {
			statuses = append(statuses, autoscaling.RuleStatus{
				Recommendation: r.recommendation(), Time: r.time, State: r.state, Since: r.since,
				Belief: r.describeBelief(), Target: r.objective.belief.Capacity,
				DemandSize: wholeCapacity(r.queue.size), RequestTarget: s.requestTarget(r),
				LaunchTime: s.fleet.LaunchTime, Reason: s.reason(r), Wins: r == s.winner && (r.capacity > 0 || r.scalesIn()),
			})
		}
	}
	return statuses
}

func (r *ruleState) recommendation() autoscaling.Recommendation {
	rec := autoscaling.Recommendation{Rule: r.rule.ID, Load: r.load, Forecast: r.forecast, Reserve: r.reserve, Capacity: r.capacity}
	if !r.isBlind() {
		rec.Value = r.seen.Value
	}
	return rec
}

func (s *Scaler) stateNow(r *ruleState) autoscaling.RuleState {
	switch {
	case r.isBlind():
		return autoscaling.RuleBlind
	case r.rule.Observes:
		return autoscaling.RuleObserving
	case r.capacity > s.desired, r.isLimited, s.scaleInIsHeld(r):
		return autoscaling.RuleHeld
	}
	return autoscaling.RuleTracking
}

// scaleInIsHeld reports whether the rule would lower desired, were it not for a hold or an objection.
func (s *Scaler) scaleInIsHeld(r *ruleState) bool {
	f := &s.fleet
	lowersDesired := r.scalesIn() || s.release == releasePending
	if max(r.capacity, f.Min) >= s.desired || !lowersDesired {
		return false
	}
	groupIsHeld := f.Hold != "" || f.Objection != ""
	winnerIsHeld := r == s.winner && groupIsHeld
	return s.objector != nil || winnerIsHeld
}

// reason returns the rule's arithmetic, and what keeps desired from following it.
func (s *Scaler) reason(r *ruleState) note.Note {
	f, why := &s.fleet, note.Note("")
	switch {
	case r.isLimited:
		return describeLimit(&s.canary.record.Limit)
	case r.followsQueue():
		why = r.withExtras(s.demand.describe(s.now))
	case r.isBlind():
		return note.RecommendsBlind(r.whyBlind(), r.blindAction, r.capacity)
	case r.isOutdated(f) && r.capacity < r.out:
		return note.AwaitsFreshSample(r.arithmetic())
	default:
		why = r.arithmetic()
	}
	why = r.withWhatItKeeps(why, f.Min)
	switch held := r.state == autoscaling.RuleHeld; {
	case held && f.Hold != "":
		return note.RecommendationHeld(why, s.desired, f.Hold)
	case held && r.capacity > s.desired:
		return note.RecommendationAtMax(why, f.Max)
	case held && s.objector != nil:
		return note.RecommendationHeld(why, s.desired, s.objector.objection(s.samplesSince))
	case held:
		return note.RecommendationHeld(why, s.desired, f.Objection)
	case r == s.winner && r.rule.TargetTracking != nil && !r.scalesIn() && max(r.capacity, f.Min) < s.desired:
		return note.RecommendationHeld(why, s.desired, note.ScaleInDisabledByRule())
	}
	return why
}

// arithmetic says how the rule came to the capacity that it asks for.
func (r *ruleState) arithmetic() (why note.Note) {
	needs := max(r.out, r.tracking.needs) - r.rule.Spare - r.witnesses()
	switch t := r.settings(); {
	case r.rule.Window != nil && !r.window.isOpen && r.window.until == autoscaling.Never:
		return note.RecommendsNoWindow()
	case r.rule.Window != nil && !r.window.isOpen:
		return note.RecommendsNoWindow(r.window.until)
	case r.rule.Window != nil:
		why = note.RecommendsWindow(needs, r.window.until)
	case t == nil:
		why = note.RecommendsLoad(r.load, r.rule.Load.PerInstance, needs)
	case t.Predictive && r.sight == sightWhole:
		why = note.RecommendsForecast(rounded(r.load), rounded(r.forecast), rounded(r.reserve), t.Target, needs)
	default:
		why = note.RecommendsTarget(rounded(r.load), rounded(r.reserve), t.Target, needs)
	}
	if r.tracking.saturatedFor > 0 {
		why = note.RecommendsSaturated(rounded(r.seen.Value), why)
	}
	why = r.withFormula(r.withExtras(why))
	switch t := &r.tracking; {
	case r.out >= t.needs:
	case t.brake == brakeStartup:
		why = note.RecommendsStartup(why)
	case t.brake == brakeUnproven:
		why = note.RecommendsUnproven(why, r.out)
	case t.brake == brakeStalled:
		why = note.RecommendsStalled(why, r.out, rounded(t.response.serving), rounded(t.response.value))
	}
	return why
}

// withFormula puts the rule's formula with its numbers before what follows from it.
func (r *ruleState) withFormula(why note.Note) note.Note {
	if metric, _ := r.rule.Measures(); metric.HasFormula() {
		return note.FormulaLeadsTo(metric.Arithmetic(r.seen.Inputs, r.seen.Value), why)
	}
	return why
}

// followsQueue reports whether the demand size sets what the rule needs.
func (r *ruleState) followsQueue() bool { return r.queue.capacity > 0 && r.queue.capacity >= r.out }

// withExtras adds the capacity that the rule asks for beyond its need.
func (r *ruleState) withExtras(why note.Note) note.Note {
	if r.rule.Spare > 0 {
		why = note.RecommendsSpare(why, r.rule.Spare)
	}
	if r.witnesses() > 0 {
		why = note.RecommendsWitness(why)
	}
	return why
}

// withWhatItKeeps adds why the rule recommends more than it needs.
func (r *ruleState) withWhatItKeeps(why note.Note, minSize int32) note.Note {
	switch {
	case r.followsQueue() && r.capacity == r.queue.capacity:
		return why
	case r.sight == sightPartial || r.isBlind():
		return note.RecommendsPartial(why, r.capacity, r.seen.Why)
	case r.capacity == r.out:
		return why
	case r.capacity <= minSize:
		return note.RecommendsMinimum(why, minSize)
	case r.tracking.withMargin >= r.capacity:
		return note.RecommendsMargin(why, r.capacity, rounded(r.tracking.margin))
	case r.tracking.forDip >= r.capacity && r.tracking.dip.isOutage:
		return note.RecommendsOutage(why, r.capacity, r.tracking.dip.until, rounded(r.tracking.dip.from), r.tracking.dip.since)
	case r.tracking.forDip >= r.capacity:
		return note.RecommendsDip(why, r.capacity, r.tracking.dip.until, rounded(r.tracking.dip.from))
	case r.kept.highest() >= r.capacity:
		return note.RecommendsRecent(why, r.capacity, r.scaleInWindow())
	case r.tracking.whileNew.highest() >= r.capacity:
		return note.RecommendsWhileNew(why, r.capacity, newRuleWindow)
	case r.busy >= r.capacity:
		return note.RecommendsNotIdle(why, r.capacity, r.rule.Load.IdleAfter)
	case r.outside.highest() >= r.capacity:
		return note.RecommendsOutside(why, r.capacity, r.scaleInWindow())
	}
	return note.RecommendsLimited(why, r.capacity)
}

// objection says why a rule that objects forbids scale-in.
func (r *ruleState) objection(samplesSince autoscaling.Time) note.Note {
	switch r.sight {
	case sightUnevaluated:
		return note.ObjectsUnevaluated(r.rule.ID)
	case sightBlind, sightInvalid:
		return note.ObjectsBlind(r.rule.ID, r.whyBlind())
	case sightPartial:
		return note.ObjectsPartial(r.rule.ID, r.seen.Why)
	}
	return note.ObjectsFewSamples(r.rule.ID, r.waitsUntil(samplesSince))
}

func (r *ruleState) whyBlind() note.Note {
	if r.sight == sightInvalid {
		return r.withFormula(note.RecommendsInvalid(r.seen.Value, r.seen.Serving))
	}
	return r.seen.Why
}

// rounded returns v with four significant digits, or as a whole number if that has more.
func rounded(v float64) float64 {
	if v >= 1000 {
		return math.Round(v)
	}
	var room [16]byte
	v, _ = strconv.ParseFloat(string(strconv.AppendFloat(room[:0], v, 'g', 4, 64)), 64) // it is a number
	return v
}

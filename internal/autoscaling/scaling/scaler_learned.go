package scaling

import (
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// EndedSlot is what a predictive rule has learned by the end of a slot. The slot starts at Learned.Start.
type EndedSlot struct {
	Rule    *autoscaling.Rule
	Learned autoscaling.Learned
	Slot    autoscaling.LearnedSlot
}

// TakeLearned returns the slots that rules have ended since the previous call, oldest first; usually nil. A slot
// without any load is a gap and is not returned. Those of a surge wait for its end.
func (s *Scaler) TakeLearned() []EndedSlot {
	var ended []EndedSlot
	for _, r := range s.rules {
		f := r.tracking.forecaster
		if f == nil || f.untaken == 0 || f.surge.since != autoscaling.Never {
			continue
		}
		learned := autoscaling.Learned{
			Metric: r.metric, Observed: f.observed, Scored: f.scored,
			Averages: []float64{f.a1, f.a5, f.a30, f.p30}, Recent: f.recent, Usual: f.usual,
			Products: slices.Clone(f.fit.products[:]), Moments: slices.Clone(f.fit.moments[:]),
			Weights: slices.Clone(f.fit.weights[:]), Outage: r.tracking.dip.outage(),
		}
		for n := f.untaken; n <= f.days.newest; n++ {
			if slot, known := f.days.get(n); known {
				learned.Start = startOf(n)
				ended = append(ended, EndedSlot{Rule: r.rule, Slot: slot, Learned: learned})
			}
		}
		f.untaken = 0
	}
	return ended
}

// Restore gives a rule of SetRules what it has learned under another Scaler. slots has the start of each, oldest first.
// It reports false and does nothing if l is nil, malformed or of another metric, or if the rule has learned already.
func (s *Scaler) Restore(rule *autoscaling.Rule, l *autoscaling.Learned, slots iter.Seq2[autoscaling.Time, autoscaling.LearnedSlot]) bool {
	r := s.stateOf(rule)
	if r == nil || r.rule.TargetTracking == nil || r.tracking.forecaster != nil || l == nil || l.Metric != r.metric || !isWellFormed(l) {
		return false
	}
	f := &forecaster{model: model{
		last: l.Start.Add(autoscaling.Slot), observed: l.Observed, scored: l.Scored, recent: l.Recent, usual: l.Usual,
		a1: l.Averages[0], a5: l.Averages[1], a30: l.Averages[2], p30: l.Averages[3],
		fit: fit{moments: vector(l.Moments), weights: vector(l.Weights)},
	}}
	copy(f.fit.products[:], l.Products)
	f.days.putAll(slots)
	r.tracking.forecaster = f
	r.tracking.dip.restore(l.Outage)
	return true
}

func isWellFormed(l *autoscaling.Learned) bool {
	return len(l.Averages) == 4 && len(l.Products) == len(fit{}.products) && len(l.Moments) == termCount && len(l.Weights) == termCount &&
		min(l.Recent, l.Usual, slices.Min(l.Averages)) >= 0 && min(l.Observed, l.Scored) >= 0 &&
		areFinite(slices.Concat(l.Averages, l.Products, l.Moments, l.Weights, []float64{l.Recent, l.Usual, l.Outage.Load})...)
}

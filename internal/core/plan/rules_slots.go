package plan

import (
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
)

// runningSlot collects the slot of a group's history that has not ended yet.
type runningSlot struct {
	end      autoscaling.Time // 0: before the first evaluation
	firstEnd autoscaling.Time // of the first slot of this term
	load     float64          // the sum of all that were added
	loads    int
	peak     float64 // the highest one
}

// addLoad adds the load that the rule has just seen, if any. The rule may be nil.
func (s *runningSlot) addLoad(rule *autoscaling.Rule, statuses []autoscaling.RuleStatus, now autoscaling.Time) {
	for _, status := range statuses {
		if rule != nil && status.Rule == rule.ID && status.Time == now && status.HasLoad(rule) {
			s.load, s.loads = s.load+status.Load, s.loads+1
			s.peak = max(s.peak, status.Load)
		}
	}
}

// recallPeak takes the highest load that earlier leaders have seen in this slot from their samples. The rule may be nil.
func (s *runningSlot) recallPeak(rule *autoscaling.Rule, samples Samples, now autoscaling.Time) {
	if rule == nil {
		return
	}
	load := autoscaling.Metric{
		Source: autoscaling.MetricSourceRule, Name: rule.ID + "/" + autoscaling.MetricLoad, Statistic: autoscaling.StatisticMaximum,
	}
	for _, p := range samples.Datapoints(rule.Group, metrics.Window{
		Metric: load, Period: now.Sub(now.Truncate(autoscaling.Slot)), Periods: 1, Until: now,
	}) {
		s.peak = max(s.peak, p.Value)
	}
}

// endSlots returns what there is to write about slots that have ended, or nil. desired is what the rules have just
// decided. A scale-out also writes the running slot, so that a restart does not lose the load that caused it.
func (s *Rules) endSlots(r fsm.Reader, g *autoscaling.Group, desired int32, now autoscaling.Time) Fact {
	learned, was := s.scaler.TakeLearned(), s.slot
	hasEnded := was.end != 0 && now >= was.end
	if was.end == 0 || hasEnded {
		end := autoscaling.TimeOf(now.Std().Truncate(autoscaling.Slot)).Add(autoscaling.Slot)
		s.slot = runningSlot{end: end, firstEnd: autoscaling.Earliest(was.firstEnd, end)}
	}
	if was.end == 0 {
		s.slot.peak = was.peak
		was.end = s.slot.end
	}
	writesSlot := hasEnded || desired > g.Desired
	if !writesSlot && len(learned) == 0 {
		return nil
	}
	var history autoscaling.HistorySlot
	var atMax time.Duration
	if writesSlot {
		history = autoscaling.HistorySlot{
			Start: was.end.Add(-autoscaling.Slot), Load: float32(math.NaN()),
			Recommendation: s.largestRecommendation(), Desired: desired, InService: r.Counts(g.UID).Serving,
		}
		if was.loads > 0 {
			history.Load = float32(was.load / float64(was.loads))
			history.PeakLoad = float32(was.peak)
		}
		if since := s.heldAtMaxSince(r, g, now); since != autoscaling.Never {
			atMax = max(was.end.Sub(since), time.Microsecond)
		}
	}
	group := g.UID
	return func(tx *fsm.Tx) {
		if g := tx.Group(group); writesSlot && g != nil && g.State != autoscaling.GroupDeleted {
			tx.PutHistorySlot(group, history, atMax)
		}
		for _, l := range learned {
			if rule := tx.Rule(group, l.Rule.ID); rule != nil && rule.TracksSameMetric(l.Rule) {
				tx.PutLearned(group, rule.ID, l.Learned)
				tx.PutLearnedSlot(group, rule.ID, l.Learned.Start, l.Slot)
			}
		}
	}
}

// largestRecommendation returns that of the active rules or, if there is none, of those that observe.
func (s *Rules) largestRecommendation() (largest int32) {
	if d := s.scaler.Decision(); d != nil {
		for _, r := range d.Recommendations {
			largest = max(largest, r.Capacity)
		}
		return largest
	}
	for _, status := range s.scaler.Statuses() {
		largest = max(largest, status.Capacity)
	}
	return largest
}

// heldAtMaxSince returns since when the rules have asked for more than max size, or Never. A hold that this term has
// seen from its first slot on continues that of the term before.
func (s *Rules) heldAtMaxSince(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) autoscaling.Time {
	since := s.scaler.AtMaxSince()
	if since == autoscaling.Never || since > s.slot.firstEnd {
		return since
	}
	return autoscaling.Earliest(since, r.HeldAtMaxSince(g.UID, now))
}

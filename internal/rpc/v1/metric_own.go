package v1

import (
	"math"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
)

// isOwnSource reports whether a source shows what the service did. A configured source with the same name wins.
func (s metricService) isOwnSource(name string) bool {
	return (name == autoscaling.MetricSourceGroup || name == autoscaling.MetricSourceRule) &&
		!s.operations.Platform.MetricSource(name).Exists
}

// points returns the points of a query to any source.
func (s metricService) points(v fsm.View, g *autoscaling.Group, q metrics.Query) ([]metrics.Point, error) {
	switch {
	case !s.isOwnSource(q.Source):
		return s.samples.Query(g.UID, q)
	case q.Source == autoscaling.MetricSourceGroup:
		return s.groupPoints(v, g, q)
	}
	return s.rulePoints(v, g, q)
}

// groupPoints returns the recorded sizes. For the time before they were recorded, it returns those in the slots of rules.
func (s metricService) groupPoints(v fsm.View, g *autoscaling.Group, q metrics.Query) ([]metrics.Point, error) {
	metric := slices.Index(autoscaling.SizeMetrics, q.Metric)
	if metric < 0 {
		return nil, autoscaling.FieldErrorf("metric", "%q is not a metric of the source %q, which has %s",
			q.Metric, q.Source, strings.Join(autoscaling.SizeMetrics, ", "))
	}
	now := s.node.Now()
	created := createdBy(&g.Meta, now)
	spans := sizeSpans(v.SizeSteps(g.Path()), metric, q.Statistic, created)
	recorded := now
	if len(spans) > 0 {
		recorded = spans[0].from
	}
	if value := sizesInHistory[q.Metric]; value != nil {
		spans = append(historySpans(v.Reader, g.UID, created, recorded, value), spans...)
	}
	return pointsOf(spans, q, now), nil
}

// sizeSpans returns one of the SizeMetrics since a time, with the value of each step that the statistic needs.
func sizeSpans(steps []autoscaling.SizeStep, metric int, statistic autoscaling.Statistic, since autoscaling.Time) (all []span) {
	for n, step := range steps {
		size := step.Sizes[metric]
		s := span{from: max(step.Start, since), to: math.MaxInt64, value: float64(size.Mean)}
		switch statistic {
		case autoscaling.StatisticMinimum:
			s.value = float64(size.Low)
		case autoscaling.StatisticMaximum:
			s.value = float64(size.High)
		}
		if n+1 < len(steps) {
			s.to = steps[n+1].Start
		}
		if s.from < s.to {
			all = append(all, s)
		}
	}
	return all
}

// createdBy returns when a resource was created, or Never if that is after now: time may have been set back.
func createdBy(m *autoscaling.Meta, now autoscaling.Time) autoscaling.Time {
	if m.CreateTime > now {
		return autoscaling.Never
	}
	return m.CreateTime
}

// sizesInHistory are the SizeMetrics that the history has.
var sizesInHistory = map[string]func(autoscaling.HistorySlot) float64{
	"desired":    func(s autoscaling.HistorySlot) float64 { return float64(s.Desired) },
	"in_service": func(s autoscaling.HistorySlot) float64 { return float64(s.InService) },
}

// historySpans returns the known values of the slots, cut to the time between from and to.
func historySpans(r fsm.Reader, group autoscaling.UID, from, to autoscaling.Time, value func(autoscaling.HistorySlot) float64) []span {
	var all []span
	for slot := range r.History(group) {
		if s := (span{max(slot.Start, from), min(slot.Start.Add(autoscaling.Slot), to), value(slot)}); s.from < s.to && !math.IsNaN(s.value) {
			all = append(all, s)
		}
	}
	return all
}

// rulePoints returns the samples of a rule, and its slots before them. The slot in which the samples begin is their mean.
func (s metricService) rulePoints(v fsm.View, g *autoscaling.Group, q metrics.Query) ([]metrics.Point, error) {
	id, metric, _ := strings.Cut(q.Metric, "/")
	if id == "" || !slices.Contains([]string{autoscaling.MetricLoad, autoscaling.MetricForecast, autoscaling.MetricRecommendation}, metric) {
		return nil, autoscaling.FieldErrorf("metric",
			"%q is not a metric of the source %q, which has RULE/load, RULE/forecast and RULE/recommendation", q.Metric, q.Source)
	}
	_, rule, err := control.FindRule(v.Reader, control.ChildName{Namespace: g.Namespace, Group: g.ID, ID: id})
	if err != nil {
		return nil, err
	}
	if !rule.IsContinuous() {
		return nil, autoscaling.FieldErrorf("metric", "rule %s is not continuous, so it has no %s", rule.ID, metric)
	}
	q.Metric = rule.ID + "/" + metric
	sampled, err := s.samples.Query(g.UID, q)
	if err != nil {
		return nil, err
	}
	end := s.node.Now()
	created := createdBy(&rule.Meta, end)
	spans := func(to autoscaling.Time) []span { return ruleSpans(v.Reader, rule, metric, q.Statistic, created, to) }
	if len(sampled) == 0 {
		return pointsOf(spans(end), q, end), nil
	}
	first := &sampled[0]
	if q.Statistic != autoscaling.StatisticMaximum {
		end = first.Time.Truncate(autoscaling.Slot)
		return append(pointsOf(spans(end), q, end), sampled...), nil
	}
	// The samples may begin after a restart, and lack the peak of their first period.
	if q.Period >= autoscaling.Slot {
		for _, slot := range spans(first.Time.Add(q.Period)) {
			if slot.from >= first.Time {
				first.Value = max(first.Value, slot.value)
			}
		}
	}
	return append(pointsOf(spans(first.Time), q, first.Time), sampled...), nil
}

// ruleSpans returns what the replicated slots have of a rule's metric. A group's history has the load of one rule, and
// the largest recommendation, which is a rule's own only if it has no competitor.
func ruleSpans(r fsm.Reader, rule *autoscaling.Rule, metric string, statistic autoscaling.Statistic, from, to autoscaling.Time,
) (all []span) {
	inHistory := assess.HistoryRule(r, rule.Group)
	isInHistory := metric == autoscaling.MetricLoad && inHistory != nil && inHistory.UID == rule.UID
	switch {
	case isInHistory && statistic == autoscaling.StatisticMaximum:
		return historySpans(r, rule.Group, from, to, func(s autoscaling.HistorySlot) float64 { return float64(s.PeakLoad) })
	case isInHistory:
		return historySpans(r, rule.Group, from, to, func(s autoscaling.HistorySlot) float64 { return float64(s.Load) })
	case metric == autoscaling.MetricLoad:
		for start, slot := range r.LearnedSlots(rule.Group, rule.ID) {
			all = append(all, span{start, start.Add(autoscaling.Slot), float64(slot.Load)})
		}
	case metric == autoscaling.MetricRecommendation && recommendsAlone(r, rule):
		return historySpans(r, rule.Group, from, to, func(s autoscaling.HistorySlot) float64 { return float64(s.Recommendation) })
	}
	return all
}

// recommendsAlone reports whether the rule is the only active one of its group.
func recommendsAlone(r fsm.Reader, rule *autoscaling.Rule) bool {
	for other := range r.Rules(rule.Group) {
		if other.IsActive() && other.UID != rule.UID {
			return false
		}
	}
	return rule.IsActive()
}

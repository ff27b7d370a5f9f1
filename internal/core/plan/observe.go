package plan

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/formula"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
)

// Samples has the measurements of groups; see metrics.Store.
type Samples interface {
	Datapoints(group autoscaling.UID, w metrics.Window) []autoscaling.Datapoint
	Level(group autoscaling.UID, w metrics.Window) metrics.Level
}

// AlarmInputs is what the evaluation of alarms and rules knows besides the state.
type AlarmInputs struct {
	Samples Samples
	// SourceFailure returns why the last query for the metric failed, or "". It may be nil.
	SourceFailure func(namespace string, m autoscaling.Metric) note.Note
	// UsageAnswers reports whether all hosts of a compute provider say what their machines use. A metric that has no samples
	// then is one that the provider does not measure. It may be nil.
	UsageAnswers func(provider string) bool
	// CountsTraffic reports whether all balancers of the group count requests. Otherwise nothing has failed if there are
	// no samples. It may be nil.
	CountsTraffic func(*autoscaling.Group) bool
	// Formulas keeps compiled formulas. It may be nil.
	Formulas *formula.Cache
	// HoldScaleIn is set for a while after a change of leader, when samples may be missing.
	HoldScaleIn bool
}

// queryFailure returns why the last query for the metric or one of its inputs failed, or "".
func (in AlarmInputs) queryFailure(g *autoscaling.Group, m *autoscaling.Metric) note.Note {
	for input := range m.Reads() {
		if in.SourceFailure == nil || !input.IsPolled() {
			continue
		}
		if failure := in.SourceFailure(g.Namespace, input.Metric()); failure != "" {
			return input.Describe(failure)
		}
	}
	return ""
}

// Observe returns what a continuous rule knows of its metric now. A rule without a metric knows nothing.
func Observe(r fsm.Reader, g *autoscaling.Group, rule *autoscaling.Rule, now autoscaling.Time, in AlarmInputs) scaling.Observation {
	metric, period := rule.Measures()
	switch {
	case metric == nil:
		return scaling.Observation{}
	case rule.TargetTracking != nil && r.Counts(g.UID).Serving == 0:
		return scaling.Observation{Why: note.NoneMeasured()}
	case metric.HasFormula():
		return observeFormula(r, g, rule, now, in)
	}
	o := observeSeries(r, g, rule, metric, now, in)
	if !g.SingleUse {
		o.Time = autoscaling.Never
	}
	if o.Known && metric.Source == autoscaling.MetricSourceProvider && metric.Name == autoscaling.MetricCPU {
		requests := autoscaling.Metric{Source: autoscaling.MetricSourceBalancer, Name: autoscaling.MetricRequests}
		rate := ruleLevel(g, &requests, period, now, in.Samples)
		o.Requests, o.CountsRequests = rate.Mean, rate.Present && rate.DoubtTime < rate.From
	}
	return o
}

// observeSeries returns what the rule knows of one series of the group, which may be another than the rule's own.
func observeSeries(
	r fsm.Reader, g *autoscaling.Group, rule *autoscaling.Rule, metric *autoscaling.Metric, now autoscaling.Time, in AlarmInputs,
) scaling.Observation {
	_, period := rule.Measures()
	serving := float64(r.Counts(g.UID).Serving)
	level, failure := ruleLevel(g, metric, period, now, in.Samples), in.queryFailure(g, metric)
	switch {
	case !level.Present && failure != "":
		return scaling.Observation{Why: failure}
	case !level.Present:
		return scaling.Observation{Why: note.NoSamples(metric.Source, metric.Series(), level.MaxAge)}
	}
	o, from := scaling.Observation{Known: true, Value: level.Newest, Time: level.Time, Serving: serving}, level.Time
	if rule.TargetTracking != nil || metric.Source == autoscaling.MetricSourceProvider { // one reading of usage is mostly noise
		o.Value, from = level.Mean, level.From
		if level.Serving > 0 {
			o.Serving = level.Serving
		}
	}
	switch {
	case failure != "":
		o.Why = failure
	case level.Doubt != metrics.NoDoubt && level.DoubtTime >= from:
		o.Why = whyDoubted(level.Doubt, metric)
		o.Warming, o.Resized = level.Doubt == metrics.Warming, level.Doubt == metrics.Resized
	case from < level.WholeSince:
		o.Why = note.PeriodPartial(metric.Series())
	}
	o.LowerBound = o.Why != ""
	return o
}

// ruleLevel returns the level of a rule's metric. The usage of instances has a series for rules, which begins with the
// first measurement after the rule's creation. Until then the series of the alarms serves.
func ruleLevel(g *autoscaling.Group, m *autoscaling.Metric, period time.Duration, now autoscaling.Time, s Samples) metrics.Level {
	w := metrics.Window{Metric: *m, Period: period, Until: now, Born: g.CreateTime}
	if m.Source == autoscaling.MetricSourceProvider {
		mean := w
		mean.Metric.Name = metrics.GroupMean(m.Name)
		if level := s.Level(g.UID, mean); level.Present {
			return level
		}
	}
	return s.Level(g.UID, w)
}

// whyDoubted returns why samples of the metric are only a lower bound.
func whyDoubted(d metrics.Doubt, m *autoscaling.Metric) note.Note {
	switch {
	case d == metrics.Silent && m.Source == autoscaling.MetricSourceBalancer:
		return note.BalancerSilent(m.Series())
	case d == metrics.Silent:
		return note.UsageHostSilent(m.Series())
	case d == metrics.Warming:
		return note.OnlyWarmingMeasured(m.Series())
	case d == metrics.Resized:
		return note.ResizedWhileMeasured(m.Series())
	case d == metrics.Negative:
		return note.SampleNegative(m.Series())
	case d == metrics.Ahead:
		return note.SampleAhead(m.Series())
	}
	return note.PeriodPartial(m.Series()) // a newer version has measured it
}

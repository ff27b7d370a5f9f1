package plan

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
)

// AlarmObjection returns why the group's alarms forbid any scale-in now, or "": one that could grow the group cannot
// read its source, has only a lower bound, or is in ALARM. Without a continuous rule, the last holds only other alarms.
func AlarmObjection(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, in AlarmInputs) note.Note {
	for alarm := range r.AlarmTasks(g.UID) {
		if alarm.Disabled {
			continue
		}
		grows, wantsMore := false, false
		for _, id := range alarm.Rules {
			if rule := r.Rule(g.UID, id); rule != nil && !rule.Disabled && couldGrow(alarm, rule, g.Desired) {
				grows = true
				wantsMore = wantsMore || alarm.State == autoscaling.AlarmAlarm && !stepScalesIn(r, g, rule, alarm, now, in)
			}
		}
		if wantsMore && assess.HasActiveRule(r, g.UID) {
			return note.AlarmWantsMore(alarm.ID)
		}
		if !grows {
			continue
		}
		if why := whyUnread(r, g, alarm, now, in); why != "" {
			return note.AlarmCannotTell(alarm.ID, why)
		}
	}
	return ""
}

// couldGrow reports whether the rule, executed by the alarm, could ask for more, or for exactly the present capacity.
func couldGrow(alarm *autoscaling.AlarmTask, rule *autoscaling.Rule, desired int32) bool {
	return scaling.AlarmCanScaleOut(alarm, rule, desired) || desired > 0 && scaling.AlarmCanScaleOut(alarm, rule, desired-1)
}

// stepScalesIn reports whether the rule has steps, and the one that the alarm's metric is in makes the group smaller.
func stepScalesIn(
	r fsm.Reader, g *autoscaling.Group, rule *autoscaling.Rule, alarm *autoscaling.AlarmTask, now autoscaling.Time, inputs AlarmInputs,
) bool {
	if rule.Step == nil {
		return false
	}
	e := evaluateWindow(r, g, alarm, now, inputs)
	in := scaling.InputOf(g)
	in.Value, in.Threshold = &e.Value, &alarm.Threshold
	return e.State == autoscaling.AlarmAlarm && !e.Partial && scaling.Propose(rule, in).ScalesIn()
}

// whyUnread returns why a query or measurement for the alarm has failed, wholly or in part, or "". It goes by the samples
// that are due and missing, so it also knows of calls that hang and of failures in an earlier term.
func whyUnread(r fsm.Reader, g *autoscaling.Group, alarm *autoscaling.AlarmTask, now autoscaling.Time, in AlarmInputs) note.Note {
	if failure := in.queryFailure(g, &alarm.Metric); failure != "" {
		return failure
	}
	for input := range alarm.Metric.Reads() {
		if why := whyInputUnread(r, g, alarm, input, now, in); why != "" {
			return input.Describe(why)
		}
	}
	return ""
}

// whyInputUnread returns which samples of one input of the alarm are due and missing, or "".
func whyInputUnread(
	r fsm.Reader, reader *autoscaling.Group, alarm *autoscaling.AlarmTask, input autoscaling.MetricInput, now autoscaling.Time, in AlarmInputs,
) note.Note {
	g := assess.InputGroup(r, reader, input)
	if g == nil {
		return note.InputGroupMissing(input.Group)
	}
	if !isMeasured(r, g, input.Source, now) ||
		input.Source == autoscaling.MetricSourceBalancer && in.CountsTraffic != nil && !in.CountsTraffic(g) {
		return ""
	}
	metric := input.Metric()
	w := metrics.Window{Metric: metric, Period: time.Second, Until: now, Born: g.CreateTime}
	// Latencies need requests, and requests_per_target needs instances. Every reading of a balancer has requests.
	sporadic := w.Metric.Source == autoscaling.MetricSourceBalancer && slices.Contains(sporadicMetrics, w.Metric.Name)
	if sporadic {
		w.Metric.Name = autoscaling.MetricRequests
	}
	switch level := in.Samples.Level(g.UID, w); {
	case !level.Present && w.Metric.Source == autoscaling.MetricSourceProvider &&
		in.UsageAnswers != nil && in.UsageAnswers(assess.ProviderOf(r, g)):
		return "" // nothing has failed
	case !level.Present:
		return note.NoSamples(w.Metric.Source, w.Metric.Series(), level.MaxAge)
	case level.Doubt == metrics.Silent && level.DoubtTime >= now.Add(-alarm.Window()):
		return whyDoubted(level.Doubt, &metric)
	case alarm.State == autoscaling.AlarmInsufficientData && !sporadic && breachesNow(r, reader, alarm, now, in):
		return note.BreachUnconfirmed() // the source is back, and the alarm waits for more datapoints
	}
	return ""
}

// breachesNow reports whether the alarm's newest datapoint breaches its threshold.
func breachesNow(r fsm.Reader, g *autoscaling.Group, alarm *autoscaling.AlarmTask, now autoscaling.Time, in AlarmInputs) bool {
	newest := *alarm
	newest.EvaluationPeriods, newest.DatapointsToAlarm = 1, 1
	return evaluateWindow(r, g, &newest, now, in).State == autoscaling.AlarmAlarm
}

func evaluateWindow(
	r fsm.Reader, g *autoscaling.Group, a *autoscaling.AlarmTask, now autoscaling.Time, in AlarmInputs,
) scaling.AlarmEvaluation {
	return scaling.EvaluateAlarm(a, readWindow(r, g, a, now, in).points)
}

var sporadicMetrics = []string{
	autoscaling.MetricLatencyP50, autoscaling.MetricLatencyP99, autoscaling.MetricRequestsPerTarget,
	autoscaling.MetricQueued, autoscaling.MetricQueueTimeP99, autoscaling.MetricCompleted,
}

// isMeasured reports whether the leader reads samples for the group's alarms from the source, unless something fails.
func isMeasured(r fsm.Reader, g *autoscaling.Group, source string, now autoscaling.Time) bool {
	switch source {
	case autoscaling.MetricSourcePush:
		return false
	case autoscaling.MetricSourceBalancer:
		return len(g.Balancers) > 0
	case autoscaling.MetricSourceProvider:
		for i := range r.Instances(g.UID) {
			if i.State == autoscaling.InService && i.WarmUntil <= now {
				return true
			}
		}
		return false
	}
	return true
}

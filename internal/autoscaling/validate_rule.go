package autoscaling

import (
	"math"
	"slices"
	"time"
)

// Bounds of the settings of continuous rules.
const (
	MaxHeadroom       = 400
	maxRulePeriod     = time.Minute
	maxScaleInWindow  = time.Hour
	maxWindowDuration = 31 * 24 * time.Hour
)

// ValidateRule checks the settings of a rule.
func ValidateRule(r *Rule) error {
	if r.IgnoresQueue && r.TargetTracking == nil {
		return FieldErrorf("from_queue", "must not be set: only target_tracking and latency rules have it")
	}
	switch {
	case r.Simple != nil:
		return first(ValidateSimpleRule("simple.", r.Simple), checkTriggered(r))
	case r.Step != nil:
		return first(ValidateStepRule("step.", r.Step), checkTriggered(r))
	case r.Latency() != nil:
		return first(Within("latency", checkLatency(r.TargetTracking)), checkContinuous(r))
	case r.TargetTracking != nil:
		return first(Within("target_tracking", checkTracking(r.TargetTracking)), checkContinuous(r))
	case r.Load != nil:
		return first(Within("load", checkLoad(r.Load)), checkContinuous(r))
	case r.Window != nil:
		return first(Within("window", checkWindow(r.Window)), checkContinuous(r))
	}
	return FieldErrorf("simple", "is required: a rule must have the settings of one kind")
}

// checkTriggered refuses the fields of continuous rules, which a triggered rule would ignore.
func checkTriggered(r *Rule) error {
	const problem = "must not be set: only target_tracking, load and window rules have it"
	switch {
	case r.Spare != 0:
		return FieldErrorf("spare", problem)
	case r.MaxScaleIn != nil:
		return FieldErrorf("max_scale_in", problem)
	case r.WhenBlind != nil:
		return FieldErrorf("when_blind", problem)
	case r.Observes:
		return FieldErrorf("mode", "must not be OBSERVE: only target_tracking, load and window rules can observe")
	}
	return nil
}

func checkContinuous(r *Rule) error {
	return first(checkRange("spare", r.Spare, 0, MaxSize), checkScaleInLimit(r.MaxScaleIn), checkBlindPolicy(r.WhenBlind))
}

func checkScaleInLimit(l *ScaleInLimit) error {
	switch {
	case l == nil:
		return nil
	case l.Count == 0 && l.Percent == 0:
		return FieldErrorf("max_scale_in", "must have a count or a percent above 0")
	case l.Count != 0 && l.Percent != 0:
		return FieldErrorf("max_scale_in", "must have count or percent, not both")
	}
	return first(
		checkRange("max_scale_in.count", l.Count, 0, MaxSize),
		checkRange("max_scale_in.percent", l.Percent, 0, 100),
		checkRange("max_scale_in.window", l.Window, time.Second, maxScaleInWindow),
	)
}

func checkBlindPolicy(b *BlindPolicy) error {
	switch {
	case b == nil:
		return nil
	case b.Policy == BlindFallback && b.Capacity == 0:
		return FieldErrorf("when_blind.capacity", "is required with the policy FALLBACK")
	case b.Policy != BlindFallback && b.Capacity != 0:
		return FieldErrorf("when_blind.capacity", "must not be set with the policy %s, only with FALLBACK", b.Policy)
	}
	return first(
		checkOneOf("when_blind.policy", b.Policy, BlindHold, BlindFallback, BlindMax),
		checkRange("when_blind.capacity", b.Capacity, 0, MaxSize),
		checkRange("when_blind.after", b.After, 0, maxDuration),
	)
}

func checkTracking(t *TrackingRule) error {
	if err := first(
		checkRuleMetric(t.Metric), checkPerInstance(t.Metric), checkPositive("target", t.Target), checkPace(t.Period, t.ScaleInWindow),
	); err != nil {
		return err
	}
	if !(t.Headroom >= 0 && t.Headroom <= MaxHeadroom) { // NaN, too
		return FieldErrorf("headroom", "must be between 0 and %d, not %v", MaxHeadroom, t.Headroom)
	}
	if _, err := ParseZone(t.TimeZone); err != nil {
		return FieldErrorf("time_zone", "%v", err)
	}
	if t.Ceiling == 0 {
		return nil
	}
	if err := checkPositive("ceiling", t.Ceiling); err != nil {
		return err
	}
	if t.Target > t.Ceiling {
		return FieldErrorf("target", "%v is above the ceiling %v, at which the metric saturates", t.Target, t.Ceiling)
	}
	return nil
}

func checkLoad(l *LoadRule) error {
	return first(
		checkRuleMetric(l.Metric), checkTotal(l.Metric), checkPositive("per_instance", l.PerInstance),
		checkPace(l.PeriodInForce(), l.ScaleInWindow), checkRange("idle_after", l.IdleAfter, 0, maxDuration), checkCounters(l),
	)
}

func checkWindow(w *WindowRule) error {
	if _, err := parseWindowStarts(w.Cron, w.TimeZone); err != nil {
		return err
	}
	return first(checkRange("duration", w.Duration, time.Second, maxWindowDuration), checkRange("capacity", w.Capacity, 1, MaxSize))
}

// parseWindowStarts parses the fields cron and time_zone of a window. Its error names the one that is wrong.
func parseWindowStarts(expression, zone string) (Cron, error) {
	location, err := ParseZone(zone)
	if err != nil {
		return Cron{}, FieldErrorf("time_zone", "%v", err)
	}
	if expression == "" {
		return Cron{}, FieldErrorf("cron", "is required")
	}
	starts, err := parseCronIn(expression, location)
	if err != nil {
		return Cron{}, FieldErrorf("cron", "%v", err)
	}
	return starts, nil
}

func checkPositive(field string, v float64) error {
	if !(v > 0) || math.IsInf(v, 1) {
		return FieldErrorf(field, "must be a finite number above 0, not %v", v)
	}
	return nil
}

func checkPace(period, scaleInWindow time.Duration) error {
	if period%time.Second != 0 {
		return FieldErrorf("period", "%s must be a whole number of seconds", period)
	}
	return first(checkRange("period", period, time.Second, maxRulePeriod), checkRange("scale_in_window", scaleInWindow, 0, maxScaleInWindow))
}

func checkRuleStatistic(s Statistic) error {
	if s != StatisticAverage && s != "" {
		return FieldErrorf("metric.statistic", "must be AVERAGE or unset, not %s: a target_tracking rule reads the mean, "+
			"and a load rule the newest sample", s)
	}
	return nil
}

func checkRuleMetric(m Metric) error {
	if err := checkRuleStatistic(m.Statistic); err != nil {
		return err
	}
	if m.HasFormula() {
		return checkRuleFormula(m)
	}
	if m.Source == MetricSourceBalancer && slices.Contains(balancerTimes, m.Name) {
		return FieldErrorf("metric.name", "%q is not proportional to load, so no capacity follows from it: use %q, or an alarm",
			m.Name, MetricRequestsPerTarget)
	}
	return first(checkMetric(m), validateMetricScope(m), CheckMeasured("metric.name", m.Source, m.Name))
}

// balancerTotals are measured for a whole group.
var balancerTotals = []string{MetricRequests, MetricOpenRequests, MetricErrors, MetricRejected, MetricQueued, MetricCompleted}

// balancerTimes are percentiles of a duration.
var balancerTimes = []string{MetricLatencyP50, MetricLatencyP99, MetricQueueTimeP99}

// checkPerInstance refuses a total. It does not fall when instances are added, so a rule would run away.
func checkPerInstance(m Metric) error {
	switch {
	case m.Source != MetricSourceBalancer || !slices.Contains(balancerTotals, m.Name):
		return nil
	case m.Name == MetricRequests:
		return FieldErrorf("metric.name", "%q is a total, not a metric of each instance: use %q, or a load rule", m.Name, MetricRequestsPerTarget)
	}
	return FieldErrorf("metric.name", "%q is a total, not a metric of each instance: use a load rule", m.Name)
}

// checkTotal refuses a metric of each instance. It falls when instances are added, so a load rule would oscillate.
func checkTotal(m Metric) error {
	switch {
	case m.Source == MetricSourceProvider:
		return FieldErrorf("metric.name", "%q is a metric of each instance, not a total: use a target_tracking rule", m.Name)
	case m.Source == MetricSourceBalancer && m.Name == MetricRequestsPerTarget:
		return FieldErrorf("metric.name", "%q is a metric of each instance, not a total: use %q, or a target_tracking rule",
			m.Name, MetricRequests)
	}
	return nil
}

package autoscaling

import (
	"math"
	"slices"
	"strings"
	"time"
)

// ValidateAlarm checks the settings of an alarm task.
func ValidateAlarm(a *AlarmTask) error {
	if err := first(
		checkMetric(a.Metric),
		checkRange("period", a.Period, time.Second, maxDuration),
		checkOneOf("comparison", a.Comparison, GreaterThan, GreaterThanOrEqual, LessThan, LessThanOrEqual),
		checkRange("evaluation_periods", a.EvaluationPeriods, 1, 100),
		checkRange("datapoints_to_alarm", a.DatapointsToAlarm, 1, a.EvaluationPeriods),
		checkCount("rules", len(a.Rules), 20),
		checkUnique("rules", a.Rules, func(r string) string { return r }),
	); err != nil {
		return err
	}
	if math.IsNaN(a.Threshold) || math.IsInf(a.Threshold, 0) {
		return FieldErrorf("threshold", "must be a finite number")
	}
	return validateMetricScope(a.Metric)
}

func checkMetric(m Metric) error {
	if m.HasFormula() {
		return ValidateFormula(m)
	}
	return first(
		checkLength("metric.source", m.Source, 1, 63),
		checkLength("metric.namespace", m.Namespace, 0, 255),
		checkLength("metric.name", m.Name, 0, 255),
		checkLength("metric.query", m.Query, 0, 4096),
		checkTexts("metric.dimensions", m.Dimensions, 30, 0, 255),
		checkOneOf("metric.statistic", m.Statistic, StatisticAverage, StatisticMinimum, StatisticMaximum, StatisticSum,
			StatisticP50, StatisticP90, StatisticP99),
	)
}

// ValidateCondition reports what an alarm could never see: periods that are not made of
// whole seconds, or whole minutes where only minutes are kept, windows beyond the samples
// that are kept, and metrics that no provider measures. The API accepts such alarms with a
// warning.
func ValidateCondition(a *AlarmTask) error {
	switch window := a.Window(); {
	case a.Period%time.Second != 0:
		return FieldErrorf("period", "%s must be a whole number of seconds", a.Period)
	case window > MinutesKept:
		return FieldErrorf("evaluation_periods", "%d periods of %s are %s, and samples are kept for %s",
			a.EvaluationPeriods, a.Period, window, MinutesKept)
	case window > SecondsKept && a.Period%time.Minute != 0:
		return FieldErrorf("period", "%s must be a whole number of minutes, because the alarm looks back %s, more than %s",
			a.Period, window, SecondsKept)
	}
	return CheckMeasured("metric.name", a.Metric.Source, a.Metric.Name)
}

// CheckMeasured refuses the name of a metric that a source of the service does not have. The
// error names the field.
func CheckMeasured(field, source, name string) error {
	measured := measuredMetrics[source]
	if measured == nil || slices.Contains(measured, name) {
		return nil
	}
	return FieldErrorf(field, "%q is not measured by the source %q, which has %s", name, source, strings.Join(measured, ", "))
}

// validateMetricScope refuses what push and provider would ignore: their samples belong to
// the group and have a name.
func validateMetricScope(m Metric) error {
	if !HasNames(m.Source) {
		return nil
	}
	switch {
	case m.Namespace != "":
		return FieldErrorf("metric.namespace", "must be empty: the source %q has no namespaces", m.Source)
	case len(m.Dimensions) > 0:
		return FieldErrorf("metric.dimensions", "must be empty: the source %q has no dimensions", m.Source)
	case m.Name == "":
		return FieldErrorf("metric.name", "is required")
	case m.Query != "":
		return FieldErrorf("metric.query", "must be empty: the source %q takes no queries", m.Source)
	}
	return nil
}

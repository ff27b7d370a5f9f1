package autoscaling

import (
	"regexp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling/formula"
)

var inputID = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]{0,62}$`)

// HasFormula reports whether the metric is meant to be a formula, valid or not.
func (m *Metric) HasFormula() bool { return m != nil && (m.Formula != "" || len(m.Inputs) > 0) }

// ValidateFormula checks a metric that HasFormula, but not that its sources and groups exist.
func ValidateFormula(m Metric) error {
	switch {
	case m.Formula == "":
		return FieldErrorf("metric.formula", "is required with inputs")
	case m.Source != "" || m.Name != "" || m.Query != "" || m.Namespace != "" || len(m.Dimensions) > 0:
		return FieldErrorf("metric.formula", "takes the place of the metric's source, name and query: set these to \"\", and use inputs")
	case m.Statistic != StatisticAverage && m.Statistic != "":
		return FieldErrorf("metric.statistic", "must be unset beside a formula: each input has its own")
	case len(m.Inputs) == 0 || len(m.Inputs) > formula.MaxInputs:
		return FieldErrorf("metric.inputs", "must have 1 to %d entries, not %d", formula.MaxInputs, len(m.Inputs))
	}
	for _, in := range m.Inputs {
		if !inputID.MatchString(in.ID) {
			return FieldErrorf("metric.inputs", "the name %.80q must have 1 to 63 letters, digits or underscores, and begin with a letter", in.ID)
		}
		if err := checkInput(in); err != nil {
			return in.Locate(err)
		}
	}
	if _, err := m.Compile(nil); err != nil {
		return FieldErrorf("metric.formula", "%v", err)
	}
	return nil
}

func checkInput(in MetricInput) error {
	switch {
	case in.Group != "" && !ValidID(in.Group):
		return FieldErrorf("metric.group", "must be the id of a group of the same namespace: an id has %s", IDSyntax)
	case in.Group != "" && in.IsPolled():
		return FieldErrorf("metric.group", "must be empty: the metric source %q belongs to no group", in.Source)
	case in.IsSize() && (in.Query != "" || !slices.Contains(SizeMetrics, in.Name)):
		return FieldErrorf("metric.name", "must be one of %s for the source %q, which takes no queries",
			strings.Join(SizeMetrics, ", "), in.Source)
	}
	m := in.Metric()
	return first(checkMetric(m), validateMetricScope(m), CheckMeasured("metric.name", m.Source, m.Name))
}

// checkRuleFormula checks the formula of a rule. Unlike for a plain metric, nothing checks whether the value is a total of the
// group or a value for each instance: only the formula's author knows that.
func checkRuleFormula(m Metric) error {
	for _, in := range m.Inputs {
		if err := checkRuleStatistic(in.Statistic); err != nil {
			return in.Locate(err)
		}
	}
	return ValidateFormula(m)
}

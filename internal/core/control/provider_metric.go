package control

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// ProviderMetrics says which metrics of the source "provider" a compute provider has.
type ProviderMetrics struct {
	Measured []string
	// Tolerated are not measured, but the manual promises that a rule or an alarm on them gets only a warning.
	Tolerated []string
}

// LacksMetric reports whether the compute provider is known not to measure a metric of the source "provider".
func (o Operations) LacksMetric(provider, metric string) bool {
	has, isKnown := o.ProviderMetrics[provider]
	return isKnown && !slices.Contains(has.Measured, metric)
}

// checkProviderMetric refuses a metric that the group's provider does not measure. It is for a new or changed metric: a
// rule or an alarm that is stored can still be applied again, changed and disabled.
func (o Operations) checkProviderMetric(r fsm.Reader, g *autoscaling.Group, m autoscaling.Metric) error {
	for input := range m.Reads() {
		owner := assess.InputGroup(r, g, input)
		if owner == nil {
			continue
		}
		if err := o.checkProviderInput(r, owner, input); err != nil {
			return input.Locate(err)
		}
	}
	return nil
}

func (o Operations) checkProviderInput(r fsm.Reader, g *autoscaling.Group, m autoscaling.MetricInput) error {
	v, _ := assess.NamedVersion(r, g)
	isBuiltIn := m.Source == autoscaling.MetricSourceProvider && autoscaling.CheckMeasured("", m.Source, m.Name) == nil
	if v == nil || !isBuiltIn {
		return nil
	}
	provider := v.Template.Provider
	has := o.ProviderMetrics[provider]
	if !o.LacksMetric(provider, m.Name) || slices.Contains(has.Tolerated, m.Name) {
		return nil
	}
	others := "the balancer's metrics, pushed ones or a metric source"
	return autoscaling.FieldErrorf("metric.name", "provider %q of group %s does not measure %s: use %s",
		provider, g.ID, m.Name, strings.Join(slices.Concat(has.Measured, []string{others}), ", "))
}

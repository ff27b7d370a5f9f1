package aws

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type policyTrackingConfiguration struct {
	PredefinedMetricSpecification *policyPredefinedMetric
	CustomizedMetricSpecification *policyCustomizedMetric
	TargetValue                   float64 `as:"required"`
	DisableScaleIn                bool
}

type policyPredefinedMetric struct {
	PredefinedMetricType string `as:"required"`
	ResourceLabel        string `as:"kept"`
}

type policyCustomizedMetric struct {
	metricSelector
	Unit    string `as:"kept"`
	Period  *int32
	Metrics mathQueries `as:"omitempty"`
}

// custom returns the zero value if there is no such specification. p may be nil.
func (p *policyTrackingConfiguration) custom() policyCustomizedMetric {
	if p == nil || p.CustomizedMetricSpecification == nil {
		return policyCustomizedMetric{}
	}
	return *p.CustomizedMetricSpecification
}

// period returns nil if none was sent.
func (m policyCustomizedMetric) period() *int32 {
	return cmp.Or(m.Period, cmp.Or(m.Metrics.periods()...))
}

func (m policyCustomizedMetric) math(member, group string) (*pb.Metric, error) {
	if m.isSent() {
		return nil, dialects.Refuse(member, "cannot be sent with Namespace, MetricName, Dimensions or Statistic")
	}
	return m.Metrics.native(member, group)
}

// metric returns the native metric, and by what the target is divided for it.
func (p *policyTrackingConfiguration) metric(group string) (_ *pb.Metric, divisor float64, _ error) {
	const member = "TargetTrackingConfiguration."
	predefined, custom := p.PredefinedMetricSpecification, p.CustomizedMetricSpecification
	if (predefined == nil) == (custom == nil) {
		return nil, 0, dialects.Refuse(member+"PredefinedMetricSpecification", "or CustomizedMetricSpecification is required, but not both")
	}
	if len(p.custom().Metrics) > 0 {
		m, err := custom.math(member+"CustomizedMetricSpecification.Metrics", group)
		return m, 1, err
	}
	if custom != nil {
		return custom.native(member+"CustomizedMetricSpecification.", custom.Statistic, group, metricMinute)
	}
	m, err := metricsPredefined.Parse(member+"PredefinedMetricSpecification.PredefinedMetricType", predefined.PredefinedMetricType)
	return &pb.Metric{Source: m.source, Name: m.native}, m.divisor(metricMinute), err
}

func (p *policyTrackingConfiguration) write(t *pb.TargetTrackingRule, group string) error {
	m, divisor, err := p.metric(group)
	if err != nil {
		return err
	}
	t.Metric, t.Target, t.Predictive, t.DisableScaleIn = m, new(p.TargetValue/divisor), new(false), p.DisableScaleIn
	t.Period = cmp.Or(dialects.Duration(p.custom().period()), t.Period)
	return nil
}

func policyTrackingOf(t *pb.TargetTrackingRule, sent *policyTrackingConfiguration, group string) *policyTrackingConfiguration {
	p := cmp.Or(sent, &policyTrackingConfiguration{})
	p.custom().Metrics.setPeriod(int32(t.GetPeriod().GetSeconds()))
	if m, _, err := p.metric(group); err != nil || !dialects.MetricsEqual(m, t.GetMetric()) {
		p = &policyTrackingConfiguration{}
		if word := metricsPredefined.Word(metricKnown(t.GetMetric())); word != "" {
			p.PredefinedMetricSpecification = &policyPredefinedMetric{PredefinedMetricType: word}
		} else {
			p.CustomizedMetricSpecification = &policyCustomizedMetric{metricSelector: metricSelectorOf(t.GetMetric(), group)}
		}
	}
	p.TargetValue = metricValue(p.TargetValue, t.GetTarget(), metricKnown(t.GetMetric()).divisor(metricMinute))
	p.DisableScaleIn = t.GetDisableScaleIn()
	if custom := p.CustomizedMetricSpecification; custom != nil && custom.Period != nil {
		custom.Period = dialects.Seconds(t.GetPeriod())
	}
	return p
}

type policyPredictiveConfiguration struct {
	MetricSpecifications []policyPredictiveMetric `as:"required"`
	Mode                 string
	SchedulingBufferTime *int32 `as:"kept"` // the rule plans one measured launch time ahead

	// No forecast takes a group beyond its MaxSize.
	MaxCapacityBreachBehavior string `as:"kept" only:"HonorMaxCapacity" keep:"MaxCapacityBreachBehavior"`
	MaxCapacityBuffer         *int32 `as:"kept" keep:"MaxCapacityBreachBehavior"`
}

type policyPredictiveMetric struct {
	TargetValue                          float64 `as:"required"`
	PredefinedMetricPairSpecification    *policyPredefinedMetric
	PredefinedScalingMetricSpecification *policyPredefinedMetric
	PredefinedLoadMetricSpecification    *policyPredefinedMetric
}

var policyModes = dialects.Enum[pb.Rule_Mode]{"ForecastOnly": pb.Rule_OBSERVE, "ForecastAndScale": pb.Rule_ACTIVE}

func (m policyPredictiveMetric) isCPU() bool {
	types := dialects.Map([]*policyPredefinedMetric{
		m.PredefinedMetricPairSpecification, m.PredefinedScalingMetricSpecification, m.PredefinedLoadMetricSpecification,
	}, func(p *policyPredefinedMetric) string {
		return cmp.Or(p, &policyPredefinedMetric{}).PredefinedMetricType
	})
	return slices.Equal(types, []string{"ASGCPUUtilization", "", ""}) ||
		slices.Equal(types, []string{"", "ASGAverageCPUUtilization", "ASGTotalCPUUtilization"})
}

func (p *policyPredictiveConfiguration) write(r *pb.Rule) (err error) {
	const member = "PredictiveScalingConfiguration."
	if len(p.MetricSpecifications) != 1 || !p.MetricSpecifications[0].isCPU() {
		return dialects.Refuse(member+"MetricSpecifications",
			"must have one item: the pair ASGCPUUtilization, or ASGAverageCPUUtilization with the load ASGTotalCPUUtilization")
	}
	t := r.GetTargetTracking()
	t.Metric, t.Target = &pb.Metric{Source: metricCPU.source, Name: metricCPU.native}, &p.MetricSpecifications[0].TargetValue
	t.Predictive, t.Headroom, t.DisableScaleIn = new(true), new(0.0), true // in AWS a forecast only adds instances
	r.Mode, err = policyModes.Parse(member+"Mode", cmp.Or(p.Mode, "ForecastOnly"))
	return err
}

func policyPredictiveOf(r *pb.Rule, p *policyPredictiveConfiguration) *policyPredictiveConfiguration {
	if p == nil || len(p.MetricSpecifications) != 1 {
		pair := &policyPredefinedMetric{PredefinedMetricType: "ASGCPUUtilization"}
		p = &policyPredictiveConfiguration{MetricSpecifications: []policyPredictiveMetric{{PredefinedMetricPairSpecification: pair}}}
	}
	p.MetricSpecifications[0].TargetValue = r.GetTargetTracking().GetTarget()
	p.Mode = policyModes.Word(cmp.Or(r.GetMode(), pb.Rule_ACTIVE))
	p.MaxCapacityBreachBehavior = cmp.Or(p.MaxCapacityBreachBehavior, "HonorMaxCapacity")
	return p
}

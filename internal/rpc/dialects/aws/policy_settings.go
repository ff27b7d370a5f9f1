package aws

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type policyKind int

const (
	policySimple policyKind = iota + 1
	policyStep
	policyTracking
	policyPredictive
)

var (
	policyKinds = dialects.Enum[policyKind]{
		"SimpleScaling": policySimple, "StepScaling": policyStep, "TargetTrackingScaling": policyTracking, "PredictiveScaling": policyPredictive,
	}
	policyAdjustments = dialects.Enum[pb.Rule_AdjustmentType]{
		"ChangeInCapacity": pb.Rule_CHANGE_IN_CAPACITY, "PercentChangeInCapacity": pb.Rule_PERCENT_CHANGE_IN_CAPACITY,
		"ExactCapacity": pb.Rule_EXACT_CAPACITY,
	}
)

// policyKindOf returns 0 for the rules that AWS has no type for.
func policyKindOf(r *pb.Rule) policyKind {
	switch t := r.GetTargetTracking(); {
	case r.GetSimple() != nil:
		return policySimple
	case r.GetStep() != nil:
		return policyStep
	case t.GetPredictive() && metricCPU.is(t.GetMetric()):
		return policyPredictive
	case t != nil:
		return policyTracking
	}
	return 0
}

type policySettings struct {
	PolicyType, AdjustmentType     string
	Enabled                        *bool
	MinAdjustmentMagnitude         int32 `in:"MinAdjustmentStep" as:"omitempty"`
	ScalingAdjustment, Cooldown    *int32
	StepAdjustments                []policyStepAdjustment
	MetricAggregationType          string                         `as:"kept"`
	EstimatedInstanceWarmup        *int32                         `as:"spelling"`
	TargetTrackingConfiguration    *policyTrackingConfiguration   `as:"spelling"`
	PredictiveScalingConfiguration *policyPredictiveConfiguration `as:"spelling"`
}

type policyStepAdjustment struct {
	MetricIntervalLowerBound, MetricIntervalUpperBound *float64
	ScalingAdjustment                                  int32 `as:"required"`
}

// check refuses the members that a kind of policy lacks or needs. Terraform sends 0 for numbers of other kinds.
func (s policySettings) check(kind policyKind) error {
	isSet := func(n *int32) bool { return n != nil && *n != 0 }
	for _, m := range []struct {
		name           string
		sent, required bool
		kinds          []policyKind
	}{
		{"AdjustmentType", s.AdjustmentType != "", true, []policyKind{policySimple, policyStep}},
		{"MinAdjustmentMagnitude", s.MinAdjustmentMagnitude != 0, false, []policyKind{policySimple, policyStep}},
		{"ScalingAdjustment", isSet(s.ScalingAdjustment) || s.ScalingAdjustment != nil && kind == policySimple, true, []policyKind{policySimple}},
		{"Cooldown", isSet(s.Cooldown), false, []policyKind{policySimple}},
		{"StepAdjustments", len(s.StepAdjustments) > 0, true, []policyKind{policyStep}},
		{"EstimatedInstanceWarmup", isSet(s.EstimatedInstanceWarmup), false, []policyKind{policyStep, policyTracking}},
		{"TargetTrackingConfiguration", s.TargetTrackingConfiguration != nil, true, []policyKind{policyTracking}},
		{"PredictiveScalingConfiguration", s.PredictiveScalingConfiguration != nil, true, []policyKind{policyPredictive}},
	} {
		switch has := slices.Contains(m.kinds, kind); {
		case m.sent && !has:
			return dialects.Refuse(m.name, "is not supported with the PolicyType %s", policyKinds.Word(kind))
		case !m.sent && has && m.required:
			return dialects.Refuse(m.name, "is required with the PolicyType %s", policyKinds.Word(kind))
		}
	}
	return nil
}

// write replaces the settings of a rule. Those that only asctl can set stay while the kind of rule has them.
func (s policySettings) write(c *call, r *pb.Rule, group string) error {
	kind, kindErr := policyKinds.Parse("PolicyType", cmp.Or(s.PolicyType, "SimpleScaling"))
	adjustment, err := policyAdjustments.Parse("AdjustmentType", s.AdjustmentType)
	if err := cmp.Or(kindErr, err, s.check(kind)); err != nil {
		return err
	}
	if r.GetLatency() != nil { // DescribePolicies does not list it, so the caller takes the name for unused
		return dialects.Refuse("PolicyName", "is the name of a latency rule: choose another, or delete that rule")
	}
	var was policySettings
	c.Recall(r, &was)
	if t := r.GetTargetTracking(); t != nil && was.TargetTrackingConfiguration.custom().period() != nil {
		t.Period = nil
	}
	c.Forget(r)
	c.Remember(r, s)
	metricKeepPools(c, r, s.TargetTrackingConfiguration.custom().Metrics.selectors())
	r.Enabled = cmp.Or(s.Enabled, new(true))
	if kind != policyKindOf(r) {
		r.Mode = pb.Rule_ACTIVE
	}
	switch kind {
	case policySimple:
		r.Kind = &pb.Rule_Simple{Simple: &pb.SimpleRule{
			AdjustmentType: adjustment, Adjustment: s.ScalingAdjustment, MinAdjustmentMagnitude: s.MinAdjustmentMagnitude,
			Cooldown: dialects.Duration(s.Cooldown), Rounding: r.GetSimple().GetRounding(),
		}}
	case policyStep:
		r.Kind = &pb.Rule_Step{Step: &pb.StepRule{
			AdjustmentType: adjustment, MinAdjustmentMagnitude: s.MinAdjustmentMagnitude, Warmup: dialects.Duration(s.EstimatedInstanceWarmup),
			Steps: dialects.Map(s.StepAdjustments, func(s policyStepAdjustment) *pb.StepRule_Step {
				return &pb.StepRule_Step{
					LowerBound: s.MetricIntervalLowerBound, UpperBound: s.MetricIntervalUpperBound, Adjustment: &s.ScalingAdjustment,
				}
			}),
		}}
	default:
		t := cmp.Or(r.GetTargetTracking(), &pb.TargetTrackingRule{})
		r.Kind = &pb.Rule_TargetTracking{TargetTracking: t}
		if kind == policyPredictive {
			return s.PredictiveScalingConfiguration.write(r)
		}
		if n := s.EstimatedInstanceWarmup; n != nil { // the group's warmup holds
			c.Keep(r, "EstimatedInstanceWarmup", strconv.Itoa(int(*n)))
		}
		return s.TargetTrackingConfiguration.write(t, group)
	}
	r.Spare, r.MaxScaleIn, r.WhenBlind = 0, nil, nil
	return nil
}

func policySettingsOf(c *call, r *pb.Rule, group string) policySettings {
	var sent policySettings
	c.Recall(r, &sent)
	kind := policyKindOf(r)
	s := policySettings{PolicyType: policyKinds.Word(kind), Enabled: new(r.GetEnabled()), MetricAggregationType: sent.MetricAggregationType}
	word := func(t pb.Rule_AdjustmentType) string { return cmp.Or(policyAdjustments.Word(t), t.String()) }
	switch simple, step := r.GetSimple(), r.GetStep(); kind {
	case policySimple:
		s.AdjustmentType, s.MinAdjustmentMagnitude = word(simple.GetAdjustmentType()), simple.GetMinAdjustmentMagnitude()
		s.ScalingAdjustment, s.Cooldown = new(simple.GetAdjustment()), dialects.Seconds(simple.GetCooldown())
	case policyStep:
		s.AdjustmentType, s.MinAdjustmentMagnitude = word(step.GetAdjustmentType()), step.GetMinAdjustmentMagnitude()
		s.EstimatedInstanceWarmup = dialects.Seconds(step.GetWarmup())
		s.StepAdjustments = dialects.Map(step.GetSteps(), func(s *pb.StepRule_Step) policyStepAdjustment {
			return policyStepAdjustment{s.LowerBound, s.UpperBound, s.GetAdjustment()}
		})
	case policyTracking:
		s.EstimatedInstanceWarmup = sent.EstimatedInstanceWarmup
		s.TargetTrackingConfiguration = policyTrackingOf(r.GetTargetTracking(), sent.TargetTrackingConfiguration, group)
	case policyPredictive:
		s.PredictiveScalingConfiguration = policyPredictiveOf(r, sent.PredictiveScalingConfiguration)
	}
	return s
}

package ess

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func ruleOperations() table {
	return table{
		"CreateScalingRule":    dialects.Op(createRule),
		"ModifyScalingRule":    dialects.Op(modifyRule),
		"DeleteScalingRule":    dialects.Op(deleteRule),
		"DescribeScalingRules": dialects.Op(describeRules),
		"ExecuteScalingRule":   dialects.Op(executeRule),
		"ScaleWithAdjustment":  dialects.Op(scaleWithAdjustment),
	}
}

const (
	simpleRule     = "SimpleScalingRule"
	stepRule       = "StepScalingRule"
	trackingRule   = "TargetTrackingScalingRule"
	predictiveRule = "PredictiveScalingRule"
)

var (
	adjustmentTypes = dialects.Enum[pb.Rule_AdjustmentType]{
		"QuantityChangeInCapacity": pb.Rule_CHANGE_IN_CAPACITY, "PercentChangeInCapacity": pb.Rule_PERCENT_CHANGE_IN_CAPACITY,
		"TotalCapacity": pb.Rule_EXACT_CAPACITY,
	}
	predictiveModes = dialects.Enum[pb.Rule_Mode]{"PredictAndScale": pb.Rule_ACTIVE, "PredictOnly": pb.Rule_OBSERVE}
	// membersOfType has the members that each type of rule takes besides its name.
	membersOfType = dialects.Enum[string]{
		simpleRule: "AdjustmentType AdjustmentValue MinAdjustmentMagnitude Cooldown",
		stepRule:   "AdjustmentType StepAdjustments MinAdjustmentMagnitude EstimatedInstanceWarmup",
		trackingRule: "MetricType MetricName AlarmDimensions TargetValue EstimatedInstanceWarmup DisableScaleIn " +
			"ScaleInEvaluationCount ScaleOutEvaluationCount",
		predictiveRule: "MetricType MetricName TargetValue EstimatedInstanceWarmup PredictiveScalingMode PredictiveValueBehavior " +
			"PredictiveTaskBufferTime",
	}
)

type ruleMembers struct {
	ScalingRuleName, AdjustmentType, MetricType, MetricName, PredictiveScalingMode, PredictiveValueBehavior string
	AdjustmentValue, MinAdjustmentMagnitude, Cooldown, EstimatedInstanceWarmup, ScaleInEvaluationCount      *int32
	TargetValue                                                                                             *float64
	DisableScaleIn                                                                                          *bool

	StepAdjustments                                   []step      `in:"StepAdjustment" item:"StepAdjustment"`
	AlarmDimensions                                   []dimension `in:"AlarmDimension" item:"AlarmDimension"`
	ScaleOutEvaluationCount, PredictiveTaskBufferTime *int32      `as:"kept"`
}

type step struct {
	MetricIntervalLowerBound, MetricIntervalUpperBound *float64
	ScalingAdjustment                                  *int32 `as:"required"`
}

// typeOf returns the cloud's type of a rule, or "" if it has none.
func typeOf(r *pb.Rule) string {
	switch t := r.GetTargetTracking(); {
	case r.GetSimple() != nil:
		return simpleRule
	case r.GetStep() != nil:
		return stepRule
	case t == nil:
		return ""
	case t.Predictive == nil || *t.Predictive:
		return predictiveRule
	}
	return trackingRule
}

func (in ruleMembers) apply(c *call, group string, r *pb.Rule) error {
	sent, taken := dialects.Style{}.Members(in), strings.Fields("ScalingRuleName "+membersOfType[typeOf(r)])
	for _, member := range slices.Sorted(maps.Keys(sent)) {
		if !slices.Contains(taken, member) && !slices.Contains([]string{"0", "false", "[]"}, fmt.Sprint(sent[member])) {
			return dialects.Refuse(member, "is not supported for a %s", cmp.Or(typeOf(r), "rule of this kind"))
		}
	}
	c.Remember(r, in)
	switch k := r.Kind.(type) {
	case *pb.Rule_Simple:
		s := k.Simple
		s.Adjustment, s.Cooldown = cmp.Or(in.AdjustmentValue, s.Adjustment), cmp.Or(dialects.Duration(in.Cooldown), s.Cooldown)
		dialects.Set(&s.MinAdjustmentMagnitude, in.MinAdjustmentMagnitude)
		return setWord(&s.AdjustmentType, adjustmentTypes, "AdjustmentType", in.AdjustmentType)
	case *pb.Rule_Step:
		s := k.Step
		s.Warmup = cmp.Or(dialects.Duration(in.EstimatedInstanceWarmup), s.Warmup)
		dialects.Set(&s.MinAdjustmentMagnitude, in.MinAdjustmentMagnitude)
		if in.StepAdjustments != nil {
			s.Steps = dialects.Map(in.StepAdjustments, func(s step) *pb.StepRule_Step {
				return &pb.StepRule_Step{
					LowerBound: s.MetricIntervalLowerBound, UpperBound: s.MetricIntervalUpperBound, Adjustment: s.ScalingAdjustment,
				}
			})
		}
		return setWord(&s.AdjustmentType, adjustmentTypes, "AdjustmentType", in.AdjustmentType)
	case *pb.Rule_TargetTracking:
		return in.applyTarget(c, group, r, k.TargetTracking)
	}
	return nil
}

func (in ruleMembers) applyTarget(c *call, group string, r *pb.Rule, t *pb.TargetTrackingRule) error {
	dialects.Set(&t.DisableScaleIn, in.DisableScaleIn)
	if n := in.ScaleInEvaluationCount; n != nil && *n != 0 { // the cloud evaluates once a minute
		t.ScaleInWindow = &durationpb.Duration{Seconds: int64(*n) * 60}
	}
	if seconds := in.EstimatedInstanceWarmup; seconds != nil { // the group's default_warmup counts
		c.Keep(r, "EstimatedInstanceWarmup", strconv.Itoa(int(*seconds)))
	}
	_, err := metric{in.MetricType, in.MetricName, in.AlarmDimensions}.set(c, r, group, t.Metric, &t.Target, in.TargetValue)
	return cmp.Or(err, only("PredictiveValueBehavior", in.PredictiveValueBehavior, "MaxOverridePredictiveValue"),
		setWord(&r.Mode, predictiveModes, "PredictiveScalingMode", in.PredictiveScalingMode))
}

type ruleIDs struct{ ScalingRuleId, ScalingRuleAri string }

func createRule(ctx context.Context, c *call, in struct {
	groupRef
	ruleMembers
	ScalingRuleType string
},
) (out ruleIDs, err error) {
	r := &pb.Rule{}
	switch in.ScalingRuleType {
	case simpleRule, "":
		r.Kind = &pb.Rule_Simple{Simple: &pb.SimpleRule{Rounding: pb.SimpleRule_NEAREST}}
	case stepRule:
		r.Kind = &pb.Rule_Step{Step: &pb.StepRule{Warmup: &durationpb.Duration{Seconds: 300}}}
	case trackingRule:
		r.Kind = &pb.Rule_TargetTracking{TargetTracking: &pb.TargetTrackingRule{
			Metric: &pb.Metric{}, Predictive: new(false), ScaleInWindow: &durationpb.Duration{Seconds: 15 * 60},
		}}
	case predictiveRule:
		r.Kind = &pb.Rule_TargetTracking{TargetTracking: &pb.TargetTrackingRule{Metric: &pb.Metric{}, Predictive: new(true), Headroom: new(0.0)}}
	default:
		_, err = membersOfType.Parse("ScalingRuleType", in.ScalingRuleType)
	}
	if err = cmp.Or(err, in.apply(c, in.ScalingGroupId, r)); err != nil {
		return out, err
	}
	id, err := createAs(ctx, c, rules, groups.name(c, in.ScalingGroupId), in.ScalingRuleName, r)
	return ruleIDs{id, ari(c, rules.name(c, id))}, err
}

type ruleRef struct {
	ScalingRuleId string `as:"required"`
}

func modifyRule(ctx context.Context, c *call, in struct {
	ruleRef
	ruleMembers
},
) (none, error) {
	return modify(ctx, c, rules, in.ScalingRuleId, in.ScalingRuleName, func(r *pb.Rule) error { return in.apply(c, groupID(r.Name), r) })
}

func deleteRule(ctx context.Context, c *call, in ruleRef) (none, error) {
	return none{}, dialects.DeleteRule(ctx, c, rules.name(c, in.ScalingRuleId))
}

type rule struct {
	ruleIDs
	ruleMembers
	ScalingGroupId, ScalingRuleType string
}

type ruleList struct {
	paged
	ScalingRules []rule `item:"ScalingRule"`
}

// hasType selects the rules for which typeOf has a word. It names the other kinds, which are rare and so cheap to read.
const hasType = "NOT load:* AND NOT window:* AND NOT latency:*"

func describeRules(ctx context.Context, c *call, in struct {
	paging
	ScalingGroupId, ScalingRuleType string
	ScalingRuleIds                  []string `in:"ScalingRuleId"`
	ScalingRuleNames                []string `in:"ScalingRuleName"`
	ScalingRuleAris                 []string `in:"ScalingRuleAri"`
},
) (ruleList, error) {
	wanted := ruleNames(c, in.ScalingRuleAris)
	q := dialects.Query[*pb.Rule]{Parent: within(c, in.ScalingGroupId), Filter: hasType}
	if in.ScalingRuleType != "" || len(in.ScalingRuleIds)+len(in.ScalingRuleNames)+len(wanted) > 0 {
		q.Keep = func(r *pb.Rule) bool {
			return typeOf(r) != "" && dialects.Passes(typeOf(r), in.ScalingRuleType) && dialects.Passes(c.NameOf(r), in.ScalingRuleNames...) &&
				dialects.Passes(r.Name, wanted...)
		}
	}
	rows, page, err := describe(ctx, c, rules, in.paging, in.ScalingRuleIds, q)
	return ruleList{page, dialects.Map(rows, func(r *pb.Rule) rule { return ruleOf(c, r) })}, err
}

// ruleNames returns the full names for a filter by ARIs. One that is malformed matches nothing.
func ruleNames(c *call, aris []string) []string {
	return dialects.Map(aris, func(ari string) string {
		name, _ := ruleOfARI(c, "", ari)
		return cmp.Or(name, ari)
	})
}

func ruleOf(c *call, r *pb.Rule) rule {
	out := rule{ruleIDs: ruleIDs{idOf(r.Name), ari(c, r.Name)}, ScalingGroupId: groupID(r.Name), ScalingRuleType: typeOf(r)}
	c.Recall(r, &out)
	out.ScalingRuleName = c.NameOf(r)
	var magnitude int32
	switch k := r.Kind.(type) {
	case *pb.Rule_Simple:
		out.AdjustmentType, magnitude = adjustmentTypes.Word(k.Simple.AdjustmentType), k.Simple.MinAdjustmentMagnitude
		out.AdjustmentValue, out.Cooldown = k.Simple.Adjustment, dialects.Seconds(k.Simple.Cooldown)
	case *pb.Rule_Step:
		out.AdjustmentType, magnitude = adjustmentTypes.Word(k.Step.AdjustmentType), k.Step.MinAdjustmentMagnitude
		out.EstimatedInstanceWarmup = dialects.Seconds(k.Step.Warmup)
		out.StepAdjustments = dialects.Map(k.Step.Steps, func(s *pb.StepRule_Step) step { return step{s.LowerBound, s.UpperBound, s.Adjustment} })
	case *pb.Rule_TargetTracking:
		t := k.TargetTracking
		m, scale := metricOf(c, r, t.Metric)
		out.MetricType, out.MetricName, out.AlarmDimensions, out.TargetValue = m.MetricType, m.MetricName, m.Dimensions, unscaled(t.Target, scale)
		if out.ScalingRuleType == predictiveRule {
			out.PredictiveScalingMode = predictiveModes.Word(cmp.Or(r.Mode, pb.Rule_ACTIVE))
			out.PredictiveValueBehavior = "MaxOverridePredictiveValue"
		} else {
			out.DisableScaleIn, out.ScaleInEvaluationCount = &t.DisableScaleIn, new(int32(t.ScaleInWindow.GetSeconds()/60))
		}
	}
	if magnitude != 0 {
		out.MinAdjustmentMagnitude = &magnitude
	}
	return out
}

func executeRule(ctx context.Context, c *call, in struct {
	ScalingRuleAri               string `as:"required"`
	ClientToken                  string
	MetricValue, BreachThreshold *float64
},
) (activityRef, error) {
	name, err := ruleOfARI(c, "ScalingRuleAri", in.ScalingRuleAri)
	if err != nil {
		return activityRef{}, err
	}
	a, err := c.Rules.ExecuteRule(ctx, &pb.ExecuteRuleRequest{Name: name, MetricValue: in.MetricValue, BreachThreshold: in.BreachThreshold})
	return started(a, withCode(err, autoscaling.NotFound, codeNoARI))
}

func scaleWithAdjustment(ctx context.Context, c *call, in struct {
	groupRef
	ClientToken            string
	AdjustmentType         string `as:"required"`
	AdjustmentValue        *int32 `as:"required"`
	MinAdjustmentMagnitude int32
},
) (activityRef, error) {
	how, err := adjustmentTypes.Parse("AdjustmentType", in.AdjustmentType)
	if err != nil {
		return activityRef{}, err
	}
	return started(c.Groups.AdjustGroup(ctx, &pb.AdjustGroupRequest{
		Name: groups.name(c, in.ScalingGroupId), AdjustmentType: how, Adjustment: in.AdjustmentValue,
		MinAdjustmentMagnitude: in.MinAdjustmentMagnitude,
	}))
}

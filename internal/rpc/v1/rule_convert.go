package v1

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func readRule(m *pb.Rule, _ control.GroupName, rule *autoscaling.Rule) error {
	return convert.Rule(m, rule)
}

// ruleSpec shows the fields of a rule that callers write.
func ruleSpec(rule *autoscaling.Rule) *pb.Rule {
	m := &pb.Rule{
		Labels: rule.Labels, ExternalNames: rule.ExternalNames, DialectFields: rule.DialectFields,
		Enabled: new(!rule.Disabled), Spare: rule.Spare,
	}
	switch {
	case rule.Simple != nil:
		m.Kind = &pb.Rule_Simple{Simple: simpleRuleMessage(rule.Simple)}
	case rule.Step != nil:
		m.Kind = &pb.Rule_Step{Step: stepRuleMessage(rule.Step)}
	case rule.Latency() != nil:
		t := rule.TargetTracking
		m.Kind = &pb.Rule_Latency{Latency: &pb.LatencyRule{
			Objective: duration(t.Latency.Objective), Percentile: new(t.Latency.Percentile),
			Headroom: new(t.Headroom), TimeZone: t.TimeZone,
		}}
	case rule.TargetTracking != nil:
		m.Kind = &pb.Rule_TargetTracking{TargetTracking: trackingRuleMessage(rule.TargetTracking)}
	case rule.Load != nil:
		m.Kind = &pb.Rule_Load{Load: loadRuleMessage(rule.Load)}
	case rule.Window != nil:
		w := rule.Window
		m.Kind = &pb.Rule_Window{Window: &pb.WindowRule{
			Cron: w.Cron, TimeZone: w.TimeZone, Duration: duration(w.Duration), Capacity: new(w.Capacity),
		}}
	}
	switch {
	case rule.Observes:
		m.Mode = pb.Rule_OBSERVE
	case rule.IsContinuous():
		m.Mode = pb.Rule_ACTIVE
	}
	if rule.IgnoresQueue {
		m.FromQueue = new(false)
	}
	if l := rule.MaxScaleIn; l != nil {
		m.MaxScaleIn = &pb.Rule_MaxScaleIn{Count: l.Count, Percent: l.Percent, Window: duration(l.Window)}
	}
	if b := rule.WhenBlind; b != nil {
		m.WhenBlind = &pb.Rule_WhenBlind{
			Policy:   enum[pb.Rule_WhenBlind_Policy](pb.Rule_WhenBlind_Policy_value, string(b.Policy)),
			Capacity: b.Capacity, After: duration(b.After),
		}
	}
	return m
}

func simpleRuleMessage(s *autoscaling.SimpleRule) *pb.SimpleRule {
	m := &pb.SimpleRule{
		AdjustmentType:         enum[pb.Rule_AdjustmentType](pb.Rule_AdjustmentType_value, string(s.AdjustmentType)),
		Adjustment:             new(s.Adjustment),
		MinAdjustmentMagnitude: s.MinAdjustmentMagnitude,
		Rounding:               enum[pb.SimpleRule_Rounding](pb.SimpleRule_Rounding_value, string(s.Rounding)),
	}
	if s.Cooldown != nil {
		m.Cooldown = duration(*s.Cooldown)
	}
	return m
}

func stepRuleMessage(s *autoscaling.StepRule) *pb.StepRule {
	m := &pb.StepRule{
		AdjustmentType:         enum[pb.Rule_AdjustmentType](pb.Rule_AdjustmentType_value, string(s.AdjustmentType)),
		MinAdjustmentMagnitude: s.MinAdjustmentMagnitude,
		Steps: convertAll(s.Steps, func(step autoscaling.RuleStep) *pb.StepRule_Step {
			return &pb.StepRule_Step{
				LowerBound: convert.Copied(step.LowerBound), UpperBound: convert.Copied(step.UpperBound), Adjustment: &step.Adjustment,
			}
		}),
	}
	if s.Warmup != nil {
		m.Warmup = duration(*s.Warmup)
	}
	return m
}

// loadRuleMessage leaves automatic values unset, so that no client writes them back or takes them for a change.
func loadRuleMessage(l *autoscaling.LoadRule) *pb.LoadRule {
	m := &pb.LoadRule{
		Metric: metricMessage(&l.Metric), PerInstance: new(l.PerInstance), IdleAfter: duration(l.IdleAfter),
		Failed: l.Failed, Ended: l.Ended,
	}
	if !l.AutoPeriod {
		m.Period = duration(l.Period)
	}
	if !l.AutoWindow {
		m.ScaleInWindow = duration(l.ScaleInWindow)
	}
	return m
}

func trackingRuleMessage(t *autoscaling.TrackingRule) *pb.TargetTrackingRule {
	m := &pb.TargetTrackingRule{
		Metric: metricMessage(&t.Metric), Target: new(t.Target), Predictive: new(t.Predictive), Headroom: new(t.Headroom),
		Period: duration(t.Period), ScaleInWindow: duration(t.ScaleInWindow), DisableScaleIn: t.DisableScaleIn,
		TimeZone: t.TimeZone,
	}
	if t.Ceiling != 0 {
		m.Ceiling = new(t.Ceiling)
	}
	return m
}

// metricMessage shows the metric of a rule or an alarm.
func metricMessage(m *autoscaling.Metric) *pb.Metric {
	var inputs map[string]*pb.Metric_Input
	if m.HasFormula() {
		inputs = map[string]*pb.Metric_Input{}
	}
	for _, in := range m.Inputs {
		inputs[in.ID] = &pb.Metric_Input{
			Group: in.Group, Source: in.Source, Name: in.Name, Query: in.Query,
			Statistic: enum[pb.Metric_Statistic](pb.Metric_Statistic_value, string(in.Statistic)),
		}
	}
	return &pb.Metric{
		Formula: m.Formula, Inputs: inputs,
		Source: m.Source, Namespace: m.Namespace, Name: m.Name, Dimensions: m.Dimensions, Query: m.Query,
		Statistic: enum[pb.Metric_Statistic](pb.Metric_Statistic_value, string(m.Statistic)),
	}
}

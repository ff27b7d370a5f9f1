package convert

import (
	"cmp"
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Defaults of the fields that all continuous rules have.
const (
	DefaultScaleInLimitWindow = time.Minute
	DefaultBlindAfter         = 5 * time.Minute
)

// Rule writes the fields that callers write into a rule, whose former kind is dropped. A field that is not set gets its
// default. autoscaling.ValidateRule checks the result.
func Rule(m *pb.Rule, rule *autoscaling.Rule) error {
	*rule = autoscaling.Rule{
		Meta: rule.Meta, Group: rule.Group, Resets: rule.Resets, Disabled: !ValueOr(m.Enabled, true),
		Spare: m.GetSpare(), Observes: m.GetMode() == pb.Rule_OBSERVE, IgnoresQueue: !ValueOr(m.FromQueue, true),
	}
	rule.Labels, rule.ExternalNames, rule.DialectFields = m.GetLabels(), m.GetExternalNames(), m.GetDialectFields()
	if l := m.GetMaxScaleIn(); l != nil {
		rule.MaxScaleIn = &autoscaling.ScaleInLimit{
			Count: l.GetCount(), Percent: l.GetPercent(), Window: DurationOr(l.GetWindow(), DefaultScaleInLimitWindow),
		}
	}
	if b := m.GetWhenBlind(); b != nil {
		rule.WhenBlind = &autoscaling.BlindPolicy{
			Policy:   cmp.Or(EnumName[pb.Rule_WhenBlind_Policy, autoscaling.BlindAction](b.GetPolicy()), autoscaling.BlindHold),
			Capacity: b.GetCapacity(), After: DurationOr(b.GetAfter(), DefaultBlindAfter),
		}
	}
	var err error
	switch {
	case m.GetSimple() != nil:
		rule.Simple, err = simpleRule(m.GetSimple())
	case m.GetStep() != nil:
		rule.Step, err = stepRule(m.GetStep())
	case m.GetTargetTracking() != nil:
		rule.TargetTracking, err = trackingRule(m.GetTargetTracking())
	case m.GetLatency() != nil:
		rule.TargetTracking = latencyRule(m.GetLatency())
	case m.GetLoad() != nil:
		rule.Load, err = loadRule(m.GetLoad())
	case m.GetWindow() != nil:
		rule.Window, err = windowRule(m.GetWindow())
	default:
		err = autoscaling.FieldErrorf("simple", `is required, such as {"adjustmentType": "CHANGE_IN_CAPACITY", "adjustment": 2}, `+
			"unless the rule has step, target_tracking, latency, load or window")
	}
	return err
}

func simpleRule(m *pb.SimpleRule) (*autoscaling.SimpleRule, error) {
	if m.Adjustment == nil {
		return nil, autoscaling.FieldErrorf("simple.adjustment", "is required")
	}
	return &autoscaling.SimpleRule{
		AdjustmentType:         EnumName[pb.Rule_AdjustmentType, autoscaling.AdjustmentType](m.GetAdjustmentType()),
		Adjustment:             m.GetAdjustment(),
		MinAdjustmentMagnitude: m.GetMinAdjustmentMagnitude(),
		Cooldown:               OptionalDuration(m.GetCooldown()),
		Rounding:               cmp.Or(EnumName[pb.SimpleRule_Rounding, autoscaling.Rounding](m.GetRounding()), autoscaling.RoundDefault),
	}, nil
}

func stepRule(m *pb.StepRule) (*autoscaling.StepRule, error) {
	r := &autoscaling.StepRule{
		AdjustmentType:         EnumName[pb.Rule_AdjustmentType, autoscaling.AdjustmentType](m.GetAdjustmentType()),
		MinAdjustmentMagnitude: m.GetMinAdjustmentMagnitude(),
		Warmup:                 OptionalDuration(m.GetWarmup()),
	}
	for n, s := range m.GetSteps() {
		if s == nil || s.Adjustment == nil {
			return nil, autoscaling.FieldErrorf(fmt.Sprintf("step.steps[%d].adjustment", n), "is required")
		}
		r.Steps = append(r.Steps, autoscaling.RuleStep{
			LowerBound: Copied(s.LowerBound), UpperBound: Copied(s.UpperBound), Adjustment: s.GetAdjustment(),
		})
	}
	return r, nil
}

func latencyRule(m *pb.LatencyRule) *autoscaling.TrackingRule {
	t := autoscaling.NewLatencyRule(m.GetObjective().AsDuration())
	t.Latency.Percentile = ValueOr(m.Percentile, t.Latency.Percentile)
	t.Headroom, t.TimeZone = ValueOr(m.Headroom, t.Headroom), m.GetTimeZone()
	return t
}

func trackingRule(m *pb.TargetTrackingRule) (*autoscaling.TrackingRule, error) {
	switch {
	case m.Target == nil:
		return nil, autoscaling.FieldErrorf("target_tracking.target", "is required")
	case m.Ceiling != nil && m.GetCeiling() == 0: // in the record, 0 is unset
		return nil, autoscaling.FieldErrorf("target_tracking.ceiling", "must be a finite number above 0, not 0")
	}
	return &autoscaling.TrackingRule{
		Metric:         Metric(m.GetMetric()),
		Target:         m.GetTarget(),
		Predictive:     ValueOr(m.Predictive, true),
		Headroom:       ValueOr(m.Headroom, autoscaling.DefaultHeadroom),
		Ceiling:        m.GetCeiling(),
		Period:         DurationOr(m.GetPeriod(), autoscaling.DefaultRulePeriod),
		ScaleInWindow:  DurationOr(m.GetScaleInWindow(), autoscaling.DefaultScaleInWindow),
		DisableScaleIn: m.GetDisableScaleIn(),
		TimeZone:       m.GetTimeZone(),
	}, nil
}

func loadRule(m *pb.LoadRule) (*autoscaling.LoadRule, error) {
	if m.PerInstance == nil {
		return nil, autoscaling.FieldErrorf("load.per_instance", "is required")
	}
	return &autoscaling.LoadRule{
		Metric:        Metric(m.GetMetric()),
		PerInstance:   m.GetPerInstance(),
		Period:        m.GetPeriod().AsDuration(),
		AutoPeriod:    m.Period == nil,
		ScaleInWindow: m.GetScaleInWindow().AsDuration(),
		AutoWindow:    m.ScaleInWindow == nil,
		IdleAfter:     DurationOr(m.GetIdleAfter(), autoscaling.DefaultIdleAfter),
		Failed:        m.GetFailed(),
		Ended:         m.GetEnded(),
	}, nil
}

func windowRule(m *pb.WindowRule) (*autoscaling.WindowRule, error) {
	switch {
	case m.GetDuration() == nil:
		return nil, autoscaling.FieldErrorf("window.duration", "is required")
	case m.Capacity == nil:
		return nil, autoscaling.FieldErrorf("window.capacity", "is required")
	}
	return &autoscaling.WindowRule{
		Cron:     Cron(m.GetCron()),
		TimeZone: cmp.Or(m.GetTimeZone(), autoscaling.DefaultScheduledTask().TimeZone),
		Duration: m.GetDuration().AsDuration(),
		Capacity: m.GetCapacity(),
	}, nil
}

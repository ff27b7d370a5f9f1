package scaling

import (
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// proposeStep applies the adjustment of the step that the value is in. The adjustment starts from the capacity that has
// warmed up, since the metric does not show the rest yet: a second breach adds only what the first one has not.
func proposeStep(r *autoscaling.StepRule, in Input) wish {
	w := wish{to: int64(in.Desired)}
	if in.Value == nil || in.Threshold == nil {
		return w
	}
	n := stepOf(r, in.Comparison, *in.Value, *in.Threshold)
	if n < 0 {
		return w
	}
	adjustment, base := r.Simple(r.Steps[n]), max(in.Desired-in.Warming, 0)
	by := change(&adjustment, base)
	w.step, w.scaleIn = n+1, by < 0 || adjustment.Adjustment < 0
	if by < 0 {
		w.to, w.waits = w.to+by, in.Warming > 0
	} else {
		w.to = max(w.to, int64(base)+by)
	}
	return w
}

// stepOf returns the index of the step that holds for the value, or -1. With the comparison <=, the threshold is part
// of the breach below it, so it belongs to the step on that side if there is one.
func stepOf(r *autoscaling.StepRule, c autoscaling.Comparison, value, threshold float64) int {
	if c == autoscaling.LessThanOrEqual && value == threshold {
		if n := slices.IndexFunc(r.Steps, isJustBelowThreshold); n >= 0 {
			return n
		}
	}
	return slices.IndexFunc(r.Steps, func(s autoscaling.RuleStep) bool { return isInStep(s, value, threshold) })
}

func isJustBelowThreshold(s autoscaling.RuleStep) bool {
	lower, upper := s.Bounds()
	return lower < 0 && upper >= 0
}

// StepsOfBreach returns the steps that a value can be in if it breaches a threshold by the comparison.
func StepsOfBreach(c autoscaling.Comparison, r *autoscaling.StepRule) []autoscaling.RuleStep {
	var steps []autoscaling.RuleStep
	for n, s := range r.Steps {
		lower, upper := s.Bounds()
		below := breaches(c, -1, 0) && lower < 0
		above := breaches(c, 1, 0) && upper > 0
		atThreshold := breaches(c, 0, 0) && stepOf(r, c, 0, 0) == n
		if below || above || atThreshold {
			steps = append(steps, s)
		}
	}
	return steps
}

// isInStep reports whether the step holds for the value. A bound belongs to the step that is farther from the
// threshold, and the threshold itself to the step above it. A value that is not finite is in no step.
func isInStep(s autoscaling.RuleStep, value, threshold float64) bool {
	lower, upper := s.Bounds()
	d := value - threshold
	if math.IsNaN(d) || math.IsInf(d, 0) {
		return false
	}
	// People write decimals: 0.3 is at the bound 0.2 of the threshold 0.1, although 0.3 - 0.1 < 0.2 in binary.
	rounding := 0x1p-50 * max(math.Abs(value), math.Abs(threshold))
	for _, bound := range [...]float64{lower, upper} {
		if bound != 0 && math.Abs(d-bound) <= rounding {
			d = bound
		}
	}
	if d >= 0 {
		return lower <= d && d < upper
	}
	return lower < d && d <= upper
}

func stepCanScaleIn(r *autoscaling.StepRule) bool {
	return slices.ContainsFunc(r.Steps, func(s autoscaling.RuleStep) bool {
		adjustment := r.Simple(s)
		return simpleCanScaleIn(&adjustment)
	})
}

// AlarmCanScaleOut reports whether a breach of the alarm could make the rule ask for more than desired. Of a step rule,
// only the steps on the breaching side of the threshold count. The group's bounds do not.
func AlarmCanScaleOut(a *autoscaling.AlarmTask, r *autoscaling.Rule, desired int32) bool {
	return alarmCanMove(a, r, desired, 1)
}

// alarmCanMove is AlarmCanScaleOut for the direction 1, and its opposite for -1.
func alarmCanMove(a *autoscaling.AlarmTask, r *autoscaling.Rule, desired int32, direction int64) bool {
	if r.Step == nil {
		return r.Simple != nil && sign(change(r.Simple, desired)) == direction
	}
	return slices.ContainsFunc(StepsOfBreach(a.Comparison, r.Step), func(s autoscaling.RuleStep) bool {
		adjustment := r.Step.Simple(s)
		return sign(change(&adjustment, desired)) == direction
	})
}

// Warmup returns how long the instances that the rule launches warm up once they are in service. ofGroup is the group's
// default_warmup, else its cooldown.
func Warmup(r *autoscaling.Rule, ofGroup time.Duration) time.Duration {
	if r != nil && r.Step != nil && r.Step.Warmup != nil {
		return *r.Step.Warmup
	}
	return ofGroup
}

package scaling

import (
	"math"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// stepsAt returns a rule whose steps meet at the bounds and are open at both ends.
func stepsAt(kind autoscaling.AdjustmentType, bounds []float64, adjustments ...int32) *autoscaling.Rule {
	r := &autoscaling.StepRule{AdjustmentType: kind}
	for n, adjustment := range adjustments {
		s := autoscaling.RuleStep{Adjustment: adjustment}
		if n > 0 {
			s.LowerBound = &bounds[n-1]
		}
		if n < len(bounds) {
			s.UpperBound = &bounds[n]
		}
		r.Steps = append(r.Steps, s)
	}
	return &autoscaling.Rule{Step: r}
}

func TestABoundBelongsToTheStepFartherFromTheThreshold(t *testing.T) {
	rule := stepsAt(autoscaling.ChangeInCapacity, []float64{-20, -10, 0, 10, 20}, -3, -2, -1, 1, 2, 3)
	for _, c := range []struct {
		value float64
		step  int
		to    int32
	}{
		{-1e300, 1, 7}, {29.999, 1, 7}, {30, 1, 7}, {30.001, 2, 8}, {40, 2, 8}, {40.001, 3, 9}, {math.Nextafter(50, 0), 3, 9},
		{50, 4, 11}, {59.999, 4, 11}, {60, 5, 12}, {69.999, 5, 12}, {70, 6, 13}, {1e300, 6, 13},
		{math.NaN(), 0, 10}, {math.Inf(1), 0, 10}, {math.Inf(-1), 0, 10},
	} {
		p := Propose(rule, Input{Desired: 10, Max: 20, Cooldown: time.Minute, Value: &c.value, Threshold: new(50.0)})
		if p.Step != c.step || p.To != c.to || p.Cooldown != 0 {
			t.Errorf("at %v: step %d, desired %d, cooldown %s; want step %d, desired %d", c.value, p.Step, p.To, p.Cooldown, c.step, c.to)
		}
	}
}

func TestDecimalsAreAtTheirBounds(t *testing.T) {
	rule := stepsAt(autoscaling.ChangeInCapacity, []float64{-0.2, 0.2}, -1, 0, 1)
	for _, c := range []struct {
		value, threshold float64
		step             int
	}{{0.3, 0.1, 3}, {0.1, 0.3, 1}, {0.299999999, 0.1, 2}, {1000.3, 1000.1, 3}} {
		if p := Propose(rule, Input{Desired: 1, Max: 2, Value: &c.value, Threshold: &c.threshold}); p.Step != c.step {
			t.Errorf("%v with the threshold %v is in step %d, want %d", c.value, c.threshold, p.Step, c.step)
		}
	}
}

func TestAValueInNoStepChangesNothing(t *testing.T) {
	below := stepsAt(autoscaling.ChangeInCapacity, []float64{0}, -1)
	for name, in := range map[string]Input{
		"at the threshold": {Value: new(5.0), Threshold: new(5.0)},
		"above it":         {Value: new(6.0), Threshold: new(5.0)},
		"no value":         {Threshold: new(5.0)},
		"no threshold":     {Value: new(-5.0)},
	} {
		in.Desired, in.Max = 3, 5
		if p := Propose(below, in); p.Step != 0 || p.To != 3 || p.Reason != autoscaling.NoChange {
			t.Errorf("%s: %+v", name, p)
		}
	}
}

func TestStepsCountWarmingCapacity(t *testing.T) {
	const (
		by, percent, exact = autoscaling.ChangeInCapacity, autoscaling.PercentChangeInCapacity, autoscaling.ExactCapacity
		out, in            = autoscaling.ScaleOut, autoscaling.ScaleIn
	)
	for name, c := range map[string]struct {
		of                           autoscaling.AdjustmentType
		adjustment, desired, warming int32
		to                           int32
		kind                         autoscaling.ActivityKind
		reason                       autoscaling.Reason
	}{
		"first breach":               {by, 2, 10, 0, 12, out, ""},
		"the same breach again":      {by, 2, 12, 2, 12, out, autoscaling.NoChange},
		"a larger breach":            {by, 5, 12, 2, 15, out, ""},
		"a smaller breach":           {by, 1, 12, 2, 12, out, autoscaling.NoChange},
		"percent of what is warm":    {percent, 30, 14, 4, 14, out, autoscaling.NoChange},
		"a larger percentage":        {percent, 30, 11, 1, 13, out, ""},
		"everything warms":           {by, 4, 3, 3, 4, out, ""},
		"above max":                  {by, 50, 12, 2, 20, out, ""},
		"exact, above desired":       {exact, 15, 12, 2, 15, out, ""},
		"exact, among the warming":   {exact, 11, 12, 2, 12, out, autoscaling.NoChange},
		"exact, below what is warm":  {exact, 5, 12, 2, 12, in, autoscaling.Cooldown},
		"exact, below":               {exact, 5, 12, 0, 5, in, ""},
		"in":                         {by, -1, 10, 0, 9, in, ""},
		"in by percent":              {percent, -25, 10, 0, 8, in, ""},
		"in while one warms":         {by, -1, 10, 1, 10, in, autoscaling.Cooldown},
		"in by percent of none warm": {percent, -50, 4, 4, 4, in, autoscaling.NoChange},
		"in at min":                  {by, -1, 2, 1, 2, in, autoscaling.NoChange},
		"no adjustment":              {by, 0, 10, 1, 10, out, autoscaling.NoChange},
	} {
		rule := stepsAt(c.of, []float64{0}, 0, c.adjustment)
		p := Propose(rule, Input{Desired: c.desired, Min: 2, Max: 20, Warming: c.warming, Value: new(1.0), Threshold: new(0.0)})
		if p.To != c.to || p.Kind != c.kind || p.Reason != c.reason {
			t.Errorf("%s: %s to %d %s, want %s to %d %s", name, p.Kind, p.To, p.Reason, c.kind, c.to, c.reason)
		}
	}
}

func TestAStepHasTheMinimumMagnitude(t *testing.T) {
	rule := stepsAt(autoscaling.PercentChangeInCapacity, []float64{0}, -10, 10)
	rule.Step.MinAdjustmentMagnitude = 3
	for value, want := range map[float64]int32{1: 13, -1: 7} {
		if p := Propose(rule, Input{Desired: 10, Max: 20, Value: &value, Threshold: new(0.0)}); p.To != want {
			t.Errorf("at %v: desired %d, want %d", value, p.To, want)
		}
	}
}

func TestDirectionsOfAStepRule(t *testing.T) {
	both := stepsAt(autoscaling.ChangeInCapacity, []float64{0}, -1, 1)
	if !CanScaleIn(both) || CanScaleIn(stepsAt(autoscaling.ChangeInCapacity, []float64{0}, 0, 1)) {
		t.Error("a rule can scale in if one of its steps does")
	}
	for comparison, want := range map[autoscaling.Comparison]bool{
		autoscaling.GreaterThan: true, autoscaling.GreaterThanOrEqual: true, autoscaling.LessThan: false, autoscaling.LessThanOrEqual: false,
	} {
		if got := AlarmCanScaleOut(&autoscaling.AlarmTask{Comparison: comparison}, both, 5); got != want {
			t.Errorf("an alarm with %s can scale out: %t, want %t", comparison, got, want)
		}
	}
}

func TestTheComparisonDecidesTheSideOfTheThreshold(t *testing.T) {
	both := stepsAt(autoscaling.ChangeInCapacity, []float64{0}, -1, 1)
	below := &autoscaling.Rule{Step: &autoscaling.StepRule{AdjustmentType: autoscaling.ChangeInCapacity, Steps: both.Step.Steps[:1]}}
	above := &autoscaling.Rule{Step: &autoscaling.StepRule{AdjustmentType: autoscaling.ChangeInCapacity, Steps: both.Step.Steps[1:]}}
	for name, c := range map[string]struct {
		rule       *autoscaling.Rule
		comparison autoscaling.Comparison
		to         int32
		reachable  bool
	}{
		"an empty queue":        {below, autoscaling.LessThanOrEqual, 2, true},
		"both sides, from <=":   {both, autoscaling.LessThanOrEqual, 2, true},
		"both sides, from >=":   {both, autoscaling.GreaterThanOrEqual, 4, true},
		"only above, from <=":   {above, autoscaling.LessThanOrEqual, 4, true},
		"only below, from >=":   {below, autoscaling.GreaterThanOrEqual, 3, false},
		"only above, from <":    {above, autoscaling.LessThan, 4, false},
		"a caller's own values": {both, "", 4, false},
	} {
		in := Input{Desired: 3, Max: 5, Value: new(0.0), Threshold: new(0.0), Comparison: c.comparison}
		if p := Propose(c.rule, in); p.To != c.to {
			t.Errorf("%s: desired %d, want %d", name, p.To, c.to)
		}
		if got := len(StepsOfBreach(c.comparison, c.rule.Step)) > 0; got != c.reachable {
			t.Errorf("%s: a breach reaches a step: %t", name, got)
		}
	}
}

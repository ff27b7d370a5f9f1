package plan

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// observeFormula returns the present value of a scaling rule's metric that is a formula, such as "max(cpu, lag * 10)". The names
// in a formula are its inputs: metrics or sizes of this group or of another.
//
// The result is unknown if any input is, even one in a branch that the formula does not take. If an input is known but in doubt,
// as when a host has sent no samples, the result is marked LowerBound, so that the rule may scale out but not in. The mark is set
// for that effect, even where the formula subtracts the input and the true result could be lower.
func observeFormula(r fsm.Reader, g *autoscaling.Group, rule *autoscaling.Rule, now autoscaling.Time, in AlarmInputs) scaling.Observation {
	metric, _ := rule.Measures()
	o := scaling.Observation{Known: true, Time: now, Inputs: make([]float64, len(metric.Inputs))}
	for n, input := range metric.Inputs {
		seen := observeInput(r, g, rule, input, now, in)
		if !seen.Known {
			return scaling.Observation{Why: input.Describe(seen.Why)}
		}
		o.Inputs[n] = seen.Value
		o.Why = cmp.Or(o.Why, input.Describe(seen.Why))
		o.Time = autoscaling.Earliest(o.Time, seen.Time)
		if input.IsOf(g) {
			o.Serving = cmp.Or(o.Serving, seen.Serving)
			o.Warming = o.Warming || seen.Warming
			o.Resized = o.Resized || seen.Resized
		}
	}
	f, err := metric.Compile(in.Formulas)
	if err != nil {
		return scaling.Observation{Why: note.Text(err.Error())}
	}
	value, isFinite := f.Evaluate(o.Inputs)
	if !isFinite {
		return scaling.Observation{Why: note.FormulaNotFinite(metric.Arithmetic(o.Inputs, value))}
	}
	o.Value = value
	o.Serving = cmp.Or(o.Serving, float64(r.Counts(g.UID).Serving))
	o.LowerBound = o.Why != ""
	return o
}

// observeInput returns what a rule of the group knows of one input. Sizes come from the state, so they never lag.
func observeInput(
	r fsm.Reader, g *autoscaling.Group, rule *autoscaling.Rule, input autoscaling.MetricInput, now autoscaling.Time, in AlarmInputs,
) scaling.Observation {
	owner := assess.InputGroup(r, g, input)
	switch {
	case owner == nil:
		return scaling.Observation{Why: note.InputGroupMissing(input.Group)}
	case input.IsSize():
		size := r.Sizes(owner)[slices.Index(autoscaling.SizeMetrics, input.Name)]
		return scaling.Observation{Known: true, Value: float64(size)}
	}
	metric := input.Metric()
	return observeSeries(r, owner, rule, &metric, now, in)
}

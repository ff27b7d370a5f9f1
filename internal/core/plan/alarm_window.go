package plan

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
)

// alarmWindow has the datapoints that an alarm compares with its threshold: one for each evaluation period, oldest first. If the
// alarm's metric is a formula over other metrics, its inputs, a period has a value only if every input has one.
type alarmWindow struct {
	points []autoscaling.Datapoint
	inputs [][]autoscaling.Datapoint // those of each input of a formula
}

// readWindow returns the newest periods of an alarm of the group.
func readWindow(r fsm.Reader, g *autoscaling.Group, a *autoscaling.AlarmTask, now autoscaling.Time, in AlarmInputs) (w alarmWindow) {
	periods := max(a.EvaluationPeriods, 1)
	read := func(owner *autoscaling.Group, m autoscaling.Metric) []autoscaling.Datapoint {
		if owner == nil {
			return make([]autoscaling.Datapoint, periods)
		}
		return in.Samples.Datapoints(owner.UID, metrics.Window{Metric: m, Period: a.Period, Periods: periods, Until: now, Born: owner.CreateTime})
	}
	if !a.Metric.HasFormula() {
		return alarmWindow{points: read(g, a.Metric)}
	}
	for _, input := range a.Metric.Inputs {
		w.inputs = append(w.inputs, read(assess.InputGroup(r, g, input), input.Metric()))
	}
	w.points = make([]autoscaling.Datapoint, periods)
	f, err := a.Metric.Compile(in.Formulas)
	for n := range w.points {
		values, p := w.period(n)
		p.Present = p.Present && err == nil
		if p.Present {
			p.Value, p.Present = f.Evaluate(values)
		}
		w.points[n] = p
	}
	return w
}

// period returns the inputs' values in one period, and a point without a value that is as complete as the worst of them.
func (w alarmWindow) period(n int) (values []float64, p autoscaling.Datapoint) {
	p.Present = true
	mayChange := false
	for _, points := range w.inputs {
		input := points[n]
		values = append(values, input.Value)
		p.Present = p.Present && input.Present
		p.Partial = p.Partial || input.Partial
		mayChange = mayChange || input.Partial && !input.Representative
	}
	p.Representative = p.Partial && !mayChange
	return values, p
}

// withFormula puts the numbers of the formula's newest datapoint before a reason.
func (w alarmWindow) withFormula(m *autoscaling.Metric, reason note.Note) note.Note {
	for n, p := range slices.Backward(w.points) {
		if p.Present && m.HasFormula() {
			values, _ := w.period(n)
			return note.FormulaLeadsTo(m.Arithmetic(values, p.Value), reason)
		}
	}
	return reason
}

// whyBlind returns why the alarm has no data. The note stays the same as long as the cause does.
func (w alarmWindow) whyBlind(
	r fsm.Reader, g *autoscaling.Group, a *autoscaling.AlarmTask, now autoscaling.Time, in AlarmInputs,
) note.Note {
	if failure := in.queryFailure(g, &a.Metric); failure != "" {
		return failure
	}
	if !a.Metric.HasFormula() {
		return control.WhyBlind(r, g, a, now)
	}
	for n, input := range a.Metric.Inputs {
		owner := assess.InputGroup(r, g, input)
		if owner == nil {
			return input.Describe(note.InputGroupMissing(input.Group))
		}
		if !slices.ContainsFunc(w.inputs[n], func(p autoscaling.Datapoint) bool { return p.Present }) {
			alone := *a
			alone.Metric = input.Metric()
			return input.Describe(control.WhyBlind(r, owner, &alone, now))
		}
	}
	return note.FormulaHasNoPoint(a.Metric.Formula)
}

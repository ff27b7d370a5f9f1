package simulate

import (
	"math"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
)

// alarm is an enabled alarm task. Its periods end at the present, as those of the leader do.
type alarm struct {
	task   *autoscaling.AlarmTask
	rules  []*autoscaling.Rule // the enabled ones
	gauge  gauge
	points *points
	// matureTime is when the group is as old as the alarm's window. Until then the alarm does not scale in.
	matureTime autoscaling.Time

	evaluation scaling.AlarmEvaluation
	unread     bool             // a query or a measurement has failed
	nextTime   autoscaling.Time // of a request, while the breach lasts
}

func newAlarm(w *Workload, c Candidate, task *autoscaling.AlarmTask) *alarm {
	a := &alarm{
		task: task, gauge: gaugeOfAlarm(task, c.Rules, w.options), matureTime: w.Start.Add(task.Window()),
		points: newPoints(task.Metric.Statistic, int(task.Period/w.Step), int(task.EvaluationPeriods)),
	}
	for _, id := range task.Rules {
		if rule := c.rule(id); !rule.Disabled {
			a.rules = append(a.rules, rule)
		}
	}
	return a
}

// evaluate takes the sample of a step. A gap in the trace is a failed measurement, unless the samples are pushed.
func (a *alarm) evaluate(load, serving float64) {
	sample := a.gauge.read(load, serving)
	a.evaluation = scaling.EvaluateAlarm(a.task, a.points.add(sample))
	if a.evaluation.State == autoscaling.AlarmOK {
		a.nextTime = autoscaling.Never
	}
	a.unread = a.task.Metric.Source != autoscaling.MetricSourcePush &&
		(math.IsNaN(load) || !math.IsNaN(sample) && a.evaluation.State == autoscaling.AlarmInsufficientData)
}

func (a *alarm) isBreached() bool { return a.evaluation.State == autoscaling.AlarmAlarm }

// largestProposal returns the alarm's rule that proposes the largest capacity; nil if it has none.
func (g *group) largestProposal(f *Fleet, a *alarm) (largest *autoscaling.Rule, proposal scaling.Proposal) {
	for _, rule := range a.rules {
		if p := g.propose(f, rule, a); largest == nil || p.To > proposal.To {
			largest, proposal = rule, p
		}
	}
	return largest, proposal
}

// requestRules executes the rules of the alarms that have entered ALARM, or have been in it for another period.
func (g *group) requestRules(f *Fleet) {
	for _, scalesIn := range [...]bool{false, true} {
		for _, a := range g.alarms {
			if !a.isBreached() || f.Now < a.nextTime {
				continue
			}
			rule, p := g.largestProposal(f, a)
			if rule == nil || p.ScalesIn() != scalesIn || scalesIn && (f.Now < a.matureTime || g.isOutvoted(f)) {
				continue
			}
			a.nextTime = f.Now.Add(a.task.Period)
			g.execute(f, rule, p, true)
		}
	}
}

// isOutvoted reports whether an alarm in ALARM wants at least the present capacity.
func (g *group) isOutvoted(f *Fleet) bool {
	return slices.ContainsFunc(g.alarms, func(a *alarm) bool { return g.insists(f, a) })
}

func (g *group) insists(f *Fleet, a *alarm) bool {
	if !a.isBreached() {
		return false
	}
	rule, p := g.largestProposal(f, a)
	return rule != nil && !p.ScalesIn()
}

// alarmsObject reports whether an alarm that could grow the group, or insist on its size, cannot read its metric or,
// with heedsAlarm, is in ALARM.
func (g *group) alarmsObject(f *Fleet, heedsAlarm bool) bool {
	for _, a := range g.alarms {
		if !a.unread && (!heedsAlarm || !g.insists(f, a)) {
			continue
		}
		for _, rule := range a.rules {
			if scaling.AlarmCanScaleOut(a.task, rule, f.Desired) || f.Desired > 0 && scaling.AlarmCanScaleOut(a.task, rule, f.Desired-1) {
				return true
			}
		}
	}
	return false
}

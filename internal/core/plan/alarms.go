package plan

import (
	"iter"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
)

// EvaluateAlarms evaluates the enabled alarms of the groups. It returns the reports that would change
// something, in the order in which to write them: those that would scale a group in come last.
// They are held, and record no refusal, while the floor forbids that.
//
// again has the groups whose result can change with time alone. The others need no evaluation
// before samples arrive or the group changes.
func EvaluateAlarms(
	r fsm.Reader, groups []autoscaling.UID, now autoscaling.Time, in AlarmInputs, floor control.Floor,
) (due []control.AlarmReport, again []autoscaling.UID) {
	var scaleIn []control.AlarmReport
	for g, alarm := range EnabledAlarms(r, groups) {
		report, isDue := evaluateAlarm(r, g, alarm, now, in, floor)
		switch {
		case isDue && control.AlarmScalesIn(r, g, alarm, report, now):
			scaleIn = append(scaleIn, report)
		case isDue:
			due = append(due, report)
		}
		// Whether the other sources have data, and why not, can change without samples.
		idle := !isDue && report.Evaluation.Blind && alarm.Metric.Source == autoscaling.MetricSourcePush
		if !idle && (len(again) == 0 || again[len(again)-1] != g.UID) {
			again = append(again, g.UID)
		}
	}
	return append(due, scaleIn...), again
}

// EnabledAlarms returns the enabled alarms of those of the groups that are active or paused.
func EnabledAlarms(r fsm.Reader, groups []autoscaling.UID) iter.Seq2[*autoscaling.Group, *autoscaling.AlarmTask] {
	return func(yield func(*autoscaling.Group, *autoscaling.AlarmTask) bool) {
		for _, uid := range groups {
			g := r.Group(uid)
			if g == nil || (g.State != autoscaling.GroupActive && g.State != autoscaling.GroupPaused) {
				continue
			}
			for alarm := range r.AlarmTasks(uid) {
				if !alarm.Disabled && !yield(g, alarm) {
					return
				}
			}
		}
	}
}

// evaluateAlarm evaluates one alarm. due reports whether there is something to write.
func evaluateAlarm(
	r fsm.Reader, g *autoscaling.Group, alarm *autoscaling.AlarmTask, now autoscaling.Time, in AlarmInputs, floor control.Floor,
) (report control.AlarmReport, due bool) {
	w := readWindow(r, g, alarm, now, in)
	e := scaling.EvaluateAlarm(alarm, w.points)
	overhang := metrics.Window{Metric: alarm.Metric, Period: alarm.Period, Periods: max(alarm.EvaluationPeriods, 1)}.Overhang()
	if e.State == autoscaling.AlarmAlarm && repeatsInOverhang(alarm, now, overhang) {
		w = readWindow(r, g, alarm, now.Add(overhang), in)
		if e = scaling.EvaluateAlarm(alarm, w.points); e.State != autoscaling.AlarmAlarm {
			return control.AlarmReport{}, false
		}
	}
	if e.Blind {
		e.Reason = w.whyBlind(r, g, alarm, now, in)
	}
	young := now.Add(-alarm.Window()) < g.CreateTime
	hold := e.Partial || young || in.HoldScaleIn
	report = control.AlarmReport{Group: g.UID, ID: alarm.ID, Evaluation: e, HoldScaleIn: hold}
	if e.State == autoscaling.AlarmAlarm {
		report.OtherValues = otherValues(r, g, alarm.ID, now, in)
		report.HoldScaleIn = hold || in.queryFailure(g, &alarm.Metric) != "" // the samples are from before the failure
		if !report.HoldScaleIn && control.AlarmScalesIn(r, g, alarm, report, now) {
			capacity, objection := floor(r, g, now)
			report.HoldScaleIn = objection != "" || capacity >= g.Desired
		}
	}
	if due = control.AlarmReportDue(r, report, now); due && !e.Blind {
		report.Evaluation.Reason = w.withFormula(&alarm.Metric, scaling.ExplainAlarm(alarm, w.points))
	}
	return report, due
}

// repeatsInOverhang reports whether the alarm is to execute its rules again while its newest period may still have the
// samples that caused the last execution. The breach then has to hold without them.
func repeatsInOverhang(alarm *autoscaling.AlarmTask, now autoscaling.Time, overhang time.Duration) bool {
	due := alarm.RequestTime.Add(alarm.Period)
	return alarm.RequestTime != 0 && due <= now && now < due.Add(overhang)
}

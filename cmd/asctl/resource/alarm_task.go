package resource

import (
	"strconv"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// AlarmTasks watch a metric of their group and execute rules.
var AlarmTasks = &Kind{
	Noun:       "alarm-task",
	Manifest:   "AlarmTask",
	Collection: "alarmTasks",
	Parent:     Groups,
	Message:    &pb.AlarmTask{},
	Short:      "Tasks that watch a metric and execute rules",
	Example: Example{
		Name:   "web/cpu-high",
		Create: "--metric cpu_utilization --source provider --statistic AVERAGE --comparison GREATER_THAN --threshold 70 --rule add-two",
		Update: "--threshold 80",
	},
	Fields: []Field{
		{Flag: "metric", Path: "metric.name", Usage: "`name` of the metric, such as cpu_utilization"},
		{Flag: "source", Path: "metric.source",
			Usage: "metric `source`: provider, push (the default) or one that the servers configure"},
		{Flag: "metric-query", Path: "metric.query", Usage: "`query` for a source that takes one, such as PromQL"},
		FormulaField("metric.formula"),
		InputField("metric.inputs"),
		{Flag: "metric-namespace", Path: "metric.namespace", Usage: "`namespace` of the metric in its source"},
		{Flag: "dimension", Path: "metric.dimensions", Usage: "dimension of the metric in its source; may be repeated"},
		{Flag: "statistic", Path: "metric.statistic", Usage: "statistic that makes a point of a period's samples (default AVERAGE)"},
		{Flag: "period", Path: "period", Usage: "time that each point covers (default 60s)"},
		{Flag: "comparison", Path: "comparison", Usage: "how a point is compared with the threshold"},
		{Flag: "threshold", Path: "threshold", Usage: "threshold in the metric's unit"},
		{Flag: "evaluation-periods", Path: "evaluation_periods",
			Usage: "number of points that are evaluated (default 1)"},
		{Flag: "datapoints-to-alarm", Path: "datapoints_to_alarm",
			Usage: "number of these points that must breach (default: all)"},
		{Flag: "rule", Path: "rules", Usage: "`rule` of the group to execute; may be repeated"},
		{Flag: "fails-refresh", Path: "fails_refresh",
			Usage: "fail the group's running refresh when the task enters ALARM"},
		{Flag: "enabled", Path: "enabled", Usage: "whether the task is evaluated (default true)"},
		labelsField,
	},
	Columns: append([]output.Column{
		output.Col("NAME", func(t *pb.AlarmTask) string { return ShortName(t.Name) }),
		output.Col("STATE", alarmState),
		output.Col("CONDITION", alarmCondition),
		output.Col("RULES", func(t *pb.AlarmTask) string { return join(t.Rules, output.Last) }),
		output.ColAt("SINCE", func(t *pb.AlarmTask, now time.Time) string { return output.Age(t.StateTime, now) }),
	}, output.InWide(
		output.ColAt("AGE", func(t *pb.AlarmTask, now time.Time) string { return output.Age(t.CreateTime, now) }),
		output.Col("SOURCE", func(t *pb.AlarmTask) string { return t.GetMetric().GetSource() }),
		output.Col("PERIOD", func(t *pb.AlarmTask) string { return output.Span(t.Period) }),
		output.Col("POINTS", func(t *pb.AlarmTask) string {
			return count(t.DatapointsToAlarm) + " of " + count(t.EvaluationPeriods)
		}),
		output.Col("REASON", func(t *pb.AlarmTask) string { return t.StateReason }),
		output.ColIfSet("FAILS-REFRESH", func(t *pb.AlarmTask) string { return yesIf(t.FailsRefresh) }),
	)...),
}

// alarmState returns the state of the alarm, which a task that is not enabled does not have.
func alarmState(t *pb.AlarmTask) string {
	if t.Enabled != nil && !*t.Enabled {
		return "DISABLED"
	}
	return t.State.String()
}

var comparisons = map[pb.AlarmTask_Comparison]string{
	pb.AlarmTask_GREATER_THAN:          ">",
	pb.AlarmTask_GREATER_THAN_OR_EQUAL: ">=",
	pb.AlarmTask_LESS_THAN:             "<",
	pb.AlarmTask_LESS_THAN_OR_EQUAL:    "<=",
}

// alarmCondition returns the condition in short form: AVERAGE cpu_utilization > 70. A metric
// without a name is shown by its query or its source.
func alarmCondition(t *pb.AlarmTask) string {
	m := t.GetMetric()
	subject := m.GetStatistic().String() + " " + metricTitle(m)
	if m.GetFormula() != "" {
		subject = "(" + metricTitle(m) + ")"
	}
	return subject + " " + comparisons[t.Comparison] + " " + strconv.FormatFloat(t.GetThreshold(), 'g', -1, 64)
}

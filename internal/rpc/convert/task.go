package convert

import (
	"cmp"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// AlarmTask writes the fields that callers write into an alarm task of the group. A field that is not set gets its
// default. A new record starts as autoscaling.DefaultAlarmTask.
func AlarmTask(m *pb.AlarmTask, namespace, group string, a *autoscaling.AlarmTask) error {
	d := autoscaling.DefaultAlarmTask()
	if m.Threshold == nil {
		return autoscaling.FieldErrorf("threshold", "is required")
	}
	rules, err := LocalIDs("rules", m.GetRules(), autoscaling.RuleResource(namespace, group, ""))
	if err != nil {
		return err
	}
	a.Labels, a.ExternalNames, a.DialectFields = m.GetLabels(), m.GetExternalNames(), m.GetDialectFields()
	a.Disabled = !ValueOr(m.Enabled, true)
	a.Metric = metric(m.GetMetric())
	a.Period = DurationOr(m.GetPeriod(), d.Period)
	a.Comparison = EnumName[pb.AlarmTask_Comparison, autoscaling.Comparison](m.GetComparison())
	a.Threshold = m.GetThreshold()
	a.EvaluationPeriods = ValueOr(m.EvaluationPeriods, d.EvaluationPeriods)
	a.DatapointsToAlarm = ValueOr(m.DatapointsToAlarm, a.EvaluationPeriods)
	a.Rules, a.FailsRefresh = rules, m.GetFailsRefresh()
	return nil
}

// metric reads the metric of an alarm or a rule.
func metric(m *pb.Metric) autoscaling.Metric {
	d := autoscaling.DefaultAlarmTask().Metric
	return autoscaling.Metric{
		Source:     cmp.Or(m.GetSource(), d.Source),
		Namespace:  m.GetNamespace(),
		Name:       m.GetName(),
		Dimensions: m.GetDimensions(),
		Query:      m.GetQuery(),
		Statistic:  cmp.Or(EnumName[pb.Metric_Statistic, autoscaling.Statistic](m.GetStatistic()), d.Statistic),
	}
}

// ScheduledTask writes the fields that callers write into a scheduled task of the group. A field that is not set gets
// its default.
func ScheduledTask(m *pb.ScheduledTask, namespace, group string, t *autoscaling.ScheduledTask) error {
	d := autoscaling.DefaultScheduledTask()
	rule, err := LocalID("rule", m.GetRule(), autoscaling.RuleResource(namespace, group, ""))
	if err != nil {
		return err
	}
	t.Labels, t.ExternalNames, t.DialectFields = m.GetLabels(), m.GetExternalNames(), m.GetDialectFields()
	t.Disabled = !ValueOr(m.Enabled, true)
	t.StartTime, t.EndTime = Instant(m.GetStartTime()), Instant(m.GetEndTime())
	t.Cron = Cron(m.GetCron())
	t.TimeZone = cmp.Or(m.GetTimeZone(), d.TimeZone)
	t.LaunchWindow = DurationOr(m.GetLaunchWindow(), d.LaunchWindow)
	t.Rule, t.Capacity, t.Job = rule, nil, JobSpec(m.GetJob())
	if c := m.GetCapacity(); c != nil {
		t.Capacity = &autoscaling.Capacity{Min: Copied(c.MinSize), Desired: Copied(c.DesiredCapacity), Max: Copied(c.MaxSize)}
	}
	return nil
}

// Cron returns an expression as it is stored. A crontab may have tabs, which text in the state must not have.
func Cron(expression string) string { return strings.ReplaceAll(expression, "\t", " ") }

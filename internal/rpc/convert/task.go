package convert

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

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
	a.Metric = Metric(m.GetMetric())
	a.Period = DurationOr(m.GetPeriod(), d.Period)
	a.Comparison = EnumName[pb.AlarmTask_Comparison, autoscaling.Comparison](m.GetComparison())
	a.Threshold = m.GetThreshold()
	a.EvaluationPeriods = ValueOr(m.EvaluationPeriods, d.EvaluationPeriods)
	a.DatapointsToAlarm = ValueOr(m.DatapointsToAlarm, a.EvaluationPeriods)
	a.Rules, a.FailsRefresh = rules, m.GetFailsRefresh()
	return nil
}

// Metric reads the metric of an alarm or a rule.
func Metric(m *pb.Metric) autoscaling.Metric {
	d := autoscaling.DefaultAlarmTask().Metric
	if m.GetFormula() != "" {
		d.Source = ""
	}
	return autoscaling.Metric{
		Source:     cmp.Or(m.GetSource(), d.Source),
		Namespace:  m.GetNamespace(),
		Name:       m.GetName(),
		Dimensions: m.GetDimensions(),
		Query:      m.GetQuery(),
		Statistic:  cmp.Or(EnumName[pb.Metric_Statistic, autoscaling.Statistic](m.GetStatistic()), d.Statistic),
		Formula:    m.GetFormula(),
		Inputs:     metricInputs(m.GetInputs()),
	}
}

func metricInputs(given map[string]*pb.Metric_Input) (inputs []autoscaling.MetricInput) {
	for _, id := range slices.Sorted(maps.Keys(given)) {
		in := given[id]
		m := Metric(&pb.Metric{Source: in.GetSource(), Statistic: in.GetStatistic()})
		inputs = append(inputs, autoscaling.MetricInput{
			ID: id, Group: in.GetGroup(), Source: m.Source, Name: in.GetName(), Query: in.GetQuery(), Statistic: m.Statistic,
		})
	}
	return inputs
}

// MetricOf returns the metric of a rule or an alarm. It returns nil for any other message, and for a rule without one.
func MetricOf(resource proto.Message) *pb.Metric {
	alarm, _ := resource.(*pb.AlarmTask)
	rule, _ := resource.(*pb.Rule)
	return cmp.Or(alarm.GetMetric(), rule.GetTargetTracking().GetMetric(), rule.GetLoad().GetMetric())
}

// InputsOf returns what a rule or an alarm reads, as autoscaling.Metric.Reads does.
func InputsOf(resource proto.Message) []autoscaling.MetricInput {
	m := MetricOf(resource)
	if m == nil {
		return nil
	}
	return slices.Collect(new(Metric(m)).Reads())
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
	t.RunAtStart = m.GetRunAtStart()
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

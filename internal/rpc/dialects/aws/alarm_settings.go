package aws

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var alarmComparisons = dialects.Enum[pb.AlarmTask_Comparison]{
	"GreaterThanThreshold": pb.AlarmTask_GREATER_THAN, "GreaterThanOrEqualToThreshold": pb.AlarmTask_GREATER_THAN_OR_EQUAL,
	"LessThanThreshold": pb.AlarmTask_LESS_THAN, "LessThanOrEqualToThreshold": pb.AlarmTask_LESS_THAN_OR_EQUAL,
}

type alarmSettings struct {
	metricSelector
	ExtendedStatistic  string      `as:"spelling"`
	Metrics            mathQueries `as:"spelling,omitempty"`
	Period             int32       `as:"omitempty"`
	EvaluationPeriods  int32       `as:"required"`
	DatapointsToAlarm  *int32      `as:"spelling"`
	Threshold          float64     `as:"required,spelling"`
	ComparisonOperator string      `as:"required"`
	AlarmActions       []string    `as:"spelling"`
	ActionsEnabled     *bool

	AlarmDescription, Unit, TreatMissingData, EvaluateLowSampleCountPercentile string `as:"kept"`
}

// target returns the group of the actions, else that of the dimensions, and the rules of the actions.
func (s alarmSettings) target(ctx context.Context, c *call) (*pb.Group, []*pb.Rule, error) {
	var group string
	var rules []*pb.Rule
	for _, action := range groupUnique(s.AlarmActions) {
		named, _ := policyNames(action)
		if group = cmp.Or(group, named); named == "" || named != group {
			return nil, nil, dialects.Refuse("AlarmActions", "must be the ARNs of scaling policies of one group")
		}
		r, err := policyReference{PolicyName: action}.find(ctx, c)
		if err != nil {
			return nil, nil, err
		}
		rules = append(rules, r)
	}
	group, err := metricGroup(ctx, c, group, s.selectors())
	if err != nil {
		return nil, nil, err
	}
	m, _, err := s.metric(group)
	if err != nil {
		return nil, nil, err
	}
	g, err := findGroup(ctx, c, group)
	if err == nil && len(rules) > 0 {
		err = latencyCheckScaling(ctx, c, g, m)
	}
	return g, rules, err
}

// selectors returns all metrics that the alarm names.
func (s alarmSettings) selectors() []metricSelector {
	s.Statistic = cmp.Or(s.Statistic, s.ExtendedStatistic)
	return append(s.Metrics.selectors(), s.metricSelector)
}

func (s alarmSettings) period() int32 {
	if len(s.Metrics) > 0 {
		return s.Metrics.period()
	}
	return s.Period
}

func (s alarmSettings) metric(group string) (_ *pb.Metric, divisor float64, _ error) {
	s.Statistic = cmp.Or(s.Statistic, s.ExtendedStatistic)
	switch {
	case len(s.Metrics) > 0 && (s.isSent() || s.Period != 0):
		return nil, 0, dialects.Refuse("Metrics", "cannot be sent with Namespace, MetricName, Dimensions, Period or a statistic")
	case len(s.Metrics) > 0:
		m, err := s.Metrics.native("Metrics", group)
		return m, 1, err
	case len(s.AlarmActions) == 0 && s.isUnmeasured(): // it stays without data, and nothing depends on it
		s.Namespace = metricUnmeasured + s.Namespace
	}
	return s.native("", s.Statistic, group, s.Period)
}

func (s alarmSettings) check() error {
	switch {
	case s.Statistic != "" && s.ExtendedStatistic != "":
		return dialects.Refuse("ExtendedStatistic", "cannot be sent with Statistic")
	case !slices.Contains([]string{"", "missing", "ignore", "notbreaching"}, strings.ToLower(s.TreatMissingData)):
		return dialects.Refuse("TreatMissingData", "must be missing, ignore or notBreaching: missing data never breaches a threshold")
	case s.period() < 1:
		return dialects.Refuse("Period", "must be at least 1")
	}
	// The native API only warns of an alarm that looks back further than samples are kept.
	return autoscaling.ValidateCondition(&autoscaling.AlarmTask{
		Period: time.Duration(s.period()) * time.Second, EvaluationPeriods: s.EvaluationPeriods,
	})
}

// write replaces the settings of an alarm.
func (s alarmSettings) write(c *call, a *pb.AlarmTask, group string, rules []*pb.Rule) error {
	m, divisor, metricErr := s.metric(group)
	comparison, err := alarmComparisons.Parse("ComparisonOperator", s.ComparisonOperator)
	err = cmp.Or(metricErr, err, s.check())
	a.Rules = nil
	for _, r := range rules {
		a.Rules, err = append(a.Rules, dialects.LastID(r.GetName())), cmp.Or(err, metricCheckSteps("AlarmActions", m, r))
	}
	if err != nil {
		return err
	}
	a.Metric = m
	a.Period = dialects.Duration(new(s.period()))
	a.Comparison = comparison
	a.Threshold = new(s.Threshold / divisor)
	a.EvaluationPeriods, a.DatapointsToAlarm = &s.EvaluationPeriods, cmp.Or(s.DatapointsToAlarm, &s.EvaluationPeriods)
	a.Enabled = cmp.Or(s.ActionsEnabled, new(true))
	c.ForgetMembers(a)
	c.Remember(a, s)
	metricKeepPools(c, a, s.selectors())
	return nil
}

func alarmSettingsOf(ctx context.Context, c *call, a *pb.AlarmTask, views groupViews) (s alarmSettings, _ error) {
	g, err := views.of(ctx, c, a.GetName())
	if err != nil {
		return s, err
	}
	c.Recall(a, &s)
	period := int32(a.GetPeriod().GetSeconds())
	s.Metrics.setPeriod(period)
	if len(s.Metrics) == 0 {
		s.Period = period
	}
	s.EvaluationPeriods = a.GetEvaluationPeriods()
	s.ComparisonOperator, s.ActionsEnabled = alarmComparisons.Word(a.GetComparison()), new(a.GetEnabled())
	if m, _, err := s.metric(g.name); err != nil || !dialects.MetricsEqual(m, a.GetMetric()) {
		s.Metrics = nil
		s.Period = period
		s.metricSelector, s.ExtendedStatistic = metricSelectorOf(a.GetMetric(), g.name), ""
		if strings.HasPrefix(s.Statistic, "p") {
			s.Statistic, s.ExtendedStatistic = "", s.Statistic
		}
	}
	s.Threshold = metricValue(s.Threshold, a.GetThreshold(), metricKnown(a.GetMetric()).divisor(s.Period))
	if s.DatapointsToAlarm != nil || a.GetDatapointsToAlarm() != s.EvaluationPeriods {
		s.DatapointsToAlarm = a.DatapointsToAlarm
	}
	s.AlarmActions = dialects.Spelled(s.AlarmActions, alarmRules(a), func(action string) string {
		_, policy := policyNames(action)
		return dialects.ID(policy)
	}, func(id string) string {
		r, getErr := dialects.Get[*pb.Rule](ctx, c, dialects.FullName[*pb.Rule](dialects.GroupOf(a.GetName()), id))
		err = cmp.Or(err, getErr)
		return policyARN(c, g.name, r)
	})
	return s, err
}

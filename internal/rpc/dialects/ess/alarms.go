package ess

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func alarmOperations() table {
	return table{
		"CreateAlarm":    dialects.Op(createAlarm),
		"ModifyAlarm":    dialects.Op(modifyAlarm),
		"DeleteAlarm":    dialects.Op(deleteAlarm),
		"DescribeAlarms": dialects.Op(describeAlarms),
		"EnableAlarm":    dialects.Op(enableAlarm),
		"DisableAlarm":   dialects.Op(disableAlarm),
	}
}

// always is the cloud's Effective for an alarm that is never suspended.
const always = "* * * * * ?"

var (
	comparisons = dialects.Enum[pb.AlarmTask_Comparison]{
		">": pb.AlarmTask_GREATER_THAN, ">=": pb.AlarmTask_GREATER_THAN_OR_EQUAL,
		"<": pb.AlarmTask_LESS_THAN, "<=": pb.AlarmTask_LESS_THAN_OR_EQUAL,
	}
	statistics = dialects.Enum[pb.Metric_Statistic]{"Average": pb.Metric_AVERAGE, "Minimum": pb.Metric_MINIMUM, "Maximum": pb.Metric_MAXIMUM}
)

type alarmRef struct {
	AlarmTaskId string `as:"required"`
}

type expression struct {
	MetricName, ComparisonOperator, Statistics string
	Period                                     *int32
	Threshold                                  *float64
}

type alarmMembers struct {
	expression
	Name, MetricType, Effective string
	EvaluationCount             *int32
	AlarmActions                []string     `in:"AlarmAction" item:"AlarmAction"`
	Dimensions                  []dimension  `in:"Dimension" item:"Dimension"`
	Expressions                 []expression `in:"Expression" item:"Expression"`
	ExpressionsLogicOperator    *string
	Description                 *string `as:"kept"`
	GroupId                     *int32  `as:"kept"`
}

// apply sets the members of an alarm in the group with a full name.
func (in alarmMembers) apply(ctx context.Context, c *call, group string, a *pb.AlarmTask) error {
	several := conditionsOf(c, a)
	period := cmp.Or(cmp.Or(dialects.Map(in.Expressions, func(e expression) *int32 { return e.Period })...), in.Period)
	c.Remember(a, in)
	a.Period = cmp.Or(dialects.Duration(period), a.Period)
	if in.EvaluationCount != nil {
		a.EvaluationPeriods, a.DatapointsToAlarm = in.EvaluationCount, in.EvaluationCount
	}
	var err error
	scale := 0.0 // a formula has none
	if len(in.Expressions) > 1 || len(several.Expressions) > 0 && len(in.Expressions) == 0 && in.MetricName == "" {
		err = in.setConditions(c, idOf(group), a, several)
	} else {
		scale, err = in.setCondition(c, idOf(group), a, several)
	}
	err = cmp.Or(err, only("Effective", strings.TrimSpace(in.Effective), always))
	if cmp.Or(period, in.EvaluationCount) != nil { // the native API only warns
		window := autoscaling.AlarmTask{Period: a.Period.AsDuration(), EvaluationPeriods: a.GetEvaluationPeriods()}
		err = cmp.Or(err, autoscaling.ValidateCondition(&window))
	}
	if in.AlarmActions != nil {
		a.Rules = dialects.Map(in.AlarmActions, func(ari string) string {
			name, ruleErr := ruleInGroup(c, "AlarmActions", ari, group)
			err = cmp.Or(err, ruleErr)
			return name
		})
	}
	if err != nil || scale == 1 {
		return err
	}
	return refuseSteps(ctx, c, group, a.Rules)
}

// setCondition gives an alarm one expression, and returns the scale of its metric. If it had several, the first
// has what was not sent.
func (in alarmMembers) setCondition(c *call, group string, a *pb.AlarmTask, several conditions) (float64, error) {
	e, first := cmp.Or(in.Expressions...), cmp.Or(several.Expressions...)
	if first.MetricName != "" {
		a.Metric = &pb.Metric{}
		in.MetricType = cmp.Or(in.MetricType, several.MetricType)
		if in.Dimensions == nil {
			in.Dimensions = several.Dimensions
		}
	}
	c.Remember(a, conditions{Expressions: []expression{}, ExpressionsLogicOperator: *cmp.Or(in.ExpressionsLogicOperator, new(""))})
	m := metric{in.MetricType, cmp.Or(e.MetricName, in.MetricName, first.MetricName), in.Dimensions}
	scale, err := m.set(c, a, group, a.Metric, &a.Threshold, cmp.Or(e.Threshold, in.Threshold, first.Threshold))
	comparison := cmp.Or(e.ComparisonOperator, in.ComparisonOperator, first.ComparisonOperator)
	return scale, cmp.Or(err, setWord(&a.Comparison, comparisons, "ComparisonOperator", comparison),
		setWord(&a.Metric.Statistic, statistics, "Statistics", cmp.Or(e.Statistics, in.Statistics, first.Statistics)))
}

// ruleInGroup returns the native id of the rule in an ARI, which must be of the group with a full name.
func ruleInGroup(c *call, member, ari, group string) (string, error) {
	name, err := ruleOfARI(c, member, ari)
	if err == nil && dialects.GroupOf(name) != group {
		err = dialects.Refuse(member, "must be of the group %s", idOf(group))
	}
	return dialects.LastID(name), err
}

// refuseSteps refuses step rules for a metric whose native unit differs, since their bounds would be read in that unit.
func refuseSteps(ctx context.Context, c *call, group string, actions []string) error {
	page, err := dialects.List(ctx, c, dialects.Query[*pb.Rule]{Parent: group, Keep: func(r *pb.Rule) bool { return r.GetStep() != nil }})
	for _, r := range page.Rows {
		if slices.Contains(dialects.Map(actions, dialects.LastID), dialects.LastID(r.Name)) {
			return dialects.Refuse("AlarmActions", "must not have a step rule if the metric is network traffic, or with several expressions")
		}
	}
	return err
}

func createAlarm(ctx context.Context, c *call, in struct {
	groupRef
	alarmMembers
},
) (out alarmRef, err error) {
	group := groups.name(c, in.ScalingGroupId)
	a := &pb.AlarmTask{
		Metric: &pb.Metric{}, Period: &durationpb.Duration{Seconds: 300}, Comparison: pb.AlarmTask_GREATER_THAN_OR_EQUAL,
		EvaluationPeriods: new(int32(3)),
	}
	if err = in.apply(ctx, c, group, a); err == nil {
		out.AlarmTaskId, err = createAs(ctx, c, alarms, group, cmp.Or(in.Name, c.NewID("alm")), a)
	}
	return out, err
}

func modifyAlarm(ctx context.Context, c *call, in struct {
	alarmRef
	alarmMembers
},
) (alarmRef, error) {
	change := func(a *pb.AlarmTask) error { return in.apply(ctx, c, dialects.GroupOf(a.Name), a) }
	_, err := modify(ctx, c, alarms, in.AlarmTaskId, in.Name, change)
	return in.alarmRef, err
}

func deleteAlarm(ctx context.Context, c *call, in alarmRef) (alarmRef, error) {
	return in, dialects.Delete[*pb.AlarmTask](ctx, c, alarms.name(c, in.AlarmTaskId))
}

func enableAlarm(ctx context.Context, c *call, in alarmRef) (none, error) {
	_, err := c.Alarms.EnableAlarmTask(ctx, &pb.EnableAlarmTaskRequest{Name: alarms.name(c, in.AlarmTaskId)})
	return none{}, err
}

func disableAlarm(ctx context.Context, c *call, in alarmRef) (none, error) {
	_, err := c.Alarms.DisableAlarmTask(ctx, &pb.DisableAlarmTaskRequest{Name: alarms.name(c, in.AlarmTaskId)})
	return none{}, err
}

type alarm struct {
	alarmMembers
	AlarmTaskId, ScalingGroupId, State string
	Enable                             bool
}

type alarmList struct {
	paged
	AlarmList []alarm `item:"Alarm"`
}

func describeAlarms(ctx context.Context, c *call, in struct {
	paging
	ScalingGroupId, AlarmTaskId, State, MetricType, MetricName string
	IsEnable                                                   *bool
},
) (alarmList, error) {
	rows, page, err := describe(ctx, c, alarms, in.paging, strings.Fields(in.AlarmTaskId), dialects.Query[*pb.AlarmTask]{
		Parent: within(c, in.ScalingGroupId), Keep: func(native *pb.AlarmTask) bool {
			a := alarmOf(c, native)
			return dialects.Passes(a.State, in.State) && dialects.Passes(a.MetricType, in.MetricType) &&
				dialects.Passes(a.MetricName, in.MetricName) &&
				(in.IsEnable == nil || *in.IsEnable == a.Enable)
		},
	})
	return alarmList{page, dialects.Map(rows, func(a *pb.AlarmTask) alarm { return alarmOf(c, a) })}, err
}

func alarmOf(c *call, a *pb.AlarmTask) alarm {
	out := alarm{
		AlarmTaskId: idOf(a.Name), ScalingGroupId: groupID(a.Name), Enable: a.Enabled == nil || *a.Enabled,
		State: cmp.Or(a.State, pb.AlarmTask_INSUFFICIENT_DATA).String(),
	}
	c.Recall(a, &out)
	m, scale := metricOf(c, a, a.Metric)
	out.expression = expression{
		MetricName: m.MetricName, ComparisonOperator: comparisons.Word(a.Comparison), Period: dialects.Seconds(a.Period),
		Statistics: statistics.Word(cmp.Or(a.Metric.GetStatistic(), pb.Metric_AVERAGE)), Threshold: unscaled(a.Threshold, scale),
	}
	out.Name, out.MetricType, out.Dimensions, out.Effective = c.NameOf(a), m.MetricType, m.Dimensions, always
	out.EvaluationCount, out.Expressions = a.EvaluationPeriods, []expression{out.expression}
	if s := conditionsOf(c, a); len(s.Expressions) > 0 {
		out.expression = s.Expressions[0]
		out.Expressions = s.Expressions
		out.MetricType = s.MetricType
		out.Dimensions = s.Dimensions
	}
	out.AlarmActions = dialects.Map(a.Rules, func(rule string) string { return ari(c, ruleBeside(a.Name, rule)) })
	return out
}

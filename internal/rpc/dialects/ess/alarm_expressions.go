package ess

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// An alarm of Alibaba's ESS may have several expressions, each a metric with a threshold, joined by && or ||. An alarm of AS has
// one metric and one threshold. So the expressions become one formula, such as "m1 >= 80 && m2 > 5", which is 1 while it holds,
// and the alarm fires above 0. The expressions are also stored as they were sent (the tag "spelling"), for responses to return.

// conditions are the parameters of an alarm with several expressions.
type conditions struct {
	Expressions              []expression `as:"spelling"`
	ExpressionsLogicOperator string       `as:"spelling"`
	MetricType               string       `as:"spelling"`
	Dimensions               []dimension  `as:"spelling"`
}

// native returns the metric of AS that stands for the conditions. group is the id of the alarm's group.
func (s conditions) native(group string) (*pb.Metric, error) {
	m := &pb.Metric{Inputs: map[string]*pb.Metric_Input{}}
	var parts []string
	for i, e := range s.Expressions {
		member, id := fmt.Sprintf("Expressions.%d.", i+1), fmt.Sprint("m", i+1)
		if e.MetricName == "" || e.Threshold == nil {
			return nil, dialects.Refuse(member+"MetricName", "and Threshold are required")
		}
		n, metricErr := metric{s.MetricType, e.MetricName, s.Dimensions}.native(group)
		statistic, statisticErr := statistics.Parse(member+"Statistics", e.Statistics)
		_, err := comparisons.Parse(member+"ComparisonOperator", e.ComparisonOperator)
		if err := cmp.Or(metricErr, statisticErr, err); err != nil {
			return nil, err
		}
		m.Inputs[id] = &pb.Metric_Input{Source: n.source, Name: n.name, Statistic: statistic}
		parts = append(parts, fmt.Sprint(id, " ", e.ComparisonOperator, " ", *e.Threshold*n.scale))
	}
	m.Formula = strings.Join(parts, " "+s.ExpressionsLogicOperator+" ")
	return m, only("ExpressionsLogicOperator", s.ExpressionsLogicOperator, "&&", "||")
}

// conditionsOf returns the expressions as the client sent them. It returns the zero value if there are fewer than two, or if
// the alarm's formula, comparison or threshold no longer matches them.
func conditionsOf(c *call, a *pb.AlarmTask) (s conditions) {
	c.Recall(a, &s)
	m, err := s.native(groupID(a.GetName()))
	isSame := len(s.Expressions) > 1 && err == nil && dialects.MetricsEqual(m, a.GetMetric())
	if !isSame || a.GetComparison() != pb.AlarmTask_GREATER_THAN || a.GetThreshold() != 0 {
		return conditions{}
	}
	for i := range s.Expressions {
		s.Expressions[i].Period = dialects.Seconds(a.GetPeriod())
	}
	return s
}

// setConditions gives an alarm several expressions: those that were sent, or else those that it has.
func (in alarmMembers) setConditions(c *call, group string, a *pb.AlarmTask, s conditions) (err error) {
	if len(in.Expressions) > 0 {
		c.Recall(a, &s) // an alarm that had one expression keeps its type and dimensions
		s.Expressions = nil
	} else if in.Threshold != nil || in.ComparisonOperator != "" || in.Statistics != "" {
		return dialects.Refuse("Expressions", "is required to change the conditions of an alarm that has several")
	}
	for i, e := range in.Expressions {
		if e.Period != nil && *e.Period != int32(a.Period.GetSeconds()) {
			return dialects.Refuse(fmt.Sprintf("Expressions.%d.Period", i+1), "must be that of the other expressions")
		}
		e.ComparisonOperator = cmp.Or(e.ComparisonOperator, in.ComparisonOperator, ">=")
		e.Statistics = cmp.Or(e.Statistics, in.Statistics, "Average")
		s.Expressions = append(s.Expressions, e)
	}
	s.MetricType = cmp.Or(in.MetricType, s.MetricType, "system")
	s.ExpressionsLogicOperator = cmp.Or(*cmp.Or(in.ExpressionsLogicOperator, new("")), s.ExpressionsLogicOperator, "&&")
	if in.Dimensions != nil {
		s.Dimensions = in.Dimensions
	}
	c.Remember(a, s)
	a.Comparison = pb.AlarmTask_GREATER_THAN
	a.Threshold = new(0.0)
	a.Metric, err = s.native(group)
	return err
}

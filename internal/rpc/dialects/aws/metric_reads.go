package aws

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// This file serves CloudWatch's ListMetrics and GetMetricStatistics. Every metric belongs to a group, and the listing is put
// together from the groups, their alarms and their rules. So a pushed metric, one that a client sends to AS, is listed only once
// an alarm or a policy reads it. A size is a count such as GroupDesiredCapacity, and "native" means in the terms of AS's own
// API.

const (
	metricsPerPage = 500
	sizesNamespace = "AWS/AutoScaling"
)

type listedMetric struct {
	Namespace, MetricName string
	Dimensions            []metricDimension
}

type metricQuery struct {
	Namespace, MetricName, NextToken string
	Dimensions                       []struct {
		Name  string `as:"required"`
		Value string
	}
}

func (q metricQuery) selects(m listedMetric) bool {
	for _, filter := range q.Dimensions {
		matches := func(d metricDimension) bool { return d.Name == filter.Name && dialects.Passes(d.Value, filter.Value) }
		if !slices.ContainsFunc(m.Dimensions, matches) {
			return false
		}
	}
	return dialects.Passes(m.Namespace, q.Namespace) && dialects.Passes(m.MetricName, q.MetricName)
}

// metricsOfGroup returns what is listed for a group: the sizes that EnableMetricsCollection has named, the metrics of compute
// providers, such as CPU, and the pushed metrics in inUse.
func metricsOfGroup(c *call, g *pb.Group, inUse []*pb.Metric) (listed []listedMetric) {
	ofGroup := []metricDimension{{metricGroupDimension, c.NameOf(g)}}
	for _, enabled := range groupMetricsOf(c, g) {
		if mathSizes[enabled.Metric] != "" {
			listed = append(listed, listedMetric{sizesNamespace, enabled.Metric, ofGroup})
		}
	}
	for _, k := range metricsPredefined {
		if k.source == autoscaling.MetricSourceProvider {
			listed = append(listed, listedMetric{k.namespace, k.name, ofGroup})
		}
	}
	for _, m := range inUse {
		s := metricSelectorOf(m, c.NameOf(g))
		if !strings.HasPrefix(s.Namespace, metricAWSPrefix) && !strings.HasPrefix(s.Namespace, metricUnmeasured) {
			listed = append(listed, listedMetric{s.Namespace, s.MetricName, s.Dimensions})
		}
	}
	return listed
}

// metricsInUse returns the metrics that alarms and tracking rules read, by the full name of the group that is measured.
func metricsInUse(ctx context.Context, c *call) (map[string][]*pb.Metric, error) {
	alarms, alarmsErr := dialects.All[*pb.AlarmTask](ctx, c, c.Group("-"), "")
	rules, rulesErr := dialects.All[*pb.Rule](ctx, c, c.Group("-"), "")
	inUse := map[string][]*pb.Metric{}
	add := func(owner string, m *pb.Metric) {
		group := dialects.GroupOf(owner)
		inUse[group] = append(inUse[group], m)
		for _, input := range m.GetInputs() {
			measured := c.Group(cmp.Or(input.GetGroup(), dialects.LastID(group)))
			inUse[measured] = append(inUse[measured], &pb.Metric{Source: input.GetSource(), Name: input.GetName()})
		}
	}
	for _, a := range alarms {
		add(a.GetName(), a.GetMetric())
	}
	for _, r := range rules {
		add(r.GetName(), r.GetTargetTracking().GetMetric())
	}
	return inUse, cmp.Or(alarmsErr, rulesErr)
}

func listMetrics(ctx context.Context, c *call, in metricQuery) (out struct {
	Metrics   []listedMetric
	NextToken string
}, _ error) {
	groups, groupsErr := dialects.All[*pb.Group](ctx, c, c.Namespace(), "")
	inUse, err := metricsInUse(ctx, c)
	if err := cmp.Or(groupsErr, err); err != nil {
		return out, err
	}
	unique := map[string]listedMetric{}
	for _, g := range groups {
		for _, m := range metricsOfGroup(c, g, inUse[g.GetName()]) {
			if in.selects(m) {
				unique[fmt.Sprint(m)] = m
			}
		}
	}
	keys, next, err := offsetPage(slices.Sorted(maps.Keys(unique)), metricsPerPage, in.NextToken)
	out.Metrics = dialects.Map(keys, func(key string) listedMetric { return unique[key] })
	out.NextToken = next
	return out, err
}

type statisticsRequest struct {
	Namespace, MetricName string `as:"required"`
	Dimensions            []metricDimension
	StartTime, EndTime    time.Time `as:"required"`
	Period                int32     `as:"required"`
	Statistics            []string  `as:"required"`
}

type datapoint struct {
	Timestamp                      time.Time
	Average, Minimum, Maximum, Sum *float64
}

func (in statisticsRequest) selector() metricSelector {
	return metricSelector{Namespace: in.Namespace, MetricName: in.MetricName, Dimensions: in.Dimensions}
}

// metric returns the native metric for one statistic, and the factor that gives its values the unit of AWS.
func (in statisticsRequest) metric(statistic, group string) (_ *pb.Metric, factor float64, _ error) {
	size := mathSizes[in.MetricName]
	if in.Namespace != sizesNamespace || size == "" {
		return in.selector().native("", statistic, group, in.Period)
	}
	m := &pb.Metric{Source: autoscaling.MetricSourceGroup, Name: size}
	if statistic == "Sum" { // AWS has one sample of a size in each minute
		return m, max(1, float64(in.Period)/metricMinute), nil
	}
	m.Statistic = metricStatistics[statistic]
	return m, 1, nil
}

var datapointSetters = map[string]func(*datapoint, float64){
	"Average": func(d *datapoint, value float64) { d.Average = &value },
	"Minimum": func(d *datapoint, value float64) { d.Minimum = &value },
	"Maximum": func(d *datapoint, value float64) { d.Maximum = &value },
	"Sum":     func(d *datapoint, value float64) { d.Sum = &value },
}

func getMetricStatistics(ctx context.Context, c *call, in statisticsRequest) (out struct {
	Label      string
	Datapoints []datapoint
}, _ error) {
	group, err := metricGroup(ctx, c, "", []metricSelector{in.selector()})
	if err != nil {
		return out, err
	}
	if group == "" {
		return out, dialects.Refuse("Dimensions", "must have %s or TargetGroup", metricGroupDimension)
	}
	points := map[int64]datapoint{}
	for _, statistic := range groupUnique(in.Statistics) {
		set := datapointSetters[statistic]
		if set == nil {
			return out, dialects.Refuse("Statistics", "must be Average, Minimum, Maximum or Sum, not %.100q", statistic)
		}
		m, factor, err := in.metric(statistic, group)
		if err != nil {
			return out, err
		}
		found, err := c.Metrics.QueryMetrics(ctx, &pb.QueryMetricsRequest{
			Parent: c.Group(dialects.ID(group)), Source: m.GetSource(), Metric: m.GetName(), Statistic: m.GetStatistic(),
			StartTime: dialects.Timestamp(in.StartTime), EndTime: dialects.Timestamp(in.EndTime), Period: dialects.Duration(&in.Period),
		})
		if err != nil {
			return out, err
		}
		for _, p := range found.GetPoints() {
			d := points[p.GetTime().GetSeconds()]
			d.Timestamp = dialects.Time(p.GetTime())
			set(&d, p.GetValue()*factor)
			points[p.GetTime().GetSeconds()] = d
		}
	}
	out.Label = in.MetricName
	out.Datapoints = dialects.Map(slices.Sorted(maps.Keys(points)), func(second int64) datapoint { return points[second] })
	return out, nil
}

package ess

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// nativeMetric is a metric of AS. A value of the cloud times scale is its value.
type nativeMetric struct {
	source, name string
	scale        float64
}

const kibPerMinute = 1024.0 / 60

var systemMetrics = dialects.Enum[nativeMetric]{
	"CpuUtilization":                   {"provider", "cpu_utilization", 1},
	"CpuUtilizationAgent":              {"provider", "cpu_utilization", 1},
	"MemoryUtilization":                {"provider", "memory_utilization", 1},
	"IntranetRx":                       {"provider", "network_in", kibPerMinute},
	"IntranetTx":                       {"provider", "network_out", kibPerMinute},
	"LoadBalancerRealServerAverageQps": {"balancer", "requests_per_target", 1},
}

type dimension struct{ DimensionKey, DimensionValue string }

// metric is a metric as the cloud names it.
type metric struct {
	MetricType, MetricName string      `as:"spelling"`
	Dimensions             []dimension `as:"spelling" in:"Dimension" item:"Dimension"`
}

// native returns the metric of a group that m stands for. A custom one is pushed, as NAME with ",KEY=VALUE" for each
// dimension other than the account and the group.
func (m metric) native(group string) (nativeMetric, error) {
	others := map[string]string{}
	for _, d := range m.Dimensions {
		if d.DimensionKey == "scaling_group" && d.DimensionValue != group {
			return nativeMetric{}, dialects.Refuse("the dimension scaling_group", "must be %s", group)
		} else if d.DimensionKey != "scaling_group" && d.DimensionKey != "user_id" {
			others[d.DimensionKey] = d.DimensionValue
		}
	}
	switch {
	case m.MetricName == "":
		return nativeMetric{}, dialects.Refuse("MetricName", "is required")
	case strings.EqualFold(m.MetricType, "custom"):
		name := []string{m.MetricName}
		for _, key := range slices.Sorted(maps.Keys(others)) {
			name = append(name, key+"="+others[key])
		}
		return nativeMetric{"push", strings.Join(name, ","), 1}, nil
	case len(others) > 0:
		return nativeMetric{}, dialects.Refuse("Dimensions", "of a system metric may be only user_id and scaling_group")
	}
	n, err := systemMetrics.Parse("MetricName", m.MetricName)
	return n, cmp.Or(only("MetricType", m.MetricType, "system", "custom"), err)
}

// metricOf returns the cloud's name and the scale of a resource's metric: what was sent, while it stands for that metric.
func metricOf(c *call, r dialects.Resource, of *pb.Metric) (m metric, scale float64) {
	is := func(n nativeMetric) bool { return n.source == cmp.Or(of.GetSource(), "push") && n.name == of.GetName() }
	c.Recall(r, &m)
	if n, err := m.native(groupID(r.GetName())); err == nil && is(n) {
		m.MetricType = cmp.Or(m.MetricType, "system")
		return m, n.scale
	}
	for _, n := range systemMetrics {
		if is(n) {
			return metric{MetricType: "system", MetricName: systemMetrics.Word(n)}, n.scale
		}
	}
	return metric{MetricType: "custom", MetricName: cmp.Or(of.GetFormula(), of.GetName(), of.GetQuery())}, 1
}

// set changes a resource's metric and its level, a threshold or target, as far as they were sent. The level keeps its
// number in the cloud's unit. set returns the new scale.
func (m metric) set(c *call, r dialects.Resource, group string, to *pb.Metric, level **float64, sent *float64) (float64, error) {
	was, scale := metricOf(c, r, to)
	if to.Name+to.Query+to.Formula == "" {
		was = metric{}
	}
	if was.MetricName == "" || m.MetricType != "" || m.MetricName != "" || m.Dimensions != nil {
		m.MetricType, m.MetricName = cmp.Or(m.MetricType, was.MetricType), cmp.Or(m.MetricName, was.MetricName)
		if m.Dimensions == nil {
			m.Dimensions = was.Dimensions
		}
		n, err := m.native(group)
		if err != nil {
			return 0, err
		}
		c.Remember(r, m)
		sent, scale = cmp.Or(sent, unscaled(*level, scale)), n.scale
		to.Source, to.Name, to.Query, to.Namespace, to.Dimensions = n.source, n.name, "", "", nil
		to.Formula = ""
		to.Inputs = nil
	}
	if sent != nil {
		*level = new(*sent * scale)
	}
	return scale, nil
}

// unscaled returns a native value in the cloud's unit, without the rounding errors of the conversion.
func unscaled(value *float64, scale float64) *float64 {
	if value == nil || scale == 1 {
		return value
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(*value/scale, 'g', 14, 64), 64)
	return &rounded
}

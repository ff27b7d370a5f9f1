package simulate

import (
	"cmp"
	"math"

	"github.com/asctl/as/internal/autoscaling"
)

// gauge is the model of a metric: it turns load into the value that a rule or an alarm reads.
type gauge struct {
	full      float64 // the value for the load that one instance can carry
	saturates bool    // at full
	total     bool    // the value is not divided by the serving instances
}

// read returns the metric's value, or NaN if it has none.
func (g gauge) read(load, serving float64) float64 {
	switch {
	case g.total:
		return g.full * load
	case serving == 0:
		return math.NaN()
	case g.saturates && load >= serving:
		return g.full
	}
	return g.full * load / serving
}

// gaugeOfMetric returns the gauge of a metric about which no rule says more. Simulated instances have an allotment of CPU.
func gaugeOfMetric(m *autoscaling.Metric, o Options) gauge {
	if m.Source == autoscaling.MetricSourceProvider && m.Name == autoscaling.MetricCPU {
		return gauge{full: 100, saturates: true}
	}
	total := m.Source == autoscaling.MetricSourceBalancer &&
		(m.Name == autoscaling.MetricRequests || m.Name == autoscaling.MetricOpenRequests)
	return gauge{full: cmp.Or(o.Capacity, 100), total: total}
}

// gaugeOfRule returns the gauge of a tracking or load rule.
func gaugeOfRule(r *autoscaling.Rule, o Options) gauge {
	switch {
	case r.Load != nil:
		return gauge{full: gaugeOfMetric(&r.Load.Metric, o).full, total: true}
	case r.Latency() != nil:
		return gauge{full: o.Queue.Throughput()}
	case r.TargetTracking.Ceiling > 0:
		return gauge{full: r.TargetTracking.Ceiling, saturates: true}
	}
	return gaugeOfMetric(&r.TargetTracking.Metric, o)
}

// gaugeOfAlarm returns the gauge of an alarm. It reads what a rule with the same metric reads.
func gaugeOfAlarm(a *autoscaling.AlarmTask, rules []*autoscaling.Rule, o Options) gauge {
	for _, r := range rules {
		if m, _ := r.Measures(); m != nil && m.Source == a.Metric.Source && m.Series() == a.Metric.Series() {
			return gaugeOfRule(r, o)
		}
	}
	return gaugeOfMetric(&a.Metric, o)
}

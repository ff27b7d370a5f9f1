package scheduler

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/metrics"
)

// trafficGauges show to Prometheus what every type of balancer reports of a group. The keys are metrics of the source
// "balancer".
type trafficGauges map[string]*prometheus.Desc

func newTrafficGauges() trafficGauges {
	gauge := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc("autoscaling_group_"+name, help+", as the mean of the last minute.", []string{"namespace", "group"}, nil)
	}
	return trafficGauges{
		autoscaling.MetricRequests:     gauge("requests_per_second", "Requests to the group's pools in HAProxy or the built-in balancer"),
		autoscaling.MetricErrors:       gauge("errors_per_second", "Responses of the group's pools with status 5xx"),
		autoscaling.MetricOpenRequests: gauge("open_requests", "Requests to the group's pools that are not finished"),
	}
}

// collect leaves out a metric without samples: a balancer that does not report is not an idle one.
func (m trafficGauges) collect(c chan<- prometheus.Metric, samples *metrics.Store, g *autoscaling.Group, now autoscaling.Time) {
	if len(g.Balancers) == 0 {
		return
	}
	for name, desc := range m {
		points, _ := samples.Query(g.UID, metrics.Query{ // only an invalid query fails
			Source: autoscaling.MetricSourceBalancer, Metric: name, Statistic: autoscaling.StatisticAverage,
			From: now.Add(-time.Minute), To: now, Period: time.Minute,
		})
		if len(points) > 0 {
			c <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, points[0].Value, g.Namespace, g.ID)
		}
	}
}

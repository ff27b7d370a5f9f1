package scheduler

import "github.com/prometheus/client_golang/prometheus"

// priceMetrics shows what each group costs to Prometheus, on the leader.
type priceMetrics struct {
	scheduler *Scheduler
	price     *prometheus.Desc
}

func newPriceMetrics(s *Scheduler) priceMetrics {
	return priceMetrics{s, prometheus.NewDesc("autoscaling_group_hourly_price",
		"What the group's machines cost for an hour. Absent if none has a price.", []string{"namespace", "group", "currency"}, nil)}
}

func (m priceMetrics) Describe(c chan<- *prometheus.Desc) { c <- m.price }

func (m priceMetrics) Collect(c chan<- prometheus.Metric) {
	if !m.scheduler.leading.Load() {
		return
	}
	view := m.scheduler.State.View()
	for g := range view.LiveGroups() {
		for currency, cost := range view.HourlyCosts(g.UID) {
			if cost.Amount > 0 {
				c <- prometheus.MustNewConstMetric(m.price, prometheus.GaugeValue, cost.Amount, g.Namespace, g.ID, currency)
			}
		}
	}
}

package v1

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/metrics"
)

// queue reads a group's queue from the samples of the source "balancer".
func (s decisionService) queue(group autoscaling.UID, now autoscaling.Time) (q explain.Queue) {
	query := func(metric string, statistic autoscaling.Statistic, window, period time.Duration) []metrics.Point {
		points, _ := s.samples.Query(group, metrics.Query{ // only an invalid query fails
			Source: autoscaling.MetricSourceBalancer, Metric: metric, Statistic: statistic,
			From: now.Add(-window), To: now.Add(time.Second), Period: period,
		})
		return points
	}
	var hiddenSamples int32
	for _, p := range query(metrics.HiddenQueue, autoscaling.StatisticMaximum, explain.HiddenQueueWindow, time.Minute) {
		q.Parallel = max(q.Parallel, p.Value)
		hiddenSamples += p.Samples
	}
	q.IsHidden = hiddenSamples >= minRequestSamples

	for _, p := range query(autoscaling.MetricQueued, autoscaling.StatisticMaximum, explain.QueueWindow, time.Second) {
		q.Queued = p.Value
	}
	if q.Queued == 0 {
		return q
	}
	for _, p := range query(metrics.Pinned, autoscaling.StatisticMaximum, explain.QueueWindow/2, time.Second) {
		q.Pinned = p.Value
	}
	waits := query(autoscaling.MetricQueueTimeP99, autoscaling.StatisticMaximum, explain.QueueWindow, time.Second)
	for _, p := range waits {
		q.Wait = max(q.Wait, time.Duration(p.Value*float64(time.Second)))
	}
	rates := query(autoscaling.MetricCompleted, autoscaling.StatisticAverage, explain.QueueWindow, time.Second)
	for _, p := range rates {
		q.Completed += p.Value / float64(len(rates))
	}
	return q
}

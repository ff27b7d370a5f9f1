package scheduler

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
)

// queueSample is what happened in a group's queues, on all nodes and in all its pools, between two readings.
type queueSample struct {
	plan.Traffic
	waits  providers.Latencies
	pinned float64 // they are not in Queued
}

// queueBetween compares two readings. The caller has made sure that ratesBetween accepts them.
func queueBetween(before, now map[poolKey]reading, g *autoscaling.Group) queueSample {
	q := queueSample{waits: make(providers.Latencies, providers.LatencyBuckets)}
	q.Good = map[autoscaling.InstanceID]float64{}
	q.Errors = map[autoscaling.InstanceID]float64{}
	for n, b := range g.Balancers {
		key := poolKey{b.Provider, b.Pool}
		if !slices.ContainsFunc(g.Balancers[:n], b.SamePool) {
			q.addPool(before[key], now[key], string(g.UID))
		}
	}
	return q
}

func (q *queueSample) addPool(before, now reading, group string) {
	elapsed := now.at.Sub(before.at)
	for name, is := range now.processes {
		was, isOld := before.processes[name]
		span := elapsed - is.Age + was.Age
		if !isOld || was.Silent || is.Silent || span < minTrafficInterval {
			continue
		}
		if q.Span == 0 {
			q.Span = elapsed
		}
		if counts, has := is.Queues[group]; has {
			q.add(was.Queues[group], counts, span)
		}
	}
}

// add adds the increase on one process. Its reports are span apart, which differs from q.Span by their ages.
func (q *queueSample) add(was, is providers.Queue, span time.Duration) {
	hasRestarted := is.Arrivals < was.Arrivals || is.Completed < was.Completed || is.LongWaits < was.LongWaits
	if hasRestarted {
		was = providers.Queue{}
	}
	scale := q.Span.Seconds() / span.Seconds()
	q.Arrivals += scale * (is.Arrivals - was.Arrivals)
	q.Completed += scale * (is.Completed - was.Completed)
	q.LongWaits += scale * (is.LongWaits - was.LongWaits)
	q.Queued += max(is.Queued-is.Pinned, 0)
	q.pinned += is.Pinned
	q.Oldest = max(q.Oldest, is.Oldest)
	q.CountsInstances = true
	for id, responses := range increases(was.Good, is.Good) {
		q.Good[id] += responses
	}
	for id, responses := range increases(was.Errors, is.Errors) {
		q.Errors[id] += responses
	}

	if was.Waits == nil {
		was.Waits = make([]uint64, providers.LatencyBuckets)
	}
	if sum := slices.Clone(q.waits); sum.Add(was.Waits, is.Waits) {
		q.waits = sum
	}
}

// addMetrics adds the queue's metrics of the source "balancer" to values.
func (q *queueSample) addMetrics(values map[string]float64) {
	if hasQueue := q.CountsInstances; !hasQueue {
		return
	}
	values[autoscaling.MetricQueued] = q.Queued + q.pinned
	if q.pinned > 0 {
		values[metrics.Pinned] = q.pinned
	}
	values[autoscaling.MetricCompleted] = q.Completed / q.Span.Seconds()
	if wait, ok := q.waits.Quantile(0.99); ok {
		values[autoscaling.MetricQueueTimeP99] = wait.Seconds()
	}
}

// seeTraffic passes a sample to the group's rules, and has them evaluated if they ask for that.
func (r *rules) seeTraffic(uid autoscaling.UID, traffic plan.Traffic) {
	r.mu.Lock()
	g := r.groups[uid]
	r.mu.Unlock()
	if g == nil {
		return
	}
	g.mu.Lock()
	isUrgent := g.plan != nil && g.plan.SeeTraffic(r.t.State.View().Reader, uid, r.t.Now(), traffic)
	g.mu.Unlock()
	if isUrgent {
		r.mu.Lock()
		r.hurry(g)
		r.mu.Unlock()
	}
}

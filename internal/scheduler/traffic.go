package scheduler

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
)

const (
	// trafficTimeout bounds a round of questions, so that a balancer that hangs delays the
	// others only a little.
	trafficTimeout = time.Second
	maxTrafficAsks = 16
	// maxTrafficAge is the age from which the counts of a process are ignored.
	maxTrafficAge = 5 * time.Second
	// minTrafficInterval tells two counts of a process from the same count, read twice.
	minTrafficInterval = 50 * time.Millisecond
)

type poolKey struct{ balancer, pool string }

// reading has the counts of a pool's processes at one time.
type reading struct {
	at        time.Time
	processes map[string]providers.Traffic
}

// of returns the counts of a group's host names, or r if the pool has none. Counts of another scope appear as those of
// another process, so that no rate is computed across a change of scope.
func (r reading) of(group autoscaling.UID) reading {
	part := r
	cloned := false
	for name, all := range r.processes {
		if all.Groups == nil {
			continue
		}
		scope := string(group)
		if _, named := all.Groups[scope]; !named {
			scope = ""
		}
		if !cloned {
			part.processes, cloned = maps.Clone(r.processes), true
		}
		own := all.Groups[scope]
		part.processes[name] = providers.Traffic{
			Process: name + "/" + scope, Age: all.Age, Unanswered: own.Unanswered,
			Requests: own.Requests, Errors: own.Errors, Rejected: own.Rejected, Open: own.Open, Latencies: own.Latencies,
		}
	}
	return part
}

func hasHostnames(g *autoscaling.Group, pool autoscaling.BalancerRef) bool {
	return slices.ContainsFunc(g.Balancers, func(b autoscaling.BalancerRef) bool { return b.SamePool(pool) && len(b.Hostnames) > 0 })
}

// rates are requests per second, requests in flight, and the latencies of those that ended.
type rates struct {
	requests, errors, rejected, open float64
	unanswered                       float64
	latencies                        providers.Latencies // nil: a process does not measure them, or has restarted
	partial                          bool                // a process is silent, so all of it is a lower bound
}

func (r rates) plus(other rates) rates {
	sum := rates{
		requests: r.requests + other.requests, errors: r.errors + other.errors, unanswered: r.unanswered + other.unanswered,
		rejected: r.rejected + other.rejected, open: r.open + other.open, partial: r.partial || other.partial,
	}
	none := make(providers.Latencies, providers.LatencyBuckets)
	if sum.latencies = slices.Clone(r.latencies); !sum.latencies.Add(none, other.latencies) {
		sum.latencies = nil
	}
	return sum
}

// measureTraffic counts what the pools of groups pass on, and stores it as samples of the
// groups. It takes at most a twentieth of the time, as measure does.
func (t *term) measureTraffic(ctx context.Context) {
	before := map[poolKey]reading{}
	pace := newUsagePace(t.Limits.UsageInterval)
	for ctx.Err() == nil {
		began := time.Now()
		now := t.readTraffic(ctx)
		t.storeTraffic(before, now, pace)
		t.cohorts.add(before, now)
		t.judgeOutcomes(now)
		t.history.add(t.State.View().Reader, t.Now(), before, now)
		t.responses.add(t.State.View(), before, now)
		t.Samples.SeeClients(clientsBetween(before, now), t.Now())
		before = now
		_ = providers.Pause(ctx, pace.pause(time.Since(began))) // fails when ctx ends
	}
}

// readTraffic asks the balancers that count for the pools of all groups.
func (t *term) readTraffic(ctx context.Context) map[poolKey]reading {
	ctx, cancel := context.WithTimeout(ctx, trafficTimeout)
	defer cancel()
	asked := map[poolKey]struct{}{}
	for g := range t.State.View().LiveGroups() {
		for _, b := range g.Balancers {
			asked[poolKey{b.Provider, b.Pool}] = struct{}{}
		}
	}
	var mu sync.Mutex
	found := map[poolKey]reading{}
	var asking errgroup.Group
	asking.SetLimit(maxTrafficAsks)
	for key := range asked {
		reporter, ok := t.Balancers[key.balancer].(providers.TrafficReporter)
		if !ok {
			continue
		}
		asking.Go(func() error {
			all, err := reporter.Traffic(ctx, key.pool)
			if err != nil {
				t.log.Debug("traffic not measured", "balancer", key.balancer, "pool", key.pool, "error", err)
				all = []providers.Traffic{{Silent: true}}
			}
			r := t.readingOf(all)
			mu.Lock()
			found[key] = r
			mu.Unlock()
			return nil
		})
	}
	_ = asking.Wait() // never fails
	return found
}

// readingOf makes a process silent if its counts are old, or from before the term, whose requests other leaders have
// counted. A new leader gives all processes time to report, and has no reading until then.
func (t *term) readingOf(all []providers.Traffic) reading {
	r := reading{time.Now(), map[string]providers.Traffic{}}
	for _, one := range all {
		switch {
		case one.Age <= min(r.at.Sub(t.began), maxTrafficAge):
			r.processes[one.Process] = one
		case t.grace():
			return reading{}
		default:
			r.processes[one.Process] = providers.Traffic{Process: one.Process, Silent: true}
		}
	}
	return r
}

// storeTraffic stores the rates between two readings. A part of the traffic would look like a lull. So
// the samples are lower bounds while a process is silent, and there are none while a pool lacks a reading for another reason.
func (t *term) storeTraffic(before, now map[poolKey]reading, pace *usagePace) {
	for g := range t.State.View().LiveGroups() {
		if len(g.Balancers) == 0 || !pace.due(g.UID) {
			continue
		}
		sum, ok, counted := noTraffic(), true, false
		for n, b := range g.Balancers {
			key := poolKey{b.Provider, b.Pool}
			if slices.ContainsFunc(g.Balancers[:n], b.SamePool) && hasHostnames(g, b) {
				continue // the counts are those of all its ports
			}
			r, known := ratesBetween(before[key].of(g.UID), now[key].of(g.UID))
			ok, counted = ok && (known || r.partial), counted || known
			sum = sum.plus(r)
		}
		if !ok || !counted {
			pace.expect(g.UID)
			continue
		}
		pace.record(g.UID)
		values := map[string]float64{
			autoscaling.MetricRequests: sum.requests, autoscaling.MetricErrors: sum.errors, autoscaling.MetricOpenRequests: sum.open,
			autoscaling.MetricRejected: sum.rejected,
		}
		queue := queueBetween(before, now, g)
		queue.Partial = sum.partial
		queue.addMetrics(values)
		t.rules.seeTraffic(g.UID, queue.Traffic)
		if sum.unanswered > 0 {
			values[metrics.Unanswered] = sum.unanswered
		}
		addHiddenQueue(values, now, g)
		// The store multiplies this by the capacity that it finds, so the view must be as new as its own.
		if serving := t.State.View().Counts(g.UID).ByState[autoscaling.InService]; serving > 0 {
			values[autoscaling.MetricRequestsPerTarget] = sum.requests / float64(serving)
		}
		for name, share := range map[string]float64{autoscaling.MetricLatencyP50: 0.5, autoscaling.MetricLatencyP99: 0.99} {
			if latency, ok := sum.latencies.Quantile(share); ok {
				values[name] = latency.Seconds()
			}
		}
		var batch []metrics.Sample
		doubt := metrics.NoDoubt
		if sum.partial {
			doubt = metrics.Silent
		}
		for _, name := range slices.Sorted(maps.Keys(values)) {
			batch = append(batch, metrics.Sample{Metric: name, Value: values[name], Time: t.Now(), Doubt: doubt})
		}
		if err := t.Measured(g.UID, autoscaling.MetricSourceBalancer, batch); err != nil {
			t.log.Debug("traffic not kept", "group", g.UID, "error", err)
		}
	}
}

func noTraffic() rates { return rates{latencies: make(providers.Latencies, providers.LatencyBuckets)} }

// ratesBetween compares two readings of a pool. A process that has restarted counts from 0.
// One that is silent in either reading, or has gone, makes the rates partial. ok is false if all are, if the counts of
// another process were not read before, or if it has not reported since.
func ratesBetween(before, now reading) (r rates, ok bool) {
	if before.at.IsZero() || len(now.processes) == 0 {
		return r, false
	}
	r = noTraffic()
	for name := range before.processes {
		if _, remains := now.processes[name]; !remains {
			r.partial = true
		}
	}
	for name, is := range now.processes {
		was, known := before.processes[name]
		if is.Silent || was.Silent {
			r.partial = true
			continue
		}
		seconds := (now.at.Sub(before.at) - is.Age + was.Age).Seconds()
		if !known || is.Process != was.Process || seconds < minTrafficInterval.Seconds() {
			return rates{}, false
		}
		if is.Requests < was.Requests || is.Errors < was.Errors || is.Rejected < was.Rejected {
			was = providers.Traffic{}
		}
		one := rates{
			requests: float64(is.Requests-was.Requests) / seconds, errors: float64(is.Errors-was.Errors) / seconds,
			rejected: float64(is.Rejected-was.Rejected) / seconds, open: float64(is.Open), latencies: noTraffic().latencies,
			unanswered: float64(is.Unanswered-min(was.Unanswered, is.Unanswered)) / seconds,
		}
		if !one.latencies.Add(was.Latencies, is.Latencies) {
			one.latencies = nil
		}
		r, ok = r.plus(one), true
	}
	return r, ok
}

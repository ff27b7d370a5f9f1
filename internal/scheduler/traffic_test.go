package scheduler

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// busyBalancer passes on requests at a rate, by two processes.
type busyBalancer struct {
	*fakeBalancer

	mu       sync.Mutex
	rate     float64 // per second and process
	since    time.Time
	passed   [2]float64
	problem  error
	restarts bool // the first process counts from 0 again and again
}

func (b *busyBalancer) set(rate float64, problem error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.count()
	b.rate, b.problem = rate, problem
}

func (b *busyBalancer) restartOften() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.restarts = true
}

func (b *busyBalancer) count() {
	for n := range b.passed {
		b.passed[n] += b.rate * time.Since(b.since).Seconds()
	}
	b.since = time.Now()
}

func (b *busyBalancer) Traffic(context.Context, string) ([]providers.Traffic, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.problem != nil {
		return nil, b.problem
	}
	b.count()
	all := []providers.Traffic{{Process: "a", Requests: uint64(b.passed[0])}, {Process: "b", Requests: uint64(b.passed[1])}}
	if b.restarts {
		b.passed[0] = 0
	}
	return all, nil
}

func TestAGroupFollowsItsRequests(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		edge := &busyBalancer{fakeBalancer: f.balancer, since: time.Now()}
		f.scheduler.Balancers["edge"] = edge
		edge.set(25, nil) // 50 in all
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
			withPoolAndList(s)
			s.DefaultCooldown, s.Max = time.Second, 3
		})
		f.scaleBy("web", autoscaling.Metric{Source: autoscaling.MetricSourceBalancer, Name: autoscaling.MetricRequestsPerTarget})
		serving := func(n int) func() bool {
			return func() bool { return f.inState(g, autoscaling.InService) == n }
		}
		f.eventually(10*time.Second, "in service", serving(1))
		edge.set(100, nil)
		f.eventually(time.Minute, "two more for 200 requests per second", serving(3))

		edge.set(100, providers.Errorf(providers.Unavailable, "connection refused"))
		time.Sleep(time.Hour)
		edge.set(100, nil)
		edge.restartOften()
		time.Sleep(time.Hour)
		if !serving(3)() {
			t.Errorf("%d in service after two hours in which the requests went on", f.inState(g, autoscaling.InService))
		}
		edge.set(1, nil)
		f.eventually(time.Minute, "two less", serving(1))
	})
}

// timed adds requests of 200 ms.
func timed(t providers.Traffic, requests uint64) providers.Traffic {
	t.Latencies = make(providers.Latencies, providers.LatencyBuckets)
	t.Latencies[providers.LatencyBucket(200*time.Millisecond)] = requests
	return t
}

func TestLatenciesNeedAllProcesses(t *testing.T) {
	tier.Long(t)
	start := time.Now()
	at := func(seconds int, a, b providers.Traffic) reading {
		return reading{start.Add(time.Duration(seconds) * time.Second), map[string]providers.Traffic{"a": a, "b": b}}
	}
	var none providers.Traffic
	for name, c := range map[string]struct {
		before, now reading
		want        bool
	}{
		"both measure":             {at(0, timed(none, 5), timed(none, 7)), at(1, timed(none, 9), timed(none, 8)), true},
		"one does not":             {at(0, timed(none, 5), none), at(1, timed(none, 9), none), false},
		"no requests":              {at(0, timed(none, 5), timed(none, 7)), at(1, timed(none, 5), timed(none, 7)), false},
		"one counts from 0 again":  {at(0, timed(none, 5), timed(none, 7)), at(1, timed(none, 1), timed(none, 9)), false},
		"one is measured only now": {at(0, none, timed(none, 7)), at(1, timed(none, 1), timed(none, 9)), false},
	} {
		r, ok := ratesBetween(c.before, c.now)
		if !ok {
			t.Fatalf("%s: no rates", name)
		}
		p50, measured := r.latencies.Quantile(0.5)
		if measured != c.want || measured && (p50 < 160*time.Millisecond || p50 > 240*time.Millisecond) {
			t.Errorf("%s: median %s, %t", name, p50, measured)
		}
	}
}

func TestRatesNeedAReadingBefore(t *testing.T) {
	tier.Long(t)
	start := time.Now()
	at := func(seconds int, all map[string]uint64) reading {
		r := reading{start.Add(time.Duration(seconds) * time.Second), map[string]providers.Traffic{}}
		for name, requests := range all {
			r.processes[name] = providers.Traffic{Process: name, Requests: requests, Open: 1}
		}
		return r
	}
	first := at(0, map[string]uint64{"a": 100, "b": 100})
	for name, c := range map[string]struct {
		before, now reading
		want        float64 // below 0: unknown
	}{
		"both go on":           {first, at(10, map[string]uint64{"a": 150, "b": 200}), 15},
		"one has restarted":    {first, at(10, map[string]uint64{"a": 20, "b": 200}), 12},
		"one has gone":         {first, at(10, map[string]uint64{"b": 200}), 10},
		"one is new":           {first, at(10, map[string]uint64{"a": 150, "b": 200, "c": 9000}), -1},
		"nothing before":       {reading{}, first, -1},
		"no process was asked": {first, reading{}, -1},
	} {
		got, ok := ratesBetween(c.before, c.now)
		if ok != (c.want >= 0) || ok && got.requests != c.want {
			t.Errorf("%s: %v %v, want %v", name, got.requests, ok, c.want)
		}
	}
}

func TestRatesAreThoseOfAGroupsHostnames(t *testing.T) {
	tier.Long(t)
	start := time.Now()
	at := func(seconds int, total uint64, groups map[string]providers.GroupTraffic) reading {
		one := providers.Traffic{Process: "a", Requests: total, Groups: groups}
		return reading{start.Add(time.Duration(seconds) * time.Second), map[string]providers.Traffic{"a": one}}
	}
	plain := at(0, 1, nil)
	first := at(1, 100, map[string]providers.GroupTraffic{"shop": {Requests: 10}, "": {Requests: 20}})
	second := at(2, 200, map[string]providers.GroupTraffic{"shop": {Requests: 13}, "": {Requests: 27}, "new": {Requests: 50}})
	for group, want := range map[autoscaling.UID]float64{"shop": 3, "nameless": 7, "new": -1} {
		if got, ok := ratesBetween(first.of(group), second.of(group)); ok != (want >= 0) || ok && got.requests != want {
			t.Errorf("%s: %v %v, want %v", group, got.requests, ok, want)
		}
		if got, ok := ratesBetween(plain.of(group), first.of(group)); ok {
			t.Errorf("%s: %v across the pool's first host name", group, got.requests)
		}
	}
}

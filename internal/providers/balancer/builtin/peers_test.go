package builtin

import (
	"maps"
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

func poolOf(config PoolConfig, targets ...providers.Target) *pool {
	p := newPool(web, config, poolMetrics{}, &bell{})
	p.set(1, targets)
	return p
}

// spread sends requests and counts them by instance. Those on the instance slow do not end.
func spread(p *pool, requests int, slow string) map[string]int {
	counts := map[string]int{}
	for range requests {
		t, _ := p.rest.take(preference{})
		counts[t.key.instance]++
		if t.key.instance != slow {
			p.release(t)
		}
	}
	return counts
}

func TestARequestGoesToThePeerWithTheFewestRequests(t *testing.T) {
	a := providers.Target{Instance: "a", Weight: 1}
	type counts = map[string]int
	for name, c := range map[string]struct {
		config PoolConfig
		b      providers.Target
		slow   string
		want   counts
	}{
		"a slow target":     {b: providers.Target{Weight: 1}, slow: "a", want: counts{"a": 1, "b": 99}},
		"one after another": {b: providers.Target{Weight: 3}, want: counts{"a": 25, "b": 75}},
		"a slow heavy one":  {b: providers.Target{Weight: 3}, slow: "b", want: counts{"a": 97, "b": 3}},
		"a slow canary":     {b: providers.Target{Weight: 1, Cohort: "new"}, slow: "b", want: counts{"a": 50, "b": 50}},
		"another group":     {b: providers.Target{Weight: 1, Group: "g"}, slow: "b", want: counts{"a": 50, "b": 50}},
		"an unhealthy one":  {b: providers.Target{Weight: 1, Unhealthy: true}, slow: "a", want: counts{"a": 100}},
		"a slow start":      {b: providers.Target{Weight: 1, SlowStart: time.Hour}, slow: "a", want: counts{"a": 91, "b": 9}},
		"mode tcp": {
			config: PoolConfig{Mode: ModeTCP}, b: providers.Target{Weight: 1}, slow: "a", want: counts{"a": 50, "b": 50},
		},
	} {
		c.b.Instance = "b"
		if got := spread(poolOf(c.config, a, c.b), 100, c.slow); !maps.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestATargetThatFailsFastAttractsNothing(t *testing.T) {
	failing := providers.Target{Instance: "failing"}
	p := poolOf(PoolConfig{}, failing, providers.Target{Instance: "working"})
	gate := &p.find(keyOf(failing)).gate
	for range 3 {
		gate.leave(gate.send(time.Now()), http.StatusInternalServerError)
	}
	if got := spread(p, 3, "working"); got["working"] != 3 {
		t.Errorf("after three failures: %v", got)
	}
	soon(t, "the failures count no more", func() bool { return gate.failing.Load() == 0 })
}

func TestGroupsThatShareAHostNameShareItsArrivals(t *testing.T) {
	p := poolOf(PoolConfig{},
		providers.Target{Instance: "a", Group: "blue", Weight: 3}, providers.Target{Instance: "b", Group: "green", Weight: 1})
	for range 8 {
		v := p.arrive("", "/", nil)
		v.leaveRoute()
	}
	if q := p.report().Queues; q["blue"].Arrivals != 6 || q["green"].Arrivals != 2 {
		t.Errorf("%+v", q)
	}
}

// limitedTo returns a pool whose targets take one request each.
func limitedTo(targets ...providers.Target) *pool {
	for n := range targets {
		targets[n].Concurrency = 1
	}
	p := poolOf(PoolConfig{}, targets...)
	return p
}

// fail ends a request with status 500.
func fail(p *pool, t *target) {
	p.freePlace(place{t, t.gate.send(time.Now())}, http.StatusInternalServerError)
	p.finish(t)
}

func TestATargetThatFailsFastGetsNoOverflow(t *testing.T) {
	for name, broken := range map[string]providers.Target{
		"a peer": {}, "a canary": {Cohort: "new"}, "another group": {Group: "green"},
	} {
		broken.Instance = "broken"
		p := limitedTo(broken, providers.Target{Instance: "a"}, providers.Target{Instance: "b"})
		failed := 0
		for range 100 {
			if got, _ := p.rest.take(preference{}); got != nil && got.key.instance == "broken" {
				fail(p, got)
				failed++
			}
		}
		if failed > 2*fewestFailures {
			t.Errorf("%s failed %d of 100 requests while the others were full", name, failed)
		}
	}
}

func TestTargetsThatAllFailAreNotThrottled(t *testing.T) {
	p := limitedTo(providers.Target{Instance: "a"}, providers.Target{Instance: "b"})
	for n := range 100 {
		got, _ := p.rest.take(preference{})
		if got == nil {
			t.Fatalf("request %d has to wait", n)
		}
		if n != 50 { // one target stays full from then on
			fail(p, got)
		}
	}
}

func TestACanaryWithoutATestHasTheOldVersionsLimit(t *testing.T) {
	old := providers.Target{Instance: "old", Cohort: "old"}
	canary := providers.Target{Instance: "canary", Cohort: "new"}
	p := poolOf(PoolConfig{}, old)
	p.find(keyOf(old)).gate.measured.Requests = 3
	p.set(2, []providers.Target{old, canary})
	if limit := p.find(keyOf(canary)).gate.limit.Load(); limit != 3 {
		t.Errorf("its limit is %d", limit)
	}
}

func TestOnlyALighterGroupGetsNoOverflow(t *testing.T) {
	for name, c := range map[string]struct {
		other providers.Target
		want  int // of 20 requests, while a request holds the only place of the target with the weight 99
	}{
		"a trial":           {providers.Target{Group: "trial", Weight: 1}, 0},
		"an equal group":    {providers.Target{Group: "green", Weight: 99}, 20},
		"a smaller sibling": {providers.Target{Weight: 1}, 20},
	} {
		c.other.Instance = "other"
		p := limitedTo(providers.Target{Instance: "stable", Weight: 99}, c.other)
		p.find(keyOf(providers.Target{Instance: "stable"})).gate.enter()
		taken := 0
		for range 20 {
			if got, _ := p.rest.take(preference{}); got != nil {
				p.release(got)
				taken++
			}
		}
		if taken != c.want {
			t.Errorf("%s took %d requests, want %d", name, taken, c.want)
		}
	}
}

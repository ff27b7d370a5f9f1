package builtin

import (
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// stickySite has three instances and no refresh.
func stickySite(t *testing.T) *site {
	t.Helper()
	s := newSite(t, autoscaling.AffinityInstance, "v1", "v1", "v1")
	s.endRefresh()
	return s
}

// staysWith returns the instance that serves the browser's next requests.
func (b *browser) staysWith() string {
	b.site.t.Helper()
	instance := b.send("/socket").header.Get("Instance")
	for range 6 {
		got := b.send("/socket")
		if got.header.Get("Instance") != instance || len(got.cookies) > 0 {
			b.site.t.Fatalf("a client of %s got %+v", instance, got)
		}
	}
	return instance
}

func TestAClientStaysWithItsInstanceUntilThatFails(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(s *site, n int){
		"marked": func(s *site, n int) {
			s.change(func(m int, given *providers.Target) { given.Unhealthy = m == n })
		},
		"dead": func(s *site, n int) { s.backends[n].stop() },
		"gone": func(s *site, n int) {
			s.targets = append(s.targets[:n:n], s.targets[n+1:]...)
			s.change(func(int, *providers.Target) {})
		},
	} {
		s := stickySite(t)
		b := s.browser()
		first := b.staysWith()
		fail(s, int(first[2]-'0'))
		if second := b.staysWith(); second == first || second == "" {
			t.Errorf("%s: the client has moved from %s to %q", name, first, second)
		}
	}
}

func TestADrainingInstanceKeepsItsClientsUntilTheyAreQuiet(t *testing.T) {
	t.Parallel()
	s := stickySite(t)
	b := s.browser()
	own := b.staysWith()
	s.change(func(_ int, given *providers.Target) { given.Drain = given.Instance == own })
	if got := b.staysWith(); got != own {
		t.Errorf("the client has moved from %s to %s", own, got)
	}
	for range 6 {
		if s.browser().staysWith() == own {
			t.Error("a new client got the draining instance")
		}
	}
	for _, node := range s.nodes {
		draining := node.pools[web].find(keyOf(s.targets[own[2]-'0']))
		soon(t, "the requests have ended", func() bool { return draining.open.Load() == 0 })
		draining.neededAt.Store(time.Now().UnixNano())
		if open(node, own) != 1 {
			t.Error("the drain has ended")
		}
		draining.neededAt.Add(-int64(lingerTime))
		if open(node, own) != 0 {
			t.Error("the drain goes on")
		}
		draining.neededAt.Store(time.Now().UnixNano())
	}
	s.change(func(_ int, given *providers.Target) { given.Drain = true })
	if open(s.nodes[0], own) != 0 {
		t.Error("the drain goes on while no instance serves")
	}
}

func TestANewClientGoesToTheInstanceWithTheFewestOpenRequests(t *testing.T) {
	sticky := func(instance string) providers.Target {
		return providers.Target{Instance: instance, Cohort: instance, Affinity: autoscaling.AffinityInstance}
	}
	p := poolOf(PoolConfig{}, sticky("a"), sticky("b"), sticky("added"))
	for _, instance := range []string{"a", "b"} {
		p.find(keyOf(sticky(instance))).open.Store(10) // WebSockets
	}
	if got := spread(p, 10, "added"); got["added"] != 10 {
		t.Errorf("new clients went to %v", got)
	}
}

func TestAClientWaitsForItsInstanceIfThatIsFullOrNotCheckedYet(t *testing.T) {
	own := providers.Target{Instance: "own", Affinity: autoscaling.AffinityInstance, Concurrency: 1}
	other := providers.Target{Instance: "other", Affinity: autoscaling.AffinityInstance, Concurrency: 1}
	p := poolOf(PoolConfig{}, own, other)
	p.observe(keyOf(other), providers.TargetHealthy)
	p.observe(keyOf(own), providers.TargetUnhealthy) // it was still starting
	pref := preference{home: tagOf("", "instance", "own"), stickiness: stickyFirm}
	if got, _ := p.rest.take(pref); got == nil || got.key.instance != "own" {
		t.Fatalf("the client got %v", got)
	}
	if got, busy := p.rest.take(pref); got != nil || !busy {
		t.Errorf("the next request got %v", got)
	}
}

func TestAStaticFileDoesNotMoveAClient(t *testing.T) {
	t.Parallel()
	if got := stickySite(t).get("/app-v1.js"); got.status != http.StatusOK || len(got.cookies) > 0 {
		t.Errorf("a cache that removes cookies got %+v", got)
	}
}

package builtin

import (
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

func TestRequestsThatFailInTheQueueAreErrorsOfTheServingVersion(t *testing.T) {
	t.Parallel()
	inRefresh := func(given *providers.Target) { given.Cohort = "new" }
	errorsOf := func(s *Server) uint64 { return s.Report()[0].Cohorts["new"].Errors }
	t.Run("clients give up", func(t *testing.T) {
		t.Parallel()
		s, _, _ := occupied(t, PoolConfig{}, inRefresh)
		giveUp(t, s)
		soon(t, "five errors are counted", func() bool { return errorsOf(s) == 5 })
	})
	t.Run("the timeout ends", func(t *testing.T) {
		t.Parallel()
		s, _, _ := occupied(t, PoolConfig{}, func(given *providers.Target) {
			inRefresh(given)
			given.QueueTimeout = 50 * time.Millisecond
		})
		status := visitWith(t, s, "/late", "").status(t)
		if status != http.StatusServiceUnavailable || errorsOf(s) != 1 {
			t.Errorf("status %d, and %d errors", status, errorsOf(s))
		}
	})
	t.Run("a client waits", func(t *testing.T) {
		t.Parallel()
		s, _, stile := occupied(t, PoolConfig{}, inRefresh)
		patient := enqueue(t, s, "/patient", "")
		stile.pass(2)
		if status := patient.status(t); status != http.StatusOK || errorsOf(s) != 0 {
			t.Errorf("status %d, and %d errors", status, errorsOf(s))
		}
	})
}

func TestTheLastTargetServesTheQueueWhileItDrains(t *testing.T) {
	t.Parallel()
	s, w, stile := occupied(t, PoolConfig{}, nil)
	waiting := []visitor{enqueue(t, s, "/second", "x"), enqueue(t, s, "/third", "")}
	draining := withConcurrency(w.backend, 1)
	draining.Drain = true
	s.SetTargets(web, 2, []providers.Target{draining})
	if got := open(s, "a"); got != 3 {
		t.Fatalf("the drain waits for %d requests, want 3", got)
	}
	stile.pass(3)
	for _, v := range waiting {
		if status := v.status(t); status != http.StatusOK {
			t.Errorf("status %d", status)
		}
	}
}

func TestANewVersionGetsItsShareWhileTheOldOneHasRoom(t *testing.T) {
	const newer, older = "g/1" + providers.NewCohortSuffix, "g/1/old"
	for name, c := range map[string]struct {
		slow, other providers.Target // no request on the slow one ends
		isOtherFull bool
		want        int32 // requests on the slow one, of 20
	}{
		"a slow canary":      {slow: providers.Target{Cohort: newer}, other: providers.Target{Cohort: older}, want: 10},
		"a slow old version": {slow: providers.Target{Cohort: older}, other: providers.Target{Cohort: newer}, want: 1},
		"its own version has room": {
			slow: providers.Target{Cohort: newer}, other: providers.Target{Cohort: newer}, want: 1,
		},
		"a fixed concurrency": {
			slow: providers.Target{Cohort: newer, Concurrency: 1}, other: providers.Target{Cohort: older}, want: 1,
		},
		"an overload": {
			slow: providers.Target{Cohort: newer}, other: providers.Target{Cohort: older}, isOtherFull: true, want: 1,
		},
	} {
		c.slow.Instance = "slow"
		c.other.Instance = "other"
		p := poolOf(PoolConfig{}, c.slow, c.other)
		for _, each := range p.targets {
			each.gate.inherit(1)
			each.gate.test.running = true // so that none starts
		}
		for range 20 {
			got, _ := p.rest.takeImmediately(preference{})
			if got != nil && got.key.instance == "other" && !c.isOtherFull {
				p.release(got)
			}
		}
		if got := p.find(keyOf(c.slow)).open.Load(); got != c.want {
			t.Errorf("%s: the slow target has %d requests, want %d", name, got, c.want)
		}
	}
}

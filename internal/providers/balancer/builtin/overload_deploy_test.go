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

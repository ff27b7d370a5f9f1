package builtin

import (
	"maps"
	"net/http"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

func TestOutcomesAreCountedForEachInstance(t *testing.T) {
	s := serve(t, PoolConfig{})
	for n, c := range []struct {
		handler http.HandlerFunc
		want    autoscaling.TaskCounts
	}{
		{http.NotFound, autoscaling.TaskCounts{Ended: 2}},
		{func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }, autoscaling.TaskCounts{Ended: 2, Failed: 2}},
		{func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, autoscaling.TaskCounts{Ended: 2, Failed: 2}},
	} {
		target := startBackend(t, "i-1", c.handler).target()
		s.SetTargets(web, uint64(n+1), []providers.Target{target})
		s.pools[web].observe(keyOf(target), providers.TargetHealthy)
		ask(t, s, http.MethodPost, "x")
		ask(t, s, http.MethodPost, "x")
		got := outcomesOf(s.Report()[0].By("n1", true))
		if !maps.Equal(got, map[string]autoscaling.TaskCounts{"i-1": c.want}) {
			t.Errorf("case %d: got %v, want %v", n, got, c.want)
		}
		soon(t, "no request is open", func() bool { return open(s, "i-1") == 0 })
	}
}

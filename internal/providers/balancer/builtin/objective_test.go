package builtin

import (
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

const shopUID = "shop"

func setObjective(s *Server, o Objective) { s.SetGroups(web, []Group{{UID: shopUID, Objective: o}}) }

func scores(s *Server) providers.Responses { return s.Report()[0].Responses[shopUID] }

// serveShop serves a group whose instances all have this handler.
func serveShop(t *testing.T, config PoolConfig, o Objective, handler http.Handler, instances ...string) *Server {
	t.Helper()
	s := serve(t, config)
	setObjective(s, o)
	var targets []providers.Target
	for _, instance := range instances {
		target := startBackend(t, instance, handler).target()
		target.Group = shopUID
		targets = append(targets, target)
	}
	s.SetTargets(web, 1, targets)
	soon(t, "the targets are admitted", func() bool { return admitted(s) == len(targets) })
	return s
}

func TestWitnessIsCountedApartAndCountsEndWithTheirTargets(t *testing.T) {
	s := serveShop(t, PoolConfig{}, Objective{time.Minute, "w", true}, named("any"), "a", "w")
	for range 4 {
		ask(t, s, http.MethodGet, "")
	}
	setObjective(s, Objective{time.Nanosecond, "w", false})
	for range 4 {
		ask(t, s, http.MethodGet, "")
	}
	got, want := scores(s), providers.ResponseCounts{Requests: 6, Slow: 4}
	if got.Witness.Requests != 2 || got.ByInstance["w"].Requests != 0 || got.ByInstance["a"] != want {
		t.Errorf("counted %+v", got)
	}
	s.SetTargets(web, 2, nil)
	ask(t, s, http.MethodGet, "")
	if got := scores(s).ByInstance; len(got) != 1 || got[""].Failed != 1 {
		t.Errorf("without targets: %+v", got)
	}
	setObjective(s, Objective{})
	if got := s.Report()[0].Responses; got != nil {
		t.Errorf("without an objective: %+v", got)
	}
}

package builtin

import (
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

func TestErrorsAndFailedAttemptsCountForTheirCohorts(t *testing.T) {
	s := serve(t, PoolConfig{})
	broken := startBackend(t, "i-old", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	old, gone := broken.target(), providers.Target{Instance: "i-new", Address: freshHost(), Port: targetPort, Cohort: "new"}
	old.Cohort = "old"
	s.SetTargets(web, 1, []providers.Target{gone})
	ask(t, s, http.MethodGet, "")
	if c := s.Report()[0].Cohorts["new"]; c.Requests != 0 {
		t.Errorf("before the first passed check: %d errors of %d", c.Errors, c.Requests)
	}
	s.pools[web].observe(keyOf(gone), providers.TargetHealthy)
	ask(t, s, http.MethodGet, "")
	s.SetTargets(web, 2, []providers.Target{old, gone})
	for range 4 {
		ask(t, s, http.MethodGet, "")
	}
	counts := s.Report()[0].Cohorts
	if c := counts["old"]; c.Requests != 4 || c.Errors != 4 {
		t.Errorf("old: %d errors of %d", c.Errors, c.Requests)
	}
	if c := counts["new"]; c.Requests == 0 || c.Errors != c.Requests {
		t.Errorf("new: %d errors of %d", c.Errors, c.Requests)
	}
	old.Cohort = ""
	s.SetTargets(web, 3, []providers.Target{old})
	if counts := s.Report()[0].Cohorts; len(counts) > 0 {
		t.Errorf("cohorts without targets are kept: %v", counts)
	}
}

func TestTargetThatHangsHasErrors(t *testing.T) {
	s := serve(t, PoolConfig{})
	hangs := startBackend(t, "i-new", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })).target()
	hangs.Cohort = "new"
	s.SetTargets(web, 1, []providers.Target{hangs})
	client := http.Client{Timeout: 2 * hangTime}
	if response, err := client.Get("http://" + s.Addr(web)); err == nil {
		_ = response.Body.Close()
		t.Fatal(response.Status)
	}
	for end := time.Now().Add(time.Minute); s.Report()[0].Cohorts["new"].Errors != 1; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("counted %+v", s.Report()[0].Cohorts)
		}
	}
}

package haproxy

import (
	"io"
	"maps"
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

func TestOutcomesOfEachInstanceStartAgainAfterAReload(t *testing.T) {
	tier.Real(t)
	p, b := startMaster(t)
	failing := func(fail http.HandlerFunc) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/work" {
				fail(w, r)
			}
		}
	}
	set(t, b, 1,
		backend(t, "i-good", failing(http.NotFound)),
		backend(t, "i-500", failing(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) })),
		backend(t, "i-cut", failing(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })),
		backend(t, "i-half", failing(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "100")
			_ = http.NewResponseController(w).Flush()
			time.Sleep(100 * time.Millisecond) // HAProxy passes the head on
		})),
	)
	awaitTraffic(t, p, "i-500", "i-cut", "i-good", "i-half")
	before := trafficOf(t, b, "http").Outcomes
	for range 8 {
		reply, err := p.client("http", false).Get("http://pool/work")
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, reply.Body) // one is cut off
		_ = reply.Body.Close()
	}
	want := map[string]autoscaling.TaskCounts{
		"i-good": before["i-good"].Plus(autoscaling.TaskCounts{Ended: 2}),
		"i-500":  before["i-500"].Plus(autoscaling.TaskCounts{Ended: 2, Failed: 2}),
		"i-half": before["i-half"].Plus(autoscaling.TaskCounts{Ended: 2, Failed: 2}),
		"i-cut":  before["i-cut"].Plus(autoscaling.TaskCounts{Ended: 2, Failed: 2}),
	}
	eventually(t, "each instance has two more", func() bool { return maps.Equal(trafficOf(t, b, "http").Outcomes, want) })
	p.reload(t)
	zero := map[string]autoscaling.TaskCounts{"i-good": {}, "i-500": {}, "i-cut": {}, "i-half": {}}
	eventually(t, "the counts are 0", func() bool { return maps.Equal(trafficOf(t, b, "http").Outcomes, zero) })
}

func TestBackendThatBindsRequestsIsSticky(t *testing.T) {
	tier.Real(t)
	for lines, want := range map[string]bool{
		"balance leastconn": false, "balance random": false,
		"balance source": true, "balance uri": true, "balance hdr(host)": true, "cookie id insert dynamic": true,
		"stick-table type ip size 1k\nstick on src": true,
	} {
		p := startWith(t, lines, "hash-type consistent")
		if got := trafficOf(t, balancerOf(t, p), "http").IsSticky; got != want {
			t.Errorf("%q: sticky is %v", lines, got)
		}
		p.kill()
	}
}

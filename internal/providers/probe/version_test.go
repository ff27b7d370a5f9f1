package probe

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

func TestAVersionFailsOnlyIfEachResponseDoes(t *testing.T) {
	status := func(code int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
	}
	var turns atomic.Int32
	for name, c := range map[string]struct {
		handler  http.HandlerFunc
		want     autoscaling.ProbeResult
		requests int32
	}{
		"200": {status(200), autoscaling.ProbeResponds, 5},
		"401": {status(401), autoscaling.ProbeResponds, 5},
		"404": {status(404), autoscaling.ProbeResponds, 5},
		"500": {status(500), autoscaling.ProbeFails, 5},
		"a redirect is not followed": {func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "/login", http.StatusFound)
		}, autoscaling.ProbeResponds, 5},
		"500 behind a redirect to HTTPS": {func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("X-Forwarded-Proto") == "https" {
				w.WriteHeader(500)
				return
			}
			http.Redirect(w, r, "https://shop.test/", http.StatusFound)
		}, autoscaling.ProbeFails, 10},
		"no response": {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, autoscaling.ProbeFails, 5},
		"half a body": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "100000")
			io.WriteString(w, strings.Repeat("x", 50000))
		}, autoscaling.ProbeFails, 5},
		"every other fails": {func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(200 + 300*int(turns.Add(1)%2))
		}, autoscaling.ProbeUnclear, 2},
	} {
		var requests atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Host == "shop.test" && r.URL.Path == "/api/" {
				requests.Add(1)
			}
			c.handler(w, r)
		}))
		got, last := Version(t.Context(), server.Listener.Addr().String(), Request{Path: "/api/", Host: "shop.test"})
		server.Close()
		if got != c.want || requests.Load() != c.requests {
			t.Errorf("%s: %q after %d requests (%s), want %q after %d", name, got, requests.Load(), last, c.want, c.requests)
		}
	}
}

func TestAVersionThatCannotBeReachedIsUnclear(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	server.Close()
	if got, last := Version(t.Context(), server.Listener.Addr().String(), Request{Path: "/"}); got != autoscaling.ProbeUnclear {
		t.Errorf("%q (%s)", got, last)
	}
}

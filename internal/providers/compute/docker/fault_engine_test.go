package docker

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

// stubborn is an engine without a network, whose calls hang if their path ends with a suffix. Its containers have failed.
type stubborn struct {
	suffix  string
	failing string // the suffix of calls that get an internal error
	hung    atomic.Int32
	changes atomic.Int32
}

func (s *stubborn) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	if r.Method == http.MethodPost || r.Method == http.MethodDelete {
		s.changes.Add(1)
	}
	switch path := r.URL.Path; {
	case s.failing != "" && strings.HasSuffix(path, s.failing):
		w.WriteHeader(http.StatusInternalServerError)
		io.WriteString(w, `{"message": "out of order"}`)
	case strings.HasSuffix(path, s.suffix):
		s.hung.Add(1)
		<-r.Context().Done()
		return nil, r.Context().Err()
	case strings.HasSuffix(path, "/logs"):
		io.WriteString(w, "2026-12-24T00:00:02Z no database\n")
	case r.Method == http.MethodGet && strings.Contains(path, "/volumes/"):
		w.WriteHeader(http.StatusNotFound)
		io.WriteString(w, `{"message": "no such volume"}`)
	case strings.HasSuffix(path, "/networks"):
		w.WriteHeader(http.StatusForbidden)
	default:
		io.WriteString(w, `{"Id": "c1", "Config": {"Tty": true}, "HostConfig": {},
			"State": {"Status": "exited", "ExitCode": 1, "StartedAt": "2026-12-24T00:00:01Z"}}`)
	}
	return w.Result(), nil
}

func (s *stubborn) engine(t *testing.T) *engine {
	c, err := client.New(client.WithHTTPClient(&http.Client{Transport: s}), client.WithAPIVersion("1.44"))
	if err != nil {
		t.Fatal(err)
	}
	e := &engine{host: testHost}
	e.latest.Store(c)
	return e
}

func TestOutputThatCannotBeKeptLeavesTimeForTheRemoval(t *testing.T) {
	for _, suffix := range []string{"/logs", "/volumes/create"} {
		for _, limit := range []time.Duration{5 * time.Second, time.Minute} {
			bubble.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				defer cancel()
				s := &stubborn{suffix: suffix}
				s.engine(t).keepOutput(ctx, testInstance, &container.InspectResponse{ID: "c1", Config: &container.Config{Tty: true}})
				if ctx.Err() != nil || s.hung.Load() != 1 {
					t.Errorf("%s hung %d times, and the call of %s has the error %v", suffix, s.hung.Load(), limit, ctx.Err())
				}
			})
		}
	}
}

func TestLogsThatHangDoNotFailAListing(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		s := &stubborn{suffix: "/logs"}
		e := s.engine(t)
		reason := func(ctx context.Context, n int) string {
			m, err := e.summarize(ctx, ownedContainer{container.Summary{ID: fmt.Sprint("c", n), State: "exited"}, entry{instance: "i-1"}})
			if err != nil || ctx.Err() != nil {
				t.Fatalf("container %d: %v, %v", n, err, ctx.Err())
			}
			return m.Message
		}
		for n := range 50 {
			if got := reason(ctx, n); got != "exit status 1" {
				t.Errorf("listed with %q", got)
			}
		}
		s.suffix = "/none"
		time.Sleep(hungLogsPause)
		if got := reason(t.Context(), 50); got != `exit status 1; last output: "no database"` {
			t.Errorf("later listed with %q", got)
		}
	})
}

// Its logs would stay unbounded for as long as the container lives.
func TestNoContainerIsMadeWhileTheLogDriverIsUnknown(t *testing.T) {
	s := &stubborn{suffix: "/none", failing: "/info"}
	e := s.engine(t)
	e.changes = make(providers.Semaphore, 1)
	e.relayImage = "haproxy"
	_, err := e.recreateRelay(t.Context(), relay{name: "db"})
	if err == nil || !strings.Contains(err.Error(), "out of order") || s.changes.Load() > 0 {
		t.Errorf("%d changes, error %v", s.changes.Load(), err)
	}
}

// Proxies for the engine's socket allow only some parts of its API.
func TestAListingNeedsNoAccessToNetworks(t *testing.T) {
	var l providers.Listing
	if err := (&stubborn{suffix: "/none"}).engine(t).addNetworks(t.Context(), &l, nil); err != nil || len(l.Networks) > 0 {
		t.Errorf("networks %v, error %v", l.Networks, err)
	}
}

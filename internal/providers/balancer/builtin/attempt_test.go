package builtin

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

func TestAttemptsCountToTheEndOfTheirResponses(t *testing.T) {
	const (
		half    = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\na"
		chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n"
		// requests, errors, client errors, stalled, resumed, abandoned
		fine, stalled, resumed, abandoned = "1 0 0 0 0 0", "1 0 0 1 0 0", "1 0 0 1 1 0", "1 1 0 1 0 1"
	)
	for name, c := range map[string]struct {
		first, waiting string // what the target sends first, and the counts then
		rest, ended    string // without a rest, the client leaves
	}{
		"hangs before the head": {"", stalled, "", abandoned},
		"hangs in the body":     {half, stalled, "", abandoned},
		"hangs between chunks":  {chunked, stalled, "", abandoned},
		"cut":                   {"", stalled, half, "1 1 0 1 1 0"},
		"long poll":             {"", stalled, half + "b", resumed},
		"slow download":         {half, stalled, "b", resumed},
		"event stream":          {"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n", fine, "data", fine},
		"WebSocket":             {"HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n", fine, "data", fine},
		"not found":             {"", stalled, "HTTP/1.1 404 No\r\n\r\n", "1 0 1 1 1 0"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, rest := serve(t, PoolConfig{}), make(chan string, 1)
			defer close(rest)
			target := startBackend(t, "i-new", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/page" {
					conn, _, _ := http.NewResponseController(w).Hijack()
					defer conn.Close()
					io.WriteString(conn, c.first)
					io.WriteString(conn, <-rest)
				}
			})).target()
			target.Cohort = "new"
			s.SetTargets(web, 1, []providers.Target{target})
			ctx, leave := context.WithCancel(t.Context())
			defer leave()
			request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.Addr(web)+"/page", nil)
			request.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}}
			done := make(chan struct{})
			go func() {
				defer close(done)
				if response, err := http.DefaultClient.Do(request); err == nil {
					io.Copy(io.Discard, response.Body)
					response.Body.Close()
				}
			}()
			await := func(want string) {
				t.Helper()
				for end := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
					n := s.Report()[0].Cohorts["new"]
					if got := fmt.Sprint(n.Requests, n.Errors, n.ClientErrors, n.Stalled, n.Resumed, n.Abandoned); got == want {
						return
					} else if time.Now().After(end) {
						t.Fatalf("counted %s, want %s", got, want)
					}
				}
			}
			await(c.waiting)
			if c.rest == "" {
				leave()
			} else {
				rest <- c.rest
			}
			<-done
			await(c.ended)
			unanswered := c.first+c.rest == ""
			for end := time.Now().Add(time.Minute); (s.Report()[0].Unanswered == 1) != unanswered; time.Sleep(10 * time.Millisecond) {
				if time.Now().After(end) {
					t.Fatalf("%d requests are unanswered", s.Report()[0].Unanswered)
				}
			}
			if n := s.Report()[0].Errors; n != 0 {
				t.Errorf("the metric has %d errors", n)
			}
		})
	}
}

func TestAnAttemptStallsOnlyAfterItsUpload(t *testing.T) {
	t.Parallel()
	s := serve(t, PoolConfig{})
	target := startBackend(t, "i-new", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			io.Copy(io.Discard, r.Body)
			<-r.Context().Done()
		}
	})).target()
	target.Cohort = "new"
	s.SetTargets(web, 1, []providers.Target{target})
	conn, err := net.Dial("tcp", s.Addr(web))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	stalled := func() bool { return s.Report()[0].Cohorts["new"].Stalled > 0 }
	io.WriteString(conn, "POST / HTTP/1.1\r\nHost: web\r\nContent-Length: 2\r\n\r\na")
	if time.Sleep(hangTime * 3 / 2); stalled() {
		t.Error("the client's pause counts against the target")
	}
	io.WriteString(conn, "b")
	for end := time.Now().Add(time.Minute); !stalled(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the target's silence does not count")
		}
	}
}

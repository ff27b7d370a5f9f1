package builtin

import (
	"context"
	"net/http"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Held requests arrive together, and overflow a small backlog. The kernel then drops their first packet.
func TestHeldRequestFailsOnlyIfItsLastAttemptDoes(t *testing.T) {
	for _, mode := range []Mode{ModeHTTP, ModeTCP} {
		for _, lost := range []int32{1, maxAttempts} {
			s := serve(t, PoolConfig{Mode: mode})
			p := s.pools[web]
			s.SetGroups(web, []Group{{UID: "g", HasGaps: true}})
			first := exclusiveTarget(1)
			s.SetTargets(web, 1, []providers.Target{first})
			p.observe(keyOf(first), providers.TargetHealthy)
			next := startBackend(t, "i-new", named("i-new")).target()
			next.Group = "g"
			next.Cohort = "new"
			s.SetTargets(web, 2, slices.Concat(drained(first), drained(next)))
			var dials atomic.Int32
			p.find(keyOf(next)).dialer.ControlContext = func(context.Context, string, string, syscall.RawConn) error {
				if dials.Add(1) <= lost {
					return os.ErrDeadlineExceeded
				}
				return nil
			}
			answered := make(chan string)
			go func() {
				c := &client{addr: s.Addr(web)}
				defer c.close()
				_, text, _ := c.do(http.MethodPost, "x")
				answered <- text
			}()
			for !p.holder.holdsFor(p.rest) {
				select {
				case text := <-answered:
					t.Fatalf("the request was not held: %q", text)
				case <-time.After(time.Millisecond):
				}
			}
			s.SetTargets(web, 3, []providers.Target{next})
			p.observe(keyOf(next), providers.TargetHealthy)
			isServed := <-answered == "POST x"
			if c := s.Report()[0].Cohorts["new"]; isServed != (lost == 1) || (c.Errors == 0) != isServed {
				t.Errorf("%s with %d lost: served %v, with %d errors", mode, lost, isServed, c.Errors)
			}
		}
	}
}

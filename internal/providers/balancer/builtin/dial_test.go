package builtin

import (
	"context"
	"net/http"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

func TestOnlyTargetIsDialedOnceMoreAfterATimeout(t *testing.T) {
	for _, mode := range []Mode{ModeHTTP, ModeTCP} {
		for _, lost := range []int32{1, maxAttempts} {
			s := serve(t, PoolConfig{Mode: mode})
			only := startBackend(t, "i-1", named("i-1")).target()
			s.SetTargets(web, 1, []providers.Target{only})
			var dials atomic.Int32
			p := s.pools[web]
			p.mu.Lock()
			target := p.targets[keyOf(only)]
			p.mu.Unlock()
			target.dialer.ControlContext = func(ctx context.Context, _, _ string, _ syscall.RawConn) error {
				deadline, _ := ctx.Deadline()
				outlastsStall := time.Until(deadline) > dialTimeout
				if dials.Add(1) <= lost || !outlastsStall {
					return os.ErrDeadlineExceeded
				}
				return nil
			}
			target.draining.Store(false) // publishes the dialer: each request reads this first
			c := &client{addr: s.Addr(web)}
			_, text, err := c.do(http.MethodPost, "x")
			c.close()
			if served := text == "POST x"; served != (lost == 1) || dials.Load() != 2 {
				t.Errorf("%s with %d lost: %q, %v after %d dials, want 2", mode, lost, text, err, dials.Load())
			}
		}
	}
}

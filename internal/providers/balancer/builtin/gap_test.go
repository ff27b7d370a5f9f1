package builtin

import (
	"errors"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

func exclusiveTarget(n int) providers.Target {
	target := at(n)
	target.Group = "g"
	return target
}

// exclusivePool returns a pool without a listener, whose exclusive group has a healthy target.
func exclusivePool() (*pool, providers.Target) {
	first := exclusiveTarget(1)
	p := limitedPool(0)
	p.holder.hurry = func() {}
	p.setGroups([]Group{{UID: "g", HasGaps: true}})
	p.set(2, []providers.Target{first})
	p.observe(keyOf(first), providers.TargetHealthy)
	return p, first
}

func drained(target providers.Target) []providers.Target {
	target.Drain = true
	return []providers.Target{target}
}

func wantWait(t *testing.T, p *pool, want time.Duration, wantErr error) {
	t.Helper()
	start := time.Now()
	v := p.arrive("", "/", nil)
	defer v.leaveRoute()
	target, err := v.acquire(t.Context(), preference{})
	if err == nil {
		v.releaseTarget(target)
	}
	if !errors.Is(err, wantErr) || time.Since(start) != want {
		t.Errorf("%v after %s, want %v after %s", err, time.Since(start), wantErr, want)
	}
}

func TestARequestIsHeldUntilTheNextExclusiveInstanceIsHealthy(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p, first := exclusivePool()
		second := exclusiveTarget(2)
		p.set(3, drained(first))
		time.AfterFunc(time.Second, func() { p.set(4, []providers.Target{second}) })
		time.AfterFunc(20*time.Second, func() { p.observe(keyOf(second), providers.TargetHealthy) })
		wantWait(t, p, 20*time.Second, nil)

		p.set(5, nil) // it has crashed
		wantWait(t, p, 0, errNoTarget)
	})
}

func TestALongGapHoldsNothing(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p, first := exclusivePool()
		p.set(3, drained(first))
		p.set(4, nil)
		wantWait(t, p, gapHoldTimeout, errNoTarget)
		time.Sleep(20 * time.Second)
		wantWait(t, p, 10*time.Second, errNoTarget)
		wantWait(t, p, 0, errNoTarget)
	})
}

func TestOnlyAPlannedStopIsAGap(t *testing.T) {
	for name, stop := range map[string]func(*pool, providers.Target){
		"a crash": func(p *pool, _ providers.Target) { p.set(3, nil) },
		"a silent host": func(p *pool, first providers.Target) {
			p.observe(keyOf(first), providers.TargetUnhealthy)
			p.set(3, drained(first))
		},
		"a failed probe": func(p *pool, first providers.Target) {
			first.Unhealthy = true
			p.set(3, drained(first))
		},
		"size 0 during the gap": func(p *pool, first providers.Target) {
			p.set(3, drained(first))
			p.setGroups([]Group{{UID: "g"}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				p, first := exclusivePool()
				stop(p, first)
				wantWait(t, p, 0, errNoTarget)
			})
		})
	}
}

func TestOnlyRequestsProlongTheDrainOfAGap(t *testing.T) {
	s := serve(t, PoolConfig{})
	s.SetGroups(web, []Group{{UID: "g", HasGaps: true}})
	target := startBackend(t, "i-1", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/events":
			_ = http.NewResponseController(w).Flush()
		case "/socket":
			conn, _, _ := http.NewResponseController(w).Hijack()
			defer conn.Close()
			_, _ = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n")
			_, _ = io.Copy(conn, conn)
			return
		}
		<-r.Context().Done()
	})).target()
	target.Group = "g"
	s.SetTargets(web, 1, []providers.Target{target})
	soon(t, "the target is admitted", s.pools[web].rest.hasAdmitted)
	sendText(t, s, getOf("/events"))
	sendText(t, s, "GET /socket HTTP/1.1\r\nHost: web\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n")
	sendText(t, s, getOf("/slow"))
	soon(t, "all are open", func() bool { return open(s, "i-1") == 3 })
	s.SetTargets(web, 2, drained(target))
	until(t, s, "only the slow request counts", func() bool { return open(s, "i-1") == 1 })
}

func TestEndlessStreamsAreClosedWhenTheirTargetLeavesInAGap(t *testing.T) {
	s := serve(t, PoolConfig{})
	s.SetGroups(web, []Group{{UID: "g", HasGaps: true}})
	ended := make(chan string, 3)
	finish := make(chan struct{})
	target := startBackend(t, "i-1", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/events":
			w.Header().Set("Content-Type", "text/event-stream")
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
			ended <- r.URL.Path
		case "/socket":
			conn, _, _ := http.NewResponseController(w).Hijack()
			defer conn.Close()
			_, _ = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n")
			_, _ = io.Copy(conn, conn)
			ended <- r.URL.Path
		case "/download":
			_ = http.NewResponseController(w).Flush()
			select {
			case <-finish:
				_, _ = io.WriteString(w, "the rest")
			case <-r.Context().Done():
			}
		}
	})).target()
	target.Group = "g"
	s.SetTargets(web, 1, []providers.Target{target})
	soon(t, "the target is admitted", s.pools[web].rest.hasAdmitted)
	sendText(t, s, getOf("/events"))
	sendText(t, s, "GET /socket HTTP/1.1\r\nHost: web\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n")
	download := sendText(t, s, getOf("/download"))
	soon(t, "all are open", func() bool { return open(s, "i-1") == 3 })
	s.SetTargets(web, 2, drained(target))
	until(t, s, "the drain is over", func() bool { return open(s, "i-1") == 0 })
	if len(ended) > 0 {
		t.Fatalf("%s has ended during the drain", <-ended)
	}
	s.SetTargets(web, 3, nil)
	soon(t, "the program sees both streams end", func() bool { return len(ended) == 2 })
	close(finish)
	wantResponse(t, download, http.StatusOK, "the rest")
}

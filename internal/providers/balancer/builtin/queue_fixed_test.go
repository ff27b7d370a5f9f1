package builtin

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

// limitedPool returns a pool without a listener.
func limitedPool(limit int, targets ...providers.Target) *pool {
	m, _ := newMetrics(nil)
	p := newPool(web, PoolConfig{MaxRequestsPerTarget: limit}, m.of(web), &bell{})
	p.set(1, targets)
	return p
}

// offerTooMuch offers 100 requests a second for a minute to three targets that serve 20 each, one after the other and also
// for clients that have left. A client waits for 5 s. It returns the shares that were served and rejected immediately.
func offerTooMuch(t *testing.T, limit int) (served, immediate float64) {
	const requests = 6000
	var good, quick atomic.Int32
	bubble.Test(t, func(t *testing.T) {
		p := limitedPool(limit, at(1), at(2), at(3))
		cores := map[*target]chan struct{}{}
		for _, target := range p.targets {
			cores[target] = make(chan struct{}, 1)
		}
		var clients sync.WaitGroup
		for range requests {
			clients.Go(func() {
				begin := time.Now()
				target, err := p.rest.acquire(t.Context(), preference{})
				if err != nil {
					if waited := time.Since(begin); !errors.Is(err, errBusy) || waited > queueTime {
						t.Errorf("%v after %s", err, waited)
					} else if waited == 0 {
						quick.Add(1)
					}
					return
				}
				defer p.release(target)
				if open := int(target.open.Load()); limit > 0 && open > limit {
					t.Errorf("%d open requests", open)
				}
				cores[target] <- struct{}{}
				time.Sleep(50 * time.Millisecond)
				<-cores[target]
				if time.Since(begin) <= 5*time.Second {
					good.Add(1)
				}
			})
			time.Sleep(10 * time.Millisecond)
		}
		clients.Wait()
	})
	return float64(good.Load()) / requests, float64(quick.Load()) / requests
}

func TestOverloadedTargetsServeWhatTheyCan(t *testing.T) {
	if served, _ := offerTooMuch(t, 0); served > 0.2 {
		t.Errorf("without a limit %.2f are served: the load is no overload", served)
	}
	served, immediate := offerTooMuch(t, 4)
	t.Logf("%.3f served, %.3f rejected immediately", served, immediate)
	if served < 0.59 || immediate < 0.3 {
		t.Error("want 0.6 served, and most of the others rejected immediately")
	}
}

func TestQueueTakesABurstAgainAfterAnOverload(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := limitedPool(1, at(1))
		held, _ := p.rest.acquire(t.Context(), preference{})
		if _, err := p.rest.acquire(t.Context(), preference{}); !errors.Is(err, errBusy) {
			t.Fatalf("got %v at the limit", err)
		}
		time.Sleep(2 * queueTime)
		order := make(chan int, 50)
		for n := range cap(order) {
			go func() {
				target, err := p.rest.acquire(t.Context(), preference{})
				if err != nil {
					t.Errorf("request %d: %v", n, err)
					return
				}
				order <- n
				p.release(target)
			}()
			synctest.Wait()
		}
		p.release(held)
		for want := range cap(order) {
			if got := <-order; got != want {
				t.Errorf("request %d came in place of %d", got, want)
			}
		}
	})
}

func TestWaitingRequestFollowsThePoolAndItsClient(t *testing.T) {
	sick := at(2)
	sick.Unhealthy = true
	for name, test := range map[string]struct {
		change func(p *pool, leave func())
		want   error
		after  time.Duration
	}{
		"a target comes":            {func(p *pool, _ func()) { p.set(2, []providers.Target{at(1), at(2)}) }, nil, 0},
		"an unhealthy target comes": {func(p *pool, _ func()) { p.set(2, []providers.Target{at(1), sick}) }, errBusy, queueTime},
		"the last target goes":      {func(p *pool, _ func()) { p.set(2, nil) }, errNoTarget, 0},
		"the client leaves":         {func(_ *pool, leave func()) { leave() }, context.Canceled, 0},
	} {
		bubble.Test(t, func(t *testing.T) {
			p, begin := limitedPool(1, at(1)), time.Now()
			p.rest.acquire(t.Context(), preference{})
			ctx, leave := context.WithCancel(t.Context())
			defer leave()
			result := make(chan error)
			go func() {
				_, err := p.rest.acquire(ctx, preference{})
				result <- err
			}()
			synctest.Wait()
			test.change(p, leave)
			if err := <-result; !errors.Is(err, test.want) || time.Since(begin) != test.after || p.rest.fixedQueue.waiting.Len() != 0 {
				t.Errorf("%s: %v after %s, want %v after %s", name, err, time.Since(begin), test.want, test.after)
			}
		})
	}
}

func TestRejectedRequestsAreCounted(t *testing.T) {
	for _, mode := range []Mode{ModeHTTP, ModeTCP} {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()
			s, target := serveRaw(t, PoolConfig{Mode: mode, MaxRequestsPerTarget: 1})
			dialRaw(t, s.Addr(web)).send(request("GET /"))
			target.accept(t)
			c := &client{addr: s.Addr(web)}
			defer c.close()
			answer, text, err := c.do(http.MethodPost, "x")
			if mode == ModeTCP && err == nil {
				t.Error("the connection was served")
			} else if mode == ModeHTTP && (err != nil || answer.StatusCode != 503 || answer.Header.Get("Retry-After") != "1" || !strings.Contains(text, "limit")) {
				t.Errorf("got %v, %q, %v", answer, text, err)
			}
			traffic, err := NewBalancer(map[string]PoolConfig{web: {}}, alone{s, "n1"}, nil).Traffic(t.Context(), web)
			if err != nil || traffic[0].Requests != 2 || traffic[0].Rejected != 1 || traffic[0].Open != 1 || measured(s) != 0 {
				t.Errorf("traffic is %+v, %v", traffic, err)
			}
			registry := prometheus.NewRegistry()
			registry.MustRegister(s.pools[web].metrics.rejected)
			if families, err := registry.Gather(); err != nil || families[0].GetMetric()[0].GetCounter().GetValue() != 1 {
				t.Errorf("the metric is %v, %v", families, err)
			}
		})
	}
}

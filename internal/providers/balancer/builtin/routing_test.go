package builtin

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

// quickCheck finds a failure soon. A healthy target may miss its timeout on a busy machine, so tests wait for the result.
var quickCheck = HealthCheck{HTTP: "/healthz", Interval: 10 * time.Millisecond, Timeout: 250 * time.Millisecond, UnhealthyThreshold: 3}

// shares returns how many of the requests each backend has responded to.
func shares(t *testing.T, s *Server, requests int) map[string]int {
	t.Helper()
	counts := map[string]int{}
	for range requests {
		answer, _ := ask(t, s, http.MethodPost, "x")
		counts[answer.Header.Get("Backend")]++
	}
	return counts
}

func awaitRank(t *testing.T, s *Server, target providers.Target, want rank) {
	t.Helper()
	soon(t, fmt.Sprintf("%s has rank %d", target.Instance, want), func() bool { return s.pools[web].find(keyOf(target)).rank() == want })
}

func wantShares(t *testing.T, s *Server, want map[string]int) {
	t.Helper()
	total := 0
	for _, n := range want {
		total += n
	}
	isNear := func(got, want int) bool { return got >= want-1 && got <= want+1 } // the requests may start within a round
	if got := shares(t, s, total); !maps.EqualFunc(got, want, isNear) {
		t.Errorf("requests went to %v, want %v", got, want)
	}
}

// failing responds as named does, and with failure while broken is set.
func failing(name string, broken *atomic.Bool, failure http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if broken.Load() {
			w.Header().Set("Backend", name)
			failure(w, r)
			return
		}
		named(name).ServeHTTP(w, r)
	})
}

func unavailable(w http.ResponseWriter, _ *http.Request) {
	w.WriteHeader(http.StatusServiceUnavailable)
}

func TestTargetThatFailsItsCheckGetsNoRequest(t *testing.T) {
	failures := map[string]http.HandlerFunc{
		"status":  unavailable,
		"hang":    func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
		"close":   func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"refusal": nil,
	}
	for _, mode := range []Mode{ModeHTTP, ModeTCP} {
		for name, failure := range failures {
			t.Run(fmt.Sprintf("%s in mode %s", name, mode), func(t *testing.T) {
				t.Parallel()
				s := serve(t, PoolConfig{Mode: mode, HealthCheck: quickCheck})
				var broken atomic.Bool
				a, b, c := startBackend(t, "a", named("a")), startBackend(t, "b", failing("b", &broken, failure)), startBackend(t, "c", named("c"))
				s.SetTargets(web, 1, []providers.Target{a.target(), b.target(), c.target()})
				soon(t, "all are admitted", func() bool { return admitted(s) == 3 })
				wantShares(t, s, map[string]int{"a": 2, "b": 2, "c": 2})
				if failure == nil {
					b.stop()
				} else {
					broken.Store(true)
				}
				awaitRank(t, s, b.target(), rankUnhealthy)
				wantShares(t, s, map[string]int{"a": 6, "c": 6})
				if failure != nil {
					broken.Store(false)
					awaitRank(t, s, b.target(), rankHealthy)
					wantShares(t, s, map[string]int{"a": 2, "b": 2, "c": 2})
				}
			})
		}
	}
}

func TestAllTargetsAreTriedIfAllFail(t *testing.T) {
	s := serve(t, PoolConfig{HealthCheck: quickCheck})
	var broken atomic.Bool
	broken.Store(true)
	a, b := startBackend(t, "a", failing("a", &broken, unavailable)), startBackend(t, "b", named("b"))
	marked := b.target()
	marked.Unhealthy = true
	s.SetTargets(web, 1, []providers.Target{a.target(), marked})
	awaitRank(t, s, a.target(), rankUnhealthy)
	wantShares(t, s, map[string]int{"a": 1, "b": 1}) // then the status of a counts against it
}

func TestMarkedTargetKeepsItsCountsAndChecks(t *testing.T) {
	s, raw := serveRaw(t, PoolConfig{})
	dialRaw(t, s.Addr(web)).send(request("GET /"))
	raw.accept(t)
	other := startBackend(t, "other", named("other"))
	marked := raw.Target
	marked.Unhealthy = true
	s.SetTargets(web, 2, []providers.Target{marked, other.target()})
	awaitRank(t, s, other.target(), rankHealthy)
	wantShares(t, s, map[string]int{"other": 4})
	raw.Close() // a new check would fail
	s.SetTargets(web, 3, []providers.Target{raw.Target, other.target()})
	health, _, _ := s.checker.status(web, keyOf(raw.Target))
	if rank := s.pools[web].find(keyOf(raw.Target)).rank(); rank != rankHealthy || health != providers.TargetHealthy || open(s, raw.Instance) != 1 {
		t.Errorf("rank %d, %s, %d open; want a healthy target with its request", rank, health, open(s, raw.Instance))
	}
}

func TestHungTargetIsFoundWithoutAPathToCheck(t *testing.T) {
	check := quickCheck
	check.HTTP = ""
	s, hung, good := serve(t, PoolConfig{HealthCheck: check}), listenRaw(t), startBackend(t, "good", named("good"))
	s.SetTargets(web, 1, []providers.Target{hung.Target})
	dialRaw(t, s.Addr(web)).send(request("POST /"))
	awaitRank(t, s, hung.Target, rankUnhealthy)
	s.SetTargets(web, 2, []providers.Target{hung.Target, good.target()})
	wantShares(t, s, map[string]int{"good": 4})
	resumed := &http.Server{Handler: named("resumed")}
	go resumed.Serve(hung)
	defer resumed.Close()
	awaitRank(t, s, hung.Target, rankHealthy)
}

func TestFirstCheckDoesNotHideARequestWithoutResponse(t *testing.T) {
	s, hung := serve(t, PoolConfig{HealthCheck: HealthCheck{Interval: time.Hour}}), listenRaw(t)
	s.SetTargets(web, 1, []providers.Target{hung.Target})
	awaitRank(t, s, hung.Target, rankHealthy)
	target := s.pools[web].find(keyOf(hung.Target))
	target.admitted.Store(false)
	target.asked(time.Now())
	s.pools[web].observe(target.key, providers.TargetHealthy)
	if !target.silentFor(0) {
		t.Error("the check, which only connects, counts as the response to a request")
	}
}

func TestTargetsAreKnownByInstanceAndEndpoint(t *testing.T) {
	s := serve(t, PoolConfig{HealthCheck: quickCheck})
	var broken atomic.Bool
	broken.Store(true)
	sick := startBackend(t, "sick", failing("sick", &broken, unavailable))
	l, err := net.Listen("tcp", sick.host+":8081")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: named("well")}
	go server.Serve(l)
	defer server.Close()
	well := providers.Target{Instance: "well", Address: sick.host, Port: 8081}
	s.SetTargets(web, 1, []providers.Target{sick.target(), well})
	awaitRank(t, s, sick.target(), rankUnhealthy)
	wantShares(t, s, map[string]int{"well": 4})

	moved, heir := well, sick.target() // the two exchange their ports
	moved.Instance, heir.Instance = "sick", "well"
	s.SetTargets(web, 2, []providers.Target{moved, heir})
	awaitRank(t, s, moved, rankHealthy)
	awaitRank(t, s, heir, rankUnhealthy)
}

func TestCheckSendsItsHost(t *testing.T) {
	check := quickCheck
	check.Host = "shop.example"
	s := serve(t, PoolConfig{HealthCheck: check})
	b := startBackend(t, "i-1", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host != "shop.example" {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	s.SetTargets(web, 1, []providers.Target{b.target()})
	awaitRank(t, s, b.target(), rankHealthy)
}

// Each target has several idle connections, on which a client of net/http would repeat the request, too.
func TestReceivedRequestIsRepeatedOnce(t *testing.T) {
	for _, count := range []int{1, 6} {
		s := serve(t, PoolConfig{IdleTimeout: time.Hour})
		var received atomic.Int32
		var arrived, clients sync.WaitGroup
		arrived.Add(4 * count)
		var targets []providers.Target
		for n := range count {
			targets = append(targets, startBackend(t, fmt.Sprint(n), http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodGet {
					received.Add(1)
					panic(http.ErrAbortHandler)
				}
				arrived.Done()
				arrived.Wait()
			})).target())
		}
		s.SetTargets(web, 1, targets)
		soon(t, "all are admitted", func() bool { return admitted(s) == count })
		for range 4 * count {
			clients.Go(func() { ask(t, s, http.MethodPost, "") })
		}
		clients.Wait()
		if answer, _ := ask(t, s, http.MethodGet, ""); answer.StatusCode != http.StatusBadGateway || received.Load() != 2 {
			t.Errorf("%d targets: %s after %d attempts, want status 502 after 2", count, answer.Status, received.Load())
		}
	}
}

func TestRequestIsNotRepeatedOnAnUnhealthyTarget(t *testing.T) {
	s, other := serve(t, PoolConfig{}), startBackend(t, "marked", named("marked")).target()
	other.Unhealthy = true
	b := startBackend(t, "i-1", http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	s.SetTargets(web, 1, []providers.Target{b.target(), other})
	if answer, _ := ask(t, s, http.MethodGet, ""); answer.StatusCode != http.StatusBadGateway {
		t.Errorf("%s from %q", answer.Status, answer.Header.Get("Backend"))
	}
}

func TestConnectionThatTheTargetEndedWhileIdleCostsNoRequest(t *testing.T) {
	s, target := serveRaw(t, PoolConfig{})
	for _, farewell := range []string{"", response("408 Request Timeout", length(0)), ""} {
		client := dialRaw(t, s.Addr(web))
		client.send(request("POST /", length(4)) + "body")
		server := target.accept(t)
		server.readUntil(t, "body")
		server.send(response("200 OK", length(2)) + "ok")
		client.readUntil(t, "ok")
		soon(t, "the connection is idle", func() bool { return open(s, target.Instance) == 0 })
		io.WriteString(server, farewell)
		server.Close()
	}
}

func TestIdleConnectionsAreClosedBeforeCommonServersDo(t *testing.T) {
	s, target := serve(t, PoolConfig{HealthCheck: HealthCheck{Interval: time.Hour}}), listenRaw(t)
	if got := s.pools[web].config.IdleTimeout; got != time.Second {
		t.Errorf("the default is %s, want 1s", got)
	}
	s.SetTargets(web, 1, []providers.Target{target.Target})
	soon(t, "it is admitted", func() bool { return admitted(s) == 1 })
	dialRaw(t, s.Addr(web)).send(request("GET /"))
	server := target.accept(t)
	server.send(response("204 No Content"))
	if err := server.receive(); !server.ended {
		t.Errorf("the connection was not closed: %v", err)
	}
}

func TestWrongSettingsOfRoutingAreNamed(t *testing.T) {
	for want, config := range map[string]PoolConfig{
		"max-requests-per-target: -1":     {MaxRequestsPerTarget: -1},
		"idle-timeout: -1s":               {IdleTimeout: -time.Second},
		`trusted-proxies: "proxy.lan"`:    {TrustedProxies: []string{"proxy.lan"}},
		`trusted-proxies: "10.0.0.0/33"`:  {TrustedProxies: []string{"10.0.0.0/33"}},
		"trusted-proxies: mode tcp":       {Mode: ModeTCP, TrustedProxies: []string{"10.0.0.1"}},
		`health-check.host: "http://a/"`:  {HealthCheck: HealthCheck{HTTP: "/", Host: "http://a/"}},
		"health-check.host: it needs hea": {HealthCheck: HealthCheck{Host: "a"}},
	} {
		if got := fmt.Sprint(validatePools(map[string]PoolConfig{web: config})); !strings.Contains(got, "pools.web."+want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

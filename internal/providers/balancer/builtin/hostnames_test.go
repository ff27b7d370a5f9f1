package builtin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

func groupNamed(uid string, names ...string) Group {
	return Group{UID: uid, Ports: []GroupPort{{Hostnames: names}}}
}

func inGroup(uid string, t providers.Target) providers.Target {
	t.Group, t.GroupPort = uid, targetPort
	return t
}

// appTarget starts a target of the group that responds with the group's name.
func appTarget(t *testing.T, group string) providers.Target {
	respond := func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "app ", group) }
	return inGroup(group, startBackend(t, "i-"+group, http.HandlerFunc(respond)).target())
}

func getFor(host string) string { return "GET / HTTP/1.1\r\nHost: " + host + "\r\n\r\n" }

func wantFor(t *testing.T, s *Server, host string, status int, part string) {
	t.Helper()
	wantResponse(t, sendText(t, s, getFor(host)), status, part)
}

// unreal returns a target that nothing connects to.
func unreal(group string, port int32) providers.Target {
	return providers.Target{Instance: group, Address: "127.0.0.1", Port: port, Group: group, GroupPort: port}
}

// reached returns the instances and ports that many requests for the host get.
func reached(t *testing.T, p *pool, host string) string {
	seen := map[string]bool{}
	for range 12 {
		v := p.arrive(host, "/", nil)
		if target, err := v.acquire(t.Context(), preference{}); err != nil {
			seen[err.Error()] = true
		} else {
			seen[fmt.Sprint(target.key.instance, ":", target.key.port)] = true
			v.releaseTarget(target)
		}
		v.leaveRoute()
	}
	return strings.NewReplacer("map[", "", ":true", "", "]", "").Replace(fmt.Sprint(seen))
}

func TestRequestsGoToTheGroupsOfTheirHost(t *testing.T) {
	s := serve(t, PoolConfig{})
	groups := []Group{
		groupNamed("deep", "*.eu.example.com"), groupNamed("empty", "empty.example.com"),
		groupNamed("shop", "shop.example.com", "shop.eu.example.com"), groupNamed("wild", "*.example.com"),
	}
	s.SetGroups(web, groups)
	targets := []providers.Target{appTarget(t, "deep"), appTarget(t, "shop"), appTarget(t, "wild")}
	s.SetTargets(web, 1, targets)
	for host, want := range map[string]string{
		"shop.example.com": "shop", "SHOP.Example.com:8443": "shop", "shop.example.com.": "shop", "shop.eu.example.com": "shop",
		"a.example.com": "wild", "a.b.example.com": "wild", "eu.example.com": "wild", "a.eu.example.com": "deep",
		strings.Repeat("a.", 20000) + "eu.example.com": "deep",
	} {
		wantFor(t, s, host, http.StatusOK, "app "+want)
	}
	wantResponse(t, sendText(t, s, "GET http://shop.example.com/ HTTP/1.1\r\nHost: a.example.com\r\n\r\n"), http.StatusOK, "app shop")
	others := []string{"example.com", ".example.com", "badexample.com", "shop.example.com.evil", "[::1]:80", ""}
	for _, host := range others {
		wantFor(t, s, host, http.StatusNotFound, errNoRoute.Error())
	}
	wantResponse(t, sendText(t, s, "GET / HTTP/1.0\r\n\r\n"), http.StatusNotFound, "")

	s.SetGroups(web, append(groups, Group{UID: "rest"}))
	wantFor(t, s, "example.com", http.StatusServiceUnavailable, errNoTarget.Error())
	s.SetTargets(web, 2, append(targets, appTarget(t, "rest")))
	for _, host := range others {
		wantFor(t, s, host, http.StatusOK, "app rest")
	}
	wantFor(t, s, "empty.example.com", http.StatusServiceUnavailable, errNoTarget.Error())

	want := map[string]string{"": "7 1", "deep": "2 0", "empty": "1 1", "shop": "5 0", "wild": "3 0"}
	soon(t, fmt.Sprint("the groups have the requests and errors ", want), func() bool {
		got := map[string]string{}
		for group, c := range s.Report()[0].Groups {
			var measured uint64
			for _, n := range c.Latencies {
				measured += n
			}
			if c.Open == 0 && measured == c.Requests {
				got[group] = fmt.Sprint(c.Requests, c.Errors)
			}
		}
		return maps.Equal(got, want)
	})
}

func TestHTTP2IsRoutedByItsAuthority(t *testing.T) {
	s := serve(t, PoolConfig{})
	s.SetGroups(web, []Group{groupNamed("blog", "blog.test"), groupNamed("shop", "shop.test")})
	s.SetTargets(web, 1, []providers.Target{appTarget(t, "blog"), appTarget(t, "shop")})
	front := httptest.NewUnstartedServer(newHTTPFront(s.pools[web], hclog.NewNullLogger()))
	front.EnableHTTP2 = true
	front.StartTLS()
	defer front.Close()
	for host, want := range map[string]int{"blog.test": http.StatusOK, "Shop.test:443": http.StatusOK, "other.test": http.StatusNotFound} {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, front.URL, nil)
		request.Host = host
		response, err := front.Client().Do(request)
		if err != nil {
			t.Fatal(err)
		}
		if response.Body.Close(); response.ProtoMajor != 2 || response.StatusCode != want {
			t.Errorf("%s: %s %s", host, response.Proto, response.Status)
		}
	}
}

func TestRoutesFollowGroupsAndPorts(t *testing.T) {
	p := limitedPool(0, unreal("a", 80), unreal("a", 90), unreal("b", 80), unreal("c", 80))
	want := func(wanted map[string]string, groups ...Group) {
		t.Helper()
		p.setGroups(groups)
		for host, want := range wanted {
			if got := reached(t, p, host); got != want {
				t.Errorf("%s reaches %q, want %q", host, got, want)
			}
		}
	}
	all, b, c := "a:80 a:90 b:80 c:80", groupNamed("b", "x", "y"), Group{UID: "c"}
	if want(map[string]string{"x": all}, Group{UID: "a"}, Group{UID: "b"}, c); p.report().Groups != nil {
		t.Error("a pool without host names counts by group")
	}
	want(map[string]string{"x": "a:80 b:80", "y": "b:80", "admin": "a:90", "z": "c:80"},
		Group{UID: "a", Ports: []GroupPort{{Port: 80, Hostnames: []string{"x"}}, {Port: 90, Hostnames: []string{"admin"}}}}, b, c)
	want(map[string]string{"x": "a:80 b:80", "admin": "a:90 c:80"}, Group{UID: "a", Ports: []GroupPort{{Port: 80, Hostnames: []string{"x"}}, {Port: 90, Hostnames: nil}}}, b, c)
	// The instances have not followed these changes yet.
	want(map[string]string{"x": "a:80", "y": "c:80"}, Group{UID: "a", Ports: []GroupPort{{Port: 80, Hostnames: []string{"x"}}}}, c)
	want(map[string]string{"x": "c:80"}, c)
	if want(map[string]string{"x": all}, Group{UID: "a"}, Group{UID: "b"}, c); p.report().Groups != nil {
		t.Error("a pool that has lost its host names counts by group")
	}
}

func TestFallbackAndRetriesStayWithinAGroup(t *testing.T) {
	s := serve(t, PoolConfig{})
	s.SetGroups(web, []Group{groupNamed("gone", "gone.test"), {UID: "rest"}, groupNamed("sick", "sick.test")})
	sick, gone := appTarget(t, "sick"), inGroup("gone", providers.Target{Instance: "i-gone", Address: freshHost(), Port: targetPort})
	sick.Unhealthy = true
	s.SetTargets(web, 1, []providers.Target{gone, appTarget(t, "rest"), sick})
	soon(t, "the other group is healthy", func() bool { return admitted(s) == 1 })
	for range 3 {
		wantFor(t, s, "sick.test", http.StatusOK, "app sick")
		wantFor(t, s, "gone.test", http.StatusServiceUnavailable, errNoTarget.Error())
	}
}

func TestChangingNamesFailsNoRequest(t *testing.T) {
	for _, limit := range []int{0, 2} {
		p := limitedPool(limit, unreal("a", 80), unreal("b", 80), unreal("other", 80))
		other := groupNamed("other", "other")
		steps := [][]Group{
			{{UID: "a"}, groupNamed("b", "y"), other},
			{groupNamed("a", "x"), groupNamed("b", "y"), other},
			{groupNamed("a", "z", "x"), groupNamed("b", "x"), other},
			{groupNamed("a", "z"), groupNamed("b", "x"), other},
		}
		p.setGroups(steps[0])
		var asked atomic.Int64
		var stop atomic.Bool
		var clients sync.WaitGroup
		for range 4 {
			clients.Go(func() {
				for ; !stop.Load(); asked.Add(1) {
					// A slow machine may let a request time out in the queue.
					got := reached(t, p, "x")
					if strings.Trim(strings.ReplaceAll(got, errBusy.Error(), ""), "ab:80 ") != "" && !stop.Swap(true) {
						t.Errorf("limit %d: %s", limit, got)
					}
				}
			})
		}
		for n := 0; (n < 2000 || asked.Load() < 2000) && !stop.Load(); n++ {
			p.setGroups(steps[n%len(steps)])
		}
		stop.Store(true)
		clients.Wait()
	}
}

func TestAnOverloadedGroupDelaysNoOther(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := limitedPool(1, unreal("busy", 80), unreal("calm", 80))
		p.setGroups([]Group{groupNamed("busy", "busy"), groupNamed("calm", "calm")})
		first := p.arrive("busy", "/", nil)
		first.acquire(t.Context(), preference{})
		waited := make(chan error)
		go func() {
			v := p.arrive("busy", "/", nil)
			_, err := v.acquire(t.Context(), preference{})
			waited <- err
		}()
		time.Sleep(time.Millisecond)
		begin := time.Now()
		if got := reached(t, p, "calm"); got != "calm:80" || time.Since(begin) > 0 {
			t.Errorf("the other group: %s after %s", got, time.Since(begin))
		}
		if err := <-waited; !errors.Is(err, errBusy) {
			t.Errorf("the busy group: %v", err)
		}
	})
}

func TestRoutesShareTheLimitOfATarget(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := limitedPool(1, unreal("a", 80))
		p.setGroups([]Group{groupNamed("a", "x", "y"), groupNamed("b", "y")})
		var clients sync.WaitGroup
		for n := range 8 {
			clients.Go(func() {
				for range 50 {
					v := p.arrive([]string{"x", "y"}[n%2], "/", nil)
					target, err := v.acquire(t.Context(), preference{})
					if err != nil || target.open.Load() != 1 {
						t.Errorf("%s: %v, or the limit is exceeded", v.host, err)
						return
					}
					time.Sleep(20 * time.Millisecond)
					v.releaseTarget(target)
				}
			})
		}
		clients.Wait()
	})
}

func TestARequestWakesOnlyTheGroupOfItsHost(t *testing.T) {
	s := serve(t, PoolConfig{})
	asleep := func(uid string, names ...string) Group {
		g := sleeper
		g.UID, g.Ports = uid, groupNamed(uid, names...).Ports
		return g
	}
	s.SetGroups(web, []Group{asleep("g", "g.test", "moves.test"), asleep("idle", "idle.test"), {UID: "rest"}})
	rest := appTarget(t, "rest")
	s.SetTargets(web, 1, []providers.Target{rest})
	stays, moves := sendText(t, s, getFor("g.test")), sendText(t, s, getFor("moves.test"))
	awaitHeld(t, s, 2)
	wantFor(t, s, "other.test", http.StatusOK, "app rest")
	wantResponse(t, sendText(t, s, "GET /quiet HTTP/1.1\r\nHost: idle.test\r\n\r\n"), http.StatusOK, errAsleep.Error())
	if g, idle := demandOf(s, "g"), demandOf(s, "idle"); g != (providers.Demand{Requests: 2, Open: 2, Held: 2}) || idle != (providers.Demand{}) {
		t.Errorf("demand %+v and %+v", g, idle)
	}

	s.SetGroups(web, []Group{asleep("g", "g.test"), asleep("idle", "moves.test"), {UID: "rest"}})
	soon(t, "a request follows its name", func() bool { return demandOf(s, "idle").Held == 1 && demandOf(s, "g").Open == 1 })
	s.SetTargets(web, 2, []providers.Target{appTarget(t, "g"), appTarget(t, "idle"), rest})
	wantResponse(t, stays, http.StatusOK, "app g")
	wantResponse(t, moves, http.StatusOK, "app idle")
}

func TestChecksUseThePathAndHostOfTheGroup(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := newPatient(t, HealthCheck{HTTP: "/healthz", Host: "pool.test"})
		var asked sync.Map
		p.probe = func(_ context.Context, check HealthCheck, hostPort string) error {
			asked.Store(hostPort, check.Host+check.HTTP)
			return nil
		}
		go p.Run(t.Context())
		for want, own := range map[string][2]string{"pool.test/healthz": {}, "shop.test/up": {"shop.test", "/up"}, "pool.test/up": {"", "/up"}} {
			target := unreal("shop", 80)
			target.CheckHost, target.CheckPath = own[0], own[1]
			p.SetTargets(web, []providers.Target{target})
			time.Sleep(time.Minute)
			if got, _ := asked.Load("127.0.0.1:80"); got != want {
				t.Errorf("checked %v, want %s", got, want)
			}
		}
	})
}

func TestAMissingPoolListsTheOthers(t *testing.T) {
	_, err := NewBalancer(map[string]PoolConfig{web: {}, "api": {}}, nil, nil).CheckPool(t.Context(), "shop")
	if providers.ClassOf(err) != providers.NotFound || !strings.HasSuffix(err.Error(), "configured: api, web") {
		t.Error(err)
	}
}

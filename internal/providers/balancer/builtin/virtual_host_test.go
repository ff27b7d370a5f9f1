package builtin

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

func getAt(host, target string) string {
	return "GET " + target + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n"
}

func inNamespace(namespace string, g Group) Group {
	g.Namespace = namespace
	return g
}

// groupAt returns the first group of the route for a host and a path, or "" if there is no route.
func groupAt(p *pool, address string) string {
	host, path, _ := strings.Cut(address, "/")
	return p.table.Load().find(host, "/"+path).payer()
}

func TestOddPathsGoToTheirPrefixAndArriveUnchanged(t *testing.T) {
	s := serve(t, PoolConfig{})
	s.SetGroups(web, []Group{groupNamed("api", "shop/api"), groupNamed("front", "shop"), groupNamed("v2", "shop/api/v2")})
	var targets []providers.Target
	for _, group := range []string{"api", "front", "v2"} {
		respond := func(w http.ResponseWriter, r *http.Request) { fmt.Fprintf(w, "<%s %s>", group, r.RequestURI) }
		targets = append(targets, inGroup(group, startBackend(t, "i-"+group, http.HandlerFunc(respond)).target()))
	}
	s.SetTargets(web, 1, targets)
	for group, paths := range map[string]string{
		"api": `/api /api/ /api?x=/ /api/x //api /x/../api /../api /./api /%61pi /x/%2e%2E/api /api/v2x /api/v2/..
			/api/v2%2fx /api/..%2fx /%61pi/a%2Fb /api/x|y /api/a/very/long/path/below/it http://shop/api /api;jsessionid=1`,
		"v2": `/api/v2 /api/v2/ /api//v2/x /api/v2/a/very/long/path /api;a=1/v2;b/x`,
		"front": `/ /apiary /ap /api/../x /api/%2e%2e/x /api%2fx /api%2Fx" /x%2f..%2fapi /%2fapi /%2561pi /API /x;/api /apiary;x
			/x/api /?/api /a-segment-longer-than-any-prefix/api`,
	} {
		for path := range strings.FieldsSeq(paths) {
			wantResponse(t, sendText(t, s, getAt("Shop:80", path)), http.StatusOK, "<"+group+" "+path+">")
		}
	}
}

func TestOtherPathsGoWhereTheyWouldWithoutPrefixesButToNoOtherNamespace(t *testing.T) {
	api := groupNamed("api", "shop.test/api")
	wild := groupNamed("wild", "*.test")
	rest := Group{UID: "rest"}
	stranger := inNamespace("other", Group{UID: "stranger"})
	for _, c := range []struct {
		beside        []Group
		address, want string
	}{
		{nil, "shop.test/x", ""},
		{[]Group{rest}, "shop.test/x", "rest"},
		{[]Group{rest, wild}, "shop.test/x", "wild"},
		{[]Group{wild}, "blog.test/api", "wild"},
		{[]Group{rest, groupNamed("docs", "*.test/docs")}, "shop.test/docs", "docs"},
		{[]Group{rest, groupNamed("docs", "*.test/docs")}, "shop.test/x", "rest"},
		{[]Group{groupNamed("docs", "*.test/api/docs")}, "shop.test/api/docs", "api"},
		{[]Group{groupNamed("docs", "*.test/docs"), groupNamed("front", "shop.test")}, "shop.test/docs", "front"},
		{[]Group{stranger}, "shop.test/x", ""},
		{[]Group{stranger}, "blog.test/x", "stranger"},
		{[]Group{rest, stranger}, "shop.test/x", ""},
		{[]Group{rest, inNamespace("other", wild)}, "shop.test/x", ""},
		{[]Group{inNamespace("other", groupNamed("front", "shop.test")), rest}, "shop.test/x", ""},
		{[]Group{groupNamed("front", "shop.test"), inNamespace("other", groupNamed("heir", "shop.test"))}, "shop.test/x", "front"},
	} {
		p := limitedPool(0)
		p.setGroups(append([]Group{api}, c.beside...))
		if got := groupAt(p, c.address); got != c.want {
			t.Errorf("beside %v, %s goes to %q, want %q", c.beside, c.address, got, c.want)
		}
		if got := groupAt(p, "shop.test/api/x"); got != "api" {
			t.Errorf("beside %v, the prefix goes to %q", c.beside, got)
		}
	}
}

func TestGroupsShareAPrefix(t *testing.T) {
	p := limitedPool(0, unreal("blue", 80), unreal("front", 80), unreal("green", 80))
	p.setGroups([]Group{groupNamed("blue", "shop/api"), groupNamed("front", "shop"), groupNamed("green", "shop/api")})
	if r := p.table.Load().find("shop", "/api"); r.size.Load() != 2 {
		t.Errorf("the prefix has %d targets", r.size.Load())
	}
}

// wantTarget requests /api of shop, and compares the instance or the error, and the wait.
func wantTarget(t *testing.T, p *pool, want string, wait time.Duration) {
	t.Helper()
	start := time.Now()
	x := p.arrive("shop", "/api", nil)
	defer x.leaveRoute()
	target, err := x.acquire(t.Context(), preference{})
	got := fmt.Sprint(err)
	if err == nil {
		got = target.key.instance
		x.releaseTarget(target)
	}
	if got != want || time.Since(start) != wait {
		t.Errorf("%s after %s, want %s after %s", got, time.Since(start), want, wait)
	}
}

func TestANewPrefixHoldsRequestsUntilItHasATargetOrIsGone(t *testing.T) {
	front := []Group{groupNamed("front", "shop")}
	both := []Group{groupNamed("api", "shop/api"), groupNamed("front", "shop")}
	bubble.Test(t, func(t *testing.T) {
		p := limitedPool(0, unreal("front", 80))
		p.holder.hurry = func() {}
		p.setGroups(front)
		p.setGroups(both)
		time.AfterFunc(time.Second, func() { p.setGroups(front) })
		wantTarget(t, p, "front", time.Second)

		p.setGroups(both)
		time.AfterFunc(5*time.Second, func() {
			p.set(2, []providers.Target{unreal("api", 80), unreal("front", 80)})
			p.observe(keyOf(unreal("api", 80)), providers.TargetHealthy)
		})
		wantTarget(t, p, "api", 5*time.Second)

		time.Sleep(maxGap)
		p.set(3, []providers.Target{unreal("front", 80)})
		wantTarget(t, p, errNoTarget.Error(), 0)
	})
}

func TestEachPrefixKeepsItsOwnAffinity(t *testing.T) {
	s := serve(t, PoolConfig{})
	s.SetGroups(web, []Group{groupNamed("api", "shop/api"), groupNamed("front", "shop")})
	var targets []providers.Target
	for _, id := range []string{"api-1", "api-2", "front-1", "front-2"} {
		respond := func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Instance", id) }
		group, _, _ := strings.Cut(id, "-")
		target := inGroup(group, startBackend(t, id, http.HandlerFunc(respond)).target())
		target.Affinity = autoscaling.AffinityInstance
		targets = append(targets, target)
	}
	s.SetTargets(web, 1, targets)
	seen := map[string]bool{}
	cookies := ""
	for n := range 12 {
		path := []string{"/", "/api"}[n%2]
		response := responseTo(t, sendText(t, s, "GET "+path+" HTTP/1.1\r\nHost: shop\r\nCookie: "+cookies+"\r\n\r\n"))
		seen[response.Header.Get("Instance")] = true
		for _, c := range response.Cookies() {
			cookies += c.Name + "=" + c.Value + "; "
		}
	}
	if len(seen) != 2 || strings.Count(cookies, "=") != 2 {
		t.Errorf("a client has reached %v with the cookies %s", seen, cookies)
	}
}

func TestFindingAPrefixAllocatesNothing(t *testing.T) {
	var names []string
	for n := range 50 {
		names = append(names, fmt.Sprint("shop/p", n))
	}
	p := limitedPool(0)
	p.setGroups([]Group{groupNamed("api", names...)})
	u := &url.URL{Path: "/p49/items/7/"}
	if n := testing.AllocsPerRun(10, func() { p.table.Load().find("shop:443", routingPath(u)) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

package builtin

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

func TestAPageAndItsRequestsHaveOneVersion(t *testing.T) {
	t.Parallel()
	s := newSite(t, "", "v1", "v1", "v1", "v2")
	onCanary := 0
	for range 1000 {
		b := s.browser()
		page := b.open("/").body
		if call := b.fetch("/api").body; call != page {
			continue // a burst of visitors may have moved it
		}
		if page == "v2" {
			onCanary++
		}
		if script := b.fetch("/app-" + page + ".js"); script.status != http.StatusOK {
			t.Fatalf("a page of %s has lost its script", page)
		}
	}
	if onCanary < 180 || onCanary > 320 { // five standard deviations
		t.Errorf("one of four instances has %d of 1,000 visitors", onCanary)
	}
}

func TestAVisitorMovesOnceBetweenPagesAndBackInARollback(t *testing.T) {
	t.Parallel()
	s := newSite(t, "", "v1", "v1", "v1", "v2")
	b := s.numbered(0.4)
	expect := func(what string, got reply, want string) {
		t.Helper()
		if got.body != want {
			t.Fatalf("%s: got %s, want %s", what, got.body, want)
		}
	}
	expect("with a quarter", b.open("/"), "v1")
	s.change(func(n int, given *providers.Target) { given.Drain = n < 2 })
	expect("the open page, with half", b.fetch("/api"), "v1")
	expect("the next page", b.open("/"), "v2")
	s.change(func(_ int, given *providers.Target) { given.Drain = false })
	expect("with a quarter again", b.open("/"), "v2")
	s.change(func(_ int, given *providers.Target) {
		given.Version.IsGoal = !given.Version.IsGoal
		given.Version.RollsBack = true
	})
	expect("the open page, in a rollback", b.fetch("/api"), "v2")
	expect("the next page, in a rollback", b.open("/"), "v1")
	expect("the first visitor of the canary", s.numbered(0).open("/"), "v1")
}

func TestNobodyYieldsToTheVersionThatIsRolledBack(t *testing.T) {
	t.Parallel()
	s := newSite(t, "", "v1", "v2")
	s.change(func(_ int, given *providers.Target) {
		given.Version.IsGoal = !given.Version.IsGoal
		given.Version.RollsBack = true
	})
	for range 200 {
		if got := s.browser().fetch("/api").body; got != "v1" {
			t.Fatalf("an open page has moved to %s", got)
		}
	}
}

func TestFilesThatACacheAsksForDoNotFlatterTheOldVersion(t *testing.T) {
	t.Parallel()
	s := newSite(t, "", "v1", "v2")
	for _, version := range []string{"v1", "v2"} {
		got := s.browser().fetch("/app-" + version + ".js")
		if got.body != version || s.counts("v1").Requests+s.counts("v2").Requests > 0 {
			t.Errorf("got %+v, and %+v count", got, s.counts("v1"))
		}
	}
}

func TestASecondTryDoesNotWaitForAFixedLimit(t *testing.T) {
	given := providers.Target{Instance: "old", Version: providers.TargetVersion{Name: "v1"}}
	p := poolOf(PoolConfig{MaxRequestsPerTarget: 1}, given)
	v := p.arrive("", "", nil)
	for _, stickiness := range []stickiness{stickyLoose, stickyOnly} {
		if _, err := v.acquire(t.Context(), preference{home: tagOf("", "version", "v1"), stickiness: stickiness}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRequestsWithoutACookie(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		header []string
		onOld  int // of 4
	}{
		"a page without TLS": {[]string{"Referer", "http://SHOP.test/a"}, 4},
		"a page with TLS":    {[]string{"Sec-Fetch-Site", "same-origin", "Sec-Fetch-Dest", "empty", "Accept", "text/html"}, 4},
		"another site":       {[]string{"Referer", "http://shop.test.example/"}, 2},
		"a program":          {nil, 2},
	} {
		s := newSite(t, "", "v1", "v2")
		onOld := 0
		for range 4 {
			got := s.get("/api", c.header...)
			onOld += strings.Count(got.body, "v1")
			if isPage := c.onOld == 4; isPage != (len(got.cookies) == 1) {
				t.Errorf("%s got the cookies %v", name, got.cookies)
			}
		}
		if onOld != c.onOld {
			t.Errorf("%s: the old version got %d of 4 requests", name, onOld)
		}
	}
}

func TestTabsThatNeverLoadAPageMoveAsFarAsTheLoadNeeds(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		versions    []string
		tabs        int
		least, most float64 // the new version's part of the calls
	}{
		"the canary":            {[]string{"v1", "v1", "v1", "v2"}, 100, 0.1, 0.35},
		"the last old instance": {[]string{"v1", "v2", "v2", "v2"}, 100, 0.58, 0.9},
		"one tab":               {[]string{"v1", "v1", "v1", "v2"}, 1, 1, 1},
	} {
		s := newSite(t, "", c.versions...)
		var tabs []*browser
		for n := range c.tabs {
			tabs = append(tabs, s.numbered((float64(n*37%c.tabs)+0.5)/float64(c.tabs)))
		}
		const calls = 1000
		moved := map[*browser]bool{}
		onNew := 0.0
		for n := range calls {
			tab := tabs[n%len(tabs)]
			isNew := tab.fetch("/api/items.json?"+name[:3]).body == "v2"
			if moved[tab] && !isNew {
				t.Fatalf("%s: a tab has moved back", name)
			}
			moved[tab] = isNew
			if isNew && n >= calls/2 {
				onNew++
			}
		}
		if part := onNew / (calls / 2); part < c.least || part > c.most {
			t.Errorf("%s: the new version gets %.2f of the calls", name, part)
		}
	}
}

func TestAVersionWithoutAHealthyTargetLosesItsVisitors(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(s *site){
		"marked": func(s *site) { s.change(func(n int, given *providers.Target) { given.Unhealthy = n == 1 }) },
		"dead":   func(s *site) { s.backends[1].stop() },
		"gone":   func(s *site) { s.change(func(n int, given *providers.Target) { given.Drain = n == 1 }) },
	} {
		s := newSite(t, "", "v1", "v2")
		b := s.numbered(0)
		before := b.open("/").body
		fail(s)
		if got := before + b.fetch("/api").body + b.open("/").body; got != "v2v1v1" {
			t.Errorf("%s: the visitor got %s", name, got)
		}
	}
}

func TestACookieOfAnEarlierDeployDoesNotSelectTheNewVersion(t *testing.T) {
	t.Parallel()
	s := newSite(t, "", "v1", "v2")
	b := s.numbered(0)
	b.open("/")
	s.change(func(n int, given *providers.Target) { given.Version.Created = int64(n) * (time.Now().Unix() + 1) })
	if got := b.fetch("/api").body; got != "v1" {
		t.Errorf("the page got %s", got)
	}
}

func TestAMissingAssetIsAskedForFromTheOtherVersions(t *testing.T) {
	t.Parallel()
	for _, affinity := range []autoscaling.Affinity{"", autoscaling.AffinityInstance} {
		s := newSite(t, affinity, "v0", "v1", "v2")
		b := s.browser()
		own := b.open("/").body
		before := s.counts("v0").Requests + s.counts("v1").Requests + s.counts("v2").Requests
		for _, file := range []string{"/app-v0.js", "/spa/app-v1.css", "/spa/app-v2.js", "/v1.png"} {
			for name, got := range map[string]reply{"a second tab": b.fetch(file), "a cache": s.get(file)} {
				if got.status != http.StatusOK || !strings.Contains(file, got.body) || len(got.cookies) > 0 {
					t.Errorf("%s, %s: %+v", name, file, got)
				}
			}
		}
		for _, version := range []string{"v0", "v1", "v2"} {
			if got := b.fetch("/data-" + version + ".json"); got.body != version {
				t.Errorf("the data of %s: %+v", version, got)
			}
		}
		if got := b.fetch("/api").body; got != own || before != 1 {
			t.Errorf("the visitor of %s has moved to %s", own, got)
		}
		if got := s.counts(own).ClientErrors; got != 2 {
			t.Errorf("%d missing files count against the version, want those that are not static", got)
		}
	}
}

func TestAnAssetThatNoVersionHasGetsTheFirstResponse(t *testing.T) {
	t.Parallel()
	s := newSite(t, "", "v1", "v2")
	b := s.numbered(0.9)
	for file, want := range map[string]int{"/a.js": 404, "/a.js?fails=v2": 404, "/spa/a.js": 200, "/v2.js?fails=v1": 500} {
		if got := b.fetch(file); got.status != want || got.body != "v1" {
			t.Errorf("%s: %+v", file, got)
		}
	}
	if got := s.counts("v1"); got.Requests != 4 || got.ClientErrors != 2 {
		t.Errorf("the first responses count as %+v", got)
	}
	if got := b.fetch("/a.js?hangs=v2"); got.status != http.StatusNotFound {
		t.Errorf("with a canary that hangs: %+v", got)
	}
	if got := b.open("/v2.pdf"); got.status != http.StatusNotFound {
		t.Errorf("a page was asked for twice: %+v", got)
	}
	s.backends[1].stop()
	if got := b.fetch("/a.js"); got.status != http.StatusNotFound {
		t.Errorf("with a dead canary: %+v", got)
	}
	if got := s.counts("v2"); got.Requests+got.Errors > 0 {
		t.Errorf("second tries count against the canary: %+v", got)
	}
	for _, node := range s.nodes {
		soon(t, "no request is open", func() bool { return len(node.Report()[0].Targets) == 0 })
	}
}

func TestTheLastOldInstanceDrainsUntilItsPagesHaveTheirAssets(t *testing.T) {
	t.Parallel()
	s := newSite(t, "", "v1", "v2")
	s.nodes = s.nodes[:1]
	node := s.nodes[0]
	b := s.numbered(0.9)
	b.open("/")
	s.change(func(n int, given *providers.Target) { given.Drain = n == 0 })
	if got := b.fetch("/app-v1.js").body + b.fetch("/api").body; got != "v1v2" {
		t.Errorf("the script and a call went to %s", got)
	}
	old := node.pools[web].find(keyOf(s.targets[0]))
	soon(t, "the requests have ended", func() bool { return old.open.Load() == 0 })
	if open(node, "i-0") != 1 {
		t.Error("the drain has ended")
	}
	s.change(func(_ int, given *providers.Target) { given.Drain = true })
	if open(node, "i-0") != 0 {
		t.Error("the drain goes on while no instance serves")
	}
}

func TestOneVersionsVisitorsDoNotBlockTheOthers(t *testing.T) {
	t.Parallel()
	for _, limit := range []int{0, 1} { // the two kinds of queue
		v1 := providers.Target{Instance: "old", Version: providers.TargetVersion{Name: "v1"}}
		v2 := providers.Target{Instance: "new", Version: providers.TargetVersion{Name: "v2", IsGoal: true}}
		v1.Concurrency = autoscaling.Concurrency(1 - limit)
		v2.Concurrency = v1.Concurrency
		p := poolOf(PoolConfig{MaxRequestsPerTarget: limit}, v1, v2)
		acquire := func(version string) (*target, error) {
			v := p.arrive("", "", nil)
			v.begin = time.Now().Add(-time.Minute)
			return v.acquire(t.Context(), preference{home: tagOf("", "version", version)})
		}
		if got, err := acquire("v2"); err != nil || got.key.instance != "new" {
			t.Fatal(got, err)
		}
		ended := make(chan error, 1)
		go func() {
			_, err := acquire("v2")
			ended <- err
		}()
		soon(t, "a visitor of the new version waits", func() bool {
			return p.rest.hasQueueFor(tagOf("", "version", "v2")) || len(ended) > 0 // the second kind waits only a second
		})
		if got, err := acquire("v1"); err != nil || got.key.instance != "old" {
			t.Fatalf("limit %d: a visitor of the old version got %v, %v", limit, got, err)
		}
		p.release(p.find(keyOf(v2)))
		<-ended
	}
}

func TestGroupsThatShareAHostNameKeepTheirWeights(t *testing.T) {
	t.Parallel()
	s := newSite(t, "", "v1", "v2", "v3", "v3")
	s.change(func(n int, given *providers.Target) {
		if n >= 2 {
			given.Group = "trial"
			given.Version = providers.TargetVersion{}
		}
	})
	b := s.numbered(0.9)
	got := map[string]int{}
	for range 80 {
		got[b.open("/").body]++
	}
	if got["v1"]+got["v3"] != 80 || got["v1"] < 36 || got["v3"] < 36 { // each node may start within a round
		t.Errorf("the pages are %v", got)
	}
}

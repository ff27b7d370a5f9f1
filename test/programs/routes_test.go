package programs

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

const (
	shopHost       = "shop.localhost"
	redirectedHost = "www." + shopHost
	redirects      = "redirectHostnames: [" + redirectedHost + "]"
	quickRollout   = "rollout: {onChange: refresh, bakeTime: 10s}"
)

var djangoAPI = program{
	name: "api", needs: map[string]string{"gunicorn": "gunicorn", "django-admin": "python3-django"},
	command: `gunicorn --pythonpath "$APP" --bind $AS_ADDRESS:$PORT api`,
	env:     map[string]string{"VERSION": versionName(1)},
}

// shop is a frontend and an API on one host name. Its audience loads pages all the time, and its tabs call the API.
type shop struct {
	*audience
	frontend, api *site
	vite          bundled
	callers       []page
	calls         []apiCall // since the start of the step
}

// apiCall is the result of a call of fetch. Status is 0 if there was no JSON response.
type apiCall struct {
	Status, Process int
	Version, Error  string
}

func TestAFrontendAndAnAPIShareAHostName(t *testing.T) {
	tier.Soak(t, "routes")
	needMachine(t)
	s := openShop(t)
	s.checkRedirect(t)

	s.step(t, "the API grows", s.frontend, func() {
		s.resize(t, s.api, 3)
		s.browseUntil(t, func() error { return s.checkProcessesServe(t, 3) })
	})
	s.step(t, "the frontend grows", s.api, func() { s.resize(t, s.frontend, 3) })
	s.step(t, "the API shrinks", s.frontend, func() { s.resize(t, s.api, 2) })
	s.step(t, "the frontend shrinks", s.api, func() { s.resize(t, s.frontend, 2) })
	s.step(t, "the API deploys", s.frontend, func() {
		s.api.program.env = map[string]string{"VERSION": versionName(2)}
		s.deploy(t, s.api, "", "SUCCESSFUL")
	})
	s.checkVersions(t, versionName(1), versionName(2))
	s.step(t, "the frontend deploys", s.api, func() {
		s.frontend.program.env = s.vite.buildVersion(t, 2)
		s.deploy(t, s.frontend, redirects, "SUCCESSFUL")
	})
	s.checkVersions(t, versionName(2), versionName(2))
	s.step(t, "a bad API is rolled back", s.frontend, func() {
		s.api.program.env = map[string]string{"VERSION": versionName(3), "STATUS": "500"}
		s.deploy(t, s.api, "", "ROLLED_BACK")
		s.excuseBadVersion(t, versionName(3))
	})
	s.checkVersions(t, versionName(2), versionName(2))
}

func openShop(t *testing.T) *shop {
	c := startHTTPSCluster(t, shopHost, redirectedHost)
	s := &shop{vite: bundledPrograms[slices.IndexFunc(bundledPrograms, func(b bundled) bool { return b.name == "vite" })]}
	need(t, s.vite.needs)
	s.vite.env = s.vite.buildVersion(t, 1)
	start := func(p program, hostname, balancer string) *site {
		p.instances = 2
		p.maxInstances = 3
		started := c.newSite(t, p, quickRollout)
		started.hostnames = hostname
		started.apply(t, balancer)
		return started
	}
	s.frontend = start(s.vite.program, shopHost, redirects)
	s.api = start(djangoAPI, shopHost+"/api", "")
	s.audience = &audience{site: s.frontend, browser: startChromium(t), origins: c.httpsOrigins(shopHost)}
	for _, origin := range slices.Repeat(s.origins, 2) {
		p := s.check(t, "a tab that stays open", s.browser.open(t, origin))
		must(t, p.evaluate(callForever, nil))
		s.callers = append(s.callers, p)
	}
	return s
}

// callForever calls the API five times a second, and leaves the results in window.calls.
const callForever = `{
	window.calls = [];
	const call = async () => {
		const response = await fetch("/api/items");
		return {status: response.status, ...await response.json()};
	};
	setInterval(() => call().catch((error) => ({error: String(error)})).then((result) => window.calls.push(result)), 200);
}`

func (s *shop) collectCalls(t *testing.T) {
	for _, p := range s.callers {
		var calls []apiCall
		must(t, p.evaluate("window.calls.splice(0)", &calls))
		s.calls = append(s.calls, calls...)
	}
}

// step checks that a change fails no call, and leaves the instances of the other group alone.
func (s *shop) step(t *testing.T, name string, bystander *site, change func()) {
	start := time.Now()
	before := bystander.instanceIDs(t)
	change()
	s.collectCalls(t)
	t.Logf("%s: %.0f s, %d calls of the API, %d pages so far", name, time.Since(start).Seconds(), len(s.calls), s.visits)
	failed := slices.DeleteFunc(slices.Clone(s.calls), func(c apiCall) bool { return c.Status == http.StatusOK })
	if len(failed) > 0 || len(s.calls) == 0 {
		t.Errorf("%s: %d of %d calls failed: %+v", name, len(failed), len(s.calls), failed[:min(len(failed), 5)])
	}
	if after := bystander.instanceIDs(t); !slices.Equal(after, before) {
		t.Errorf("%s: the instances of %s change from %v to %v", name, bystander.name, before, after)
	}
	s.calls = nil
}

func (s *shop) resize(t *testing.T, group *site, size int) {
	ended := make(chan error, 1)
	go func() {
		_, err := group.try("", "group", "set-desired", group.name, strconv.Itoa(size), "--wait")
		ended <- err
	}()
	for len(ended) == 0 { // ends with the command's timeout
		s.browse(t)
	}
	must(t, <-ended)
	if ids := group.instanceIDs(t); len(ids) != size {
		t.Fatalf("%s has the instances %v, want %d", group.name, ids, size)
	}
}

func (s *shop) deploy(t *testing.T, group *site, balancer, want string) {
	group.startDeploy(t, balancer)
	s.browseUntil(t, func() error {
		if state := group.refreshField("state"); state != want {
			return fmt.Errorf("the refresh of %s is %s, want %s: %s", group.name, state, want, group.refreshField("message"))
		}
		return nil
	})
}

func (s *shop) checkProcessesServe(t *testing.T, want int) error {
	s.collectCalls(t)
	processes := map[int]bool{}
	for _, c := range s.calls {
		processes[c.Process] = true
	}
	if len(processes) < want {
		return fmt.Errorf("the calls have reached %d of %d instances", len(processes), want)
	}
	return nil
}

// excuseBadVersion drops the calls to which the version itself has responded. There must be some.
func (s *shop) excuseBadVersion(t *testing.T, version string) {
	s.collectCalls(t)
	all := len(s.calls)
	s.calls = slices.DeleteFunc(s.calls, func(c apiCall) bool { return c.Version == version })
	t.Logf("%s has responded to %d of %d calls", version, all-len(s.calls), all)
	if len(s.calls) == all {
		t.Errorf("%s is rolled back without a call", version)
	}
}

// checkVersions has a new visitor at each node load a page and call the API.
func (s *shop) checkVersions(t *testing.T, frontend, api string) {
	for _, origin := range s.origins {
		p := s.check(t, "a new visitor", s.browser.open(t, origin))
		var got apiCall
		must(t, p.evaluate(`fetch("/api/items").then((response) => response.json())`, &got))
		if p.version != frontend || got.Version != api {
			t.Errorf("%s has the frontend %s and the API %s, want %s and %s", origin, p.version, got.Version, frontend, api)
		}
		p.close(t)
	}
}

func (s *shop) checkRedirect(t *testing.T) {
	const rest = "/apiary/1?from=www"
	for n, origin := range s.frontend.httpsOrigins(redirectedHost) {
		p := s.check(t, "a visitor of www", s.browser.openURL(t, nil, origin+rest))
		var got string
		must(t, p.evaluate("location.href", &got))
		if want := s.origins[n] + rest; got != want {
			t.Errorf("a visitor of %s arrives at %s, want %s", origin, got, want)
		}
		p.close(t)
	}
}

// instanceIDs returns those of the instances in service, in order.
func (s *site) instanceIDs(t *testing.T) (ids []string) {
	all, err := s.instances()
	must(t, err)
	for _, i := range all {
		if i.State == "IN_SERVICE" {
			ids = append(ids, i.id())
		}
	}
	slices.Sort(ids)
	return ids
}

package builtin

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// site is a group in a refresh from v1 to v2, behind two nodes.
type site struct {
	t        *testing.T
	nodes    []*Server
	turn     int
	targets  []providers.Target
	backends []*backend
	client   *http.Client
}

// build serves a version of a single-page application. The query can set Cache-Control, and make a version fail or
// hang.
func build(instance, version string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Instance", instance)
		w.Header().Set("Version", version)
		w.Header()["Got-Cookie"] = r.Header["Cookie"]
		w.Header()["Cache-Control"] = r.URL.Query()["cache"]
		isOwnFile := strings.Contains(r.URL.Path, version)
		switch {
		case r.URL.Query().Get("fails") == version:
			w.WriteHeader(http.StatusInternalServerError)
		case r.URL.Query().Get("hangs") == version:
			<-r.Context().Done()
		case isOwnFile:
			w.Header().Set("Content-Type", "text/javascript")
		case path.Ext(r.URL.Path) != "" && !strings.HasPrefix(r.URL.Path, "/spa/"):
			w.WriteHeader(http.StatusNotFound)
		default:
			w.Header().Set("Content-Type", "text/html")
		}
		fmt.Fprint(w, version)
	})
}

// newSite starts an instance for each version that is named.
func newSite(t *testing.T, affinity autoscaling.Affinity, versions ...string) *site {
	t.Helper()
	s := &site{t: t, client: &http.Client{Transport: &http.Transport{}, Timeout: 20 * time.Second}}
	t.Cleanup(s.client.CloseIdleConnections)
	for n, version := range versions {
		instance := fmt.Sprintf("i-%d", n)
		b := startBackend(t, instance, build(instance, version))
		given := b.target()
		given.Group = "shop"
		given.Affinity = affinity
		given.Cohort = version
		given.Version = providers.TargetVersion{Name: version, IsGoal: version == "v2", Created: int64(version[1])}
		s.targets = append(s.targets, given)
		s.backends = append(s.backends, b)
	}
	for range 2 {
		s.nodes = append(s.nodes, serveLimited(t, PoolConfig{}, s.targets...))
	}
	return s
}

// change edits each target on all nodes.
func (s *site) change(edit func(n int, given *providers.Target)) {
	for n := range s.targets {
		edit(n, &s.targets[n])
	}
	for _, node := range s.nodes {
		node.SetTargets(web, 2, s.targets)
	}
}

func (s *site) endRefresh() {
	s.change(func(_ int, given *providers.Target) { given.Version = providers.TargetVersion{} })
}

// reply is a response with its body.
type reply struct {
	status  int
	header  http.Header
	body    string
	cookies []*http.Cookie
}

// get asks the nodes in turn. The header is pairs of a name and a value.
func (s *site) get(target string, header ...string) reply {
	s.t.Helper()
	s.turn++
	url := "http://" + s.nodes[s.turn%len(s.nodes)].Addr(web) + target
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, url, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	request.Host = "shop.test"
	for n := 0; n < len(header); n += 2 {
		request.Header.Add(header[n], header[n+1])
	}
	response, err := s.client.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return reply{status: response.StatusCode, header: response.Header, body: string(body), cookies: response.Cookies()}
}

// counts adds up what the nodes have counted for a version.
func (s *site) counts(version string) (sum providers.CohortCounts) {
	for _, node := range s.nodes {
		counts := node.Report()[0].Cohorts[version]
		sum.Requests += counts.Requests
		sum.Errors += counts.Errors
		sum.ClientErrors += counts.ClientErrors
	}
	return sum
}

// browser keeps cookies, and sends what browsers send without TLS.
type browser struct {
	site *site
	jar  map[string]string
}

func (s *site) browser() *browser { return &browser{site: s, jar: map[string]string{}} }

// numbered returns a browser whose page of v1 is from this deploy. Its position is from 0 to 1.
func (s *site) numbered(position float64) *browser {
	b := s.browser()
	home := uint64(tagOf("shop", "version", "v1"))
	b.jar[cookieName("shop", false)] = fmt.Sprintf("%016x%04x%08x", home, int(position*65535), time.Now().Unix())
	return b
}

func (b *browser) open(target string) reply {
	b.site.t.Helper()
	return b.send(target, "Accept", "text/html,*/*")
}

func (b *browser) fetch(target string) reply {
	b.site.t.Helper()
	return b.send(target, "Referer", "http://shop.test:8080/")
}

func (b *browser) send(target string, header ...string) reply {
	b.site.t.Helper()
	for name, value := range maps.All(b.jar) {
		header = append(header, "Cookie", name+"="+value)
	}
	got := b.site.get(target, header...)
	for _, c := range got.cookies {
		b.jar[c.Name] = c.Value
	}
	return got
}

package programs

import (
	"context"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// These deploys get new visitors, each of whom loads a page, its script, and data.
var pageDeployments = []deployment{
	{name: "status 500", slowdown: 1, status: "500", want: "ROLLED_BACK", minShare: 0.6, atCanary: true},
	{name: "status 404", slowdown: 1, status: "404", want: "ROLLED_BACK", minShare: 0.6, atCanary: true},
	{name: "a hang", slowdown: 10_000, want: "ROLLED_BACK", minShare: 0.6, atCanary: true},
}

// These get only the calls of tabs that were opened before.
var tabDeployments = []deployment{
	{name: "status 500", load: 0.7, slowdown: 1, status: "500", want: "ROLLED_BACK", minShare: 0.6, atCanary: true},
	{name: "a good version near the capacity", load: 0.7, slowdown: 1, want: "SUCCESSFUL", minShare: 1},
}

const (
	visitorRate = 5 // a second
	openTabs    = 200
)

var browserDeploys = &table{title: "How a deploy ends when all clients are browsers, and how many were served"}

// Affinity must neither hide a version from the refresh, nor leave all work to the last old instance.
func TestProgramsAreJudgedByBrowsers(t *testing.T) {
	tier.Soak(t, "browsers")
	needMachine(t)
	recordings := startChromium(t).record(t)
	c := startCluster(t, binaries.Dir(t))
	lanes := newLanes()
	defer lanes.wait()

	api := gunicorn
	api.instances = 4
	for _, d := range tabDeployments {
		cell := browserDeploys.cell(d.name, "open tabs")
		lanes.run(t, "open tabs/"+d.name, api, func(t *testing.T) {
			cell.follow(t)
			s := c.deploy(t, api, "rollout: {onChange: refresh}")
			cell.text = d.run(t, s.crowd(patience, callFromOpenTabs(t, s, recordings)), d.load*api.capacity(0))
		})
	}

	shop := idle(node) // it passes its health check while its other requests hang
	shop.instances = 3
	shop.query = 10 * time.Millisecond
	for _, d := range pageDeployments {
		cell := browserDeploys.cell(d.name, "new visitors")
		lanes.run(t, "new visitors/"+d.name, shop, func(t *testing.T) {
			cell.follow(t)
			s := c.deploy(t, shop, "rollout: {onChange: refresh}")
			cell.text = d.run(t, s.crowd(patience, loadPage(recordings)), visitorRate)
		})
	}
	cell := browserDeploys.cell("the canary's share", "new visitors")
	lanes.run(t, "new visitors/the canary's share", shop, func(t *testing.T) {
		cell.follow(t)
		s := c.deploy(t, shop, "rollout: {onChange: refresh, requireApproval: true}")
		cell.text = checkShareOfCanary(t, s, loadPage(recordings))
	})
}

// checkShareOfCanary adds a canary to three instances, and counts the visitors whose page comes from it. If each has a
// chance of a quarter, one run in 4,000 fails.
func checkShareOfCanary(t *testing.T, s *site, do visitor) string {
	const count = 1000
	old, err := s.instances()
	must(t, err)
	s.database = startDatabase(t, s.gateway, s.program.query)
	s.startDeploy(t, "")
	must(t, eventually(2*time.Minute, s.waitsIn("CANARY")))
	s.program.instances++
	must(t, eventually(time.Minute, s.checkAllServe))

	visitors := s.crowd(time.Minute, do)
	visitors.arrive(count, 30*time.Second)
	all := visitors.wait()
	if len(all.failed()) > 0 {
		t.Errorf("visitors failed: %v", all.failures())
	}
	onCanary := len(all.served().where(func(v visit) bool {
		return !slices.ContainsFunc(old, func(i instance) bool { return i.id() == v.instance })
	}))
	if onCanary < count*20/100 || onCanary > count*30/100 {
		t.Errorf("one of four instances got %d of %d visitors", onCanary, count)
	}
	return fmt.Sprintf("%d/%d", onCanary, count)
}

// The paths of a page, of its script, and of the data that the script fetches.
const (
	pagePath   = "/pages/1"
	scriptPath = "/app.js"
	dataPath   = "/api/items"
)

// recording has the headers that Chromium has sent to one origin.
type recording struct {
	suffix  string    // of the host name
	headers *sync.Map // an http.Header for each path
}

// record returns a recording for each kind of origin.
func (b *chromium) record(t *testing.T) []recording {
	var recordings []recording
	for _, suffix := range hostSuffixes {
		r := recording{suffix: suffix, headers: new(sync.Map)}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
			r.headers.Store(request.URL.Path, request.Header)
			if request.URL.Path == pagePath {
				fmt.Fprintf(w, `<html><link rel="icon" href="data:,"><script src=%q></script>`, scriptPath)
			}
		}))
		t.Cleanup(server.Close)
		p := b.openURL(t, nil, origin("shop"+suffix, server.Listener.Addr().String())+pagePath)
		must(t, p.evaluate(fmt.Sprintf("fetch(%q)", dataPath), nil))
		p.close(t)
		recordings = append(recordings, r)
	}
	return recordings
}

// imitation stands for a visitor with Chromium. It keeps cookies, and sends the recorded headers.
type imitation struct {
	recording
	client http.Client
}

func (r recording) imitate() *imitation {
	jar, _ := cookiejar.New(nil) // it has no error without options
	return &imitation{recording: r, client: http.Client{Transport: browser.Transport, Jar: jar}}
}

// get returns the instance that has served a path.
func (i *imitation) get(ctx context.Context, s *site, address, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)
	if err != nil {
		return "", err
	}
	request.Host = s.name + i.suffix
	recorded, _ := i.headers.Load(path)
	request.Header = recorded.(http.Header).Clone()
	if request.Referer() != "" {
		request.Header.Set("Referer", "http://"+request.Host+pagePath)
	}
	response, err := i.client.Do(request)
	if err != nil {
		return "", err
	}
	return readResult(response, 0)
}

// loadPage is a new visitor, who tells the instance that the page came from.
func loadPage(recordings []recording) visitor {
	var turns atomic.Int32
	return func(ctx context.Context, s *site, address string) (string, error) {
		turn := int(turns.Add(1))
		i := recordings[turn%len(recordings)].imitate()
		instance, err := i.get(ctx, s, address, pagePath)
		if err != nil {
			return "", err
		}
		for n, path := range []string{scriptPath, dataPath} {
			if _, err := i.get(ctx, s, s.Nodes[(turn+n)%len(s.Nodes)].Balancer, path); err != nil {
				return "", err
			}
		}
		return instance, nil
	}
}

// callFromOpenTabs opens tabs, and returns a visitor that has the next of them fetch data.
func callFromOpenTabs(t *testing.T, s *site, recordings []recording) visitor {
	tabs := make([]*imitation, openTabs)
	for n := range tabs {
		tabs[n] = recordings[n%len(recordings)].imitate()
	}
	var turns atomic.Int32
	inTurn := func(path string) visitor {
		return func(ctx context.Context, s *site, address string) (string, error) {
			return tabs[int(turns.Add(1))%len(tabs)].get(ctx, s, address, path)
		}
	}
	opening := s.crowd(time.Minute, inTurn(pagePath))
	opening.arrive(len(tabs), 15*time.Second)
	if failures := opening.wait().failures(); len(failures) > 0 {
		t.Fatalf("tabs did not open: %v", failures)
	}
	return inTurn(dataPath)
}

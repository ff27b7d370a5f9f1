package cluster_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// siteBehindHAProxy has default settings. The first of its instances to create the directory fails all its visitors.
const siteBehindHAProxy = `
kind: Configuration
metadata: {name: web}
spec:
  provider: local
  command: [sh, -c, 'if mkdir %s; then export FAULT=errors; fi; exec %s']
  ports: [8080]
  env: {WORK: 0s, %s}
---
kind: Group
metadata: {name: web}
spec:
  minSize: 3
  maxSize: 3
  configuration: {name: web}
  balancers: [{provider: edge, pool: web}]
  healthCheck: {types: [BALANCER]}
  rollout: {onChange: REFRESH}
`

// visit sends ten requests a second until the test ends. It returns the count of successes since the last failure.
func (p *proxy) visit() *atomic.Int64 {
	client := http.Client{Timeout: patience, Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", p.directory+"/http.sock")
		},
	}}
	var inARow atomic.Int64
	var visitor sync.WaitGroup
	visitor.Go(func() {
		for ; p.t.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
			request, _ := http.NewRequestWithContext(p.t.Context(), http.MethodGet, "http://web/", nil)
			response, err := client.Do(request)
			if err != nil {
				inARow.Store(0)
				continue
			}
			_ = response.Body.Close()
			inARow.Add(1)
			if response.StatusCode != http.StatusOK {
				inARow.Store(0)
			}
		}
	})
	p.t.Cleanup(visitor.Wait)
	return &inARow
}

func TestHAProxyShowsAFailingInstanceAndAFailingVersion(t *testing.T) {
	tier.Soak(t, "crashes")
	t.Parallel()
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	p := startProxy(t)
	compute, _, _ := strings.Cut(processProviders(), "  balancer:\n")
	balancer := fmt.Sprintf("  balancer:\n    edge: {type: haproxy, sockets: [%q], pools: {web: {backend: be_web}}}\n",
		"unix:"+p.directory+"/admin.sock")
	w := start(t, nodes.Options{Providers: compute + balancer})
	once := filepath.Join(t.TempDir(), "once")
	site := func(env string) string { return fmt.Sprintf(siteBehindHAProxy, once, webapp(), env) }
	w.manifestCommand(site("VERSION: v1"), "apply --wait", 0)

	began := time.Now()
	successes := p.visit()
	w.within(5*time.Minute, "no request fails any more", func() error {
		if n := successes.Load(); n < 30 {
			return fmt.Errorf("only the last %d have succeeded", n)
		}
		return nil
	})
	t.Logf("the visitors were served after %s", time.Since(began).Round(time.Second))
	w.awaitSettled("web", 3)
	if out, _ := w.asctl("activity", "list", "web", "-o", "json"); !strings.Contains(out, "of the other instances") {
		t.Errorf("no activity names the failures:\n%s", out)
	}

	w.manifestCommand(site("VERSION: v2, FAULT: errors"), "apply", 0)
	leader := w.leader()
	leader.Kill()
	out, code := w.asctl("group", "get", "web", "--wait")
	if code != 1 || !strings.Contains(out, "requests to new instances failed") {
		t.Errorf("the wait for the bad version exits with %d:\n%s", code, out)
	}
	w.begin(leader)
	w.manifestCommand(site("VERSION: v3"), "apply", 0)
	w.within(5*time.Minute, "the good version is deployed", func() error {
		if f := w.group("web").Refresh; f.GetState() != pb.Refresh_SUCCESSFUL {
			return fmt.Errorf("the refresh is %v", f)
		}
		return nil
	})
}

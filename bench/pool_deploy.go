package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
)

const poolDeployGoal = "POOL-DEPLOY"

// visit is the requests of a browser for one page.
var visit = []string{"/", "/app.js", "/app.css", "/a.png", "/b.png", "/c.png", "/font.woff2", "/api", "/api", "/api"}

// measurePoolDeploy measures the CPU time for a browser's request while a canary serves beside three old instances,
// beside --before in the same state. It runs only if it is named.
func measurePoolDeploy(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[poolDeployGoal] {
		return nil
	}
	if o.before == "" {
		return errors.New(poolDeployGoal + " needs --before, an earlier asserver")
	}
	var sides []*series
	for n, binary := range []string{o.asserver, o.before} {
		providers := strings.Replace(nodes.DefaultProviders, "127.77.", fmt.Sprintf("127.%d.", 67+n), 1)
		pool, err := startPool(ctx, binary, filepath.Join(dir, fmt.Sprint(n)), providers, 3)
		if err != nil {
			return err
		}
		defer pool.stop()
		if err := pool.holdAtCanary(ctx); err != nil {
			return err
		}
		pool.load.do = browse(pool.address)
		sides = append(sides, pool.load)
	}
	if err := alternate(ctx, o, poolClients, sides...); err != nil {
		return err
	}
	const what = "CPU time for a browser's request during a deploy, beside the earlier server (at most 1.10)"
	r.add(row{Goal: poolDeployGoal, What: what, Unit: "µs", OurRuns: sides[0].cpu, Peers: sides[1].cpu})
	return nil
}

// holdAtCanary starts a refresh that waits for an approval, and returns when its canary is in service.
func (p *runningPool) holdAtCanary(ctx context.Context) error {
	conns, err := dial(p.api, 1)
	if err != nil {
		return err
	}
	defer closeAll(conns)
	const name = parent + "/groups/g0"
	groups := pb.NewGroupServiceClient(conns[0])
	_, err = groups.UpdateGroup(ctx, &pb.UpdateGroupRequest{
		Group:      &pb.Group{Name: name, Rollout: &pb.Rollout{RequireApproval: true}},
		UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"rollout"}},
	})
	if err != nil {
		return err
	}
	if _, err := groups.RefreshGroup(ctx, &pb.RefreshGroupRequest{Name: name, All: true}); err != nil {
		return err
	}
	return retryFor(ctx, func() error {
		g, err := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: name})
		if err == nil && !strings.Contains(g.GetRefresh().GetMessage(), "waiting for approval") {
			return fmt.Errorf("the canary does not serve: %v", g.GetRefresh())
		}
		return err
	})
}

// browse returns a call that repeats a visit. Each client keeps its own cookies.
func browse(address string) call {
	transport := &http.Transport{MaxIdleConnsPerHost: poolClients}
	browsers := make([]*http.Client, poolClients)
	for n := range browsers {
		jar, _ := cookiejar.New(nil) // never fails
		browsers[n] = &http.Client{Transport: transport, Jar: jar, Timeout: 10 * time.Second}
	}
	return func(ctx context.Context, client, sequence int) error {
		path := visit[sequence%len(visit)]
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)
		if err != nil {
			return err
		}
		request.Header.Set("Referer", "http://"+address+"/")
		if path == "/" {
			request.Header.Set("Accept", "text/html")
		}
		response, err := browsers[client].Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("%s responded %s", address, response.Status)
		}
		_, err = io.Copy(io.Discard, response.Body)
		return err
	}
}

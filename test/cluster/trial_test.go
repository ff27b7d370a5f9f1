package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// quietSite has default settings.
const quietSite = `
kind: Configuration
metadata: {name: web}
spec:
  provider: local
  command: [%q]
  ports: [8080]
  env: {WORK: 0s, %s}
---
kind: Group
metadata: {name: web}
spec:
  minSize: %d
  maxSize: %[3]d
  configuration: {name: web}
  balancers: [{provider: edge, pool: web}]
  healthCheck: {types: [BALANCER]}
  rollout: {onChange: REFRESH}
`

func TestAVersionWithoutVisitorsIsTriedBehindTheBuiltInBalancer(t *testing.T) {
	tier.Soak(t, "crashes")
	t.Parallel()
	deployWithoutVisitors(start(t, nodes.Options{Providers: processProviders()}))
}

func TestAVersionWithoutVisitorsIsTriedBehindHAProxy(t *testing.T) {
	tier.Soak(t, "crashes")
	t.Parallel()
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	p := startProxy(t)
	compute, _, _ := strings.Cut(processProviders(), "  balancer:\n")
	balancer := fmt.Sprintf("  balancer:\n    edge: {type: haproxy, sockets: [%q], pools: {web: {backend: be_web}}}\n",
		"unix:"+p.directory+"/admin.sock")
	deployWithoutVisitors(start(t, nodes.Options{Providers: compute + balancer}))
}

func deployWithoutVisitors(w *world) {
	apply := func(env string, size, code int, texts ...string) {
		w.Helper()
		w.Log(w.manifestCommand(fmt.Sprintf(quietSite, webapp(), env, size), "apply --wait", code, texts...))
	}
	instances := func() string {
		out, _ := w.asctl("instance", "list", "web", "-o", "name")
		return out
	}
	const failsProbe = "(GET /: 500 Internal Server Error), and none to the old version"

	apply("VERSION: v1", 2, 0)
	before := instances()
	apply("VERSION: v2, FAULT: errors", 2, 1, failsProbe)
	w.awaitSettled("web", 2)
	if after := instances(); after != before {
		w.Errorf("the bad version has cost an old instance:\n%s\nafter\n%s", after, before)
	}

	apply("VERSION: v1", 0, 0)
	apply("VERSION: v3, FAULT: errors", 0, 0, "is on trial: its next launch starts a refresh")
	leader := w.leader()
	leader.Kill()
	apply("VERSION: v3, FAULT: errors", 2, 1, failsProbe)
	w.begin(leader)
	w.within(time.Minute, "the group has returned to the good version", func() error {
		if g := w.group("web"); g.Refresh.GetState() != pb.Refresh_ROLLED_BACK || g.Refresh.GetId() != 3 {
			return fmt.Errorf("the refresh is %v", g.Refresh)
		}
		return nil
	})
	w.awaitSettled("web", 2)

	if out, code := w.asctl("group", "refresh", "web", "--fast", "--wait"); code != 0 {
		w.Fatal(out)
	}
	w.manifestCommand(fmt.Sprintf(quietSite, webapp(), "VERSION: v4, FAULT: errors", 2), "apply", 0)
	w.within(3*time.Minute, "a version is deployed although its path fails, as in the old one", func() error {
		if f := w.group("web").Refresh; f.GetState() != pb.Refresh_SUCCESSFUL {
			return fmt.Errorf("the refresh is %v", f)
		}
		return nil
	})
	if out, _ := w.asctl("explain", "group", "web"); !strings.Contains(out, "is on trial") || !w.group("web").Refresh.GetOnTrial() {
		w.Errorf("the trial does not show:\n%s", out)
	}
}

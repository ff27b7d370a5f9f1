package programs

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

const replacesUnhealthy = "healthCheck: {types: [BALANCER]}"

// TestGrowthInAFirstMonth has ordinary situations that other autoscalers and balancers are known to get wrong.
func TestGrowthInAFirstMonth(t *testing.T) {
	tier.Soak(t, "growth")
	t.Parallel()
	needMachine(t)
	c := startCluster(t, binaries.Dir(t))
	var running sync.WaitGroup
	for name, test := range map[string]func(*testing.T){
		"a batch and a warm pool":     c.aBatchAndAWarmPool,
		"four exports":                c.fourExports,
		"a long request that wakes":   c.aLongRequestThatWakes,
		"a scale-in during an export": c.aScaleInDuringAnExport,
		"an export outlasts a drain":  c.anExportOutlastsADrain,
		"new sessions":                c.newSessions,
		"a blocked event loop":        c.aBlockedEventLoop,
		"all children are busy":       c.allChildrenAreBusy,
		"all threads are stuck":       c.allThreadsAreStuck,
		"a deploy of a costly start":  c.aDeployOfACostlyStart,
		"pools that do not fit":       c.poolsThatDoNotFit,
	} {
		running.Go(func() { t.Run(name, test) })
		time.Sleep(3 * time.Second)
	}
	running.Wait()
	// The visitors of the other cases would lose their node.
	t.Run("a scale-in by a new leader", c.aScaleInByANewLeader)
}

// aBatchAndAWarmPool has one client, whose requests must not stay with the only instance that there was.
func (c *cluster) aBatchAndAWarmPool(t *testing.T) {
	s := c.deployGrowing(t, sized(gunicorn, 1, 3), "")
	s.asctl(t, "group", "update", s.name, "--warm-pool-size", "2")
	must(t, eventually(time.Minute, s.hasInstances("WARMED", 2)))
	if all := s.batch(t, 10, "10s"); len(all.instances()) < 2 {
		t.Errorf("all have waited for %v", all.instances())
	}
}

// fourExports is the smallest of backlogs: one worker would need 100 s.
func (c *cluster) fourExports(t *testing.T) {
	s := c.deployGrowing(t, sized(gunicorn, 1, 4), "")
	if all := s.batch(t, 4, "25s"); len(all.instances()) < 2 {
		t.Errorf("all have waited for %v", all.instances())
	}
}

// aLongRequestThatWakes needs one instance, and for longer than the group's idle time and a drain.
func (c *cluster) aLongRequestThatWakes(t *testing.T) {
	s := c.deployGrowing(t, sized(idle(uvicorn), 1, 4), "")
	s.asctl(t, "group", "update", s.name, "--min", "0", "--idle-time", "10s")
	must(t, eventually(time.Minute, s.hasInstances("IN_SERVICE", 0)))
	if v := s.batch(t, 1, "80s")[0]; v.end.Sub(v.start) > 100*time.Second {
		t.Error("the request was cut, and repeated")
	}
	s.wantLargestSize(t, 1, 1)
	must(t, eventually(time.Minute, s.hasInstances("IN_SERVICE", 0)))
}

// aScaleInDuringAnExport has a request that ends within the drain timeout.
func (c *cluster) aScaleInDuringAnExport(t *testing.T) {
	s := c.deploy(t, sized(gunicorn, 1, 2), "")
	first, err := s.instances()
	must(t, err)
	export := s.crowd(time.Minute, get("/?takes=28s"))
	export.arrive(1, 0)
	s.resize(t, 2)
	s.resize(t, 1)
	if v := export.wait()[0]; v.instance != first[0].id() {
		t.Errorf("%s began the export, and %q finished it: %v", first[0].id(), v.instance, v.err)
	}
}

// newSessions has long polls on the old instance. The new one must get all new clients, and none of the old ones.
func (c *cluster) newSessions(t *testing.T) {
	s := c.deployGrowing(t, sized(idle(node), 1, 2), "affinity: instance")
	sticky, home := s.stickyClient(t)
	polling := s.crowd(time.Minute, get("/?takes=45s"))
	polling.arrive(30, 3*time.Second)
	s.resize(t, 2)
	time.Sleep(5 * time.Second) // until each node has checked the new instance
	for _, n := range slices.Repeat(s.Nodes, 4) {
		if v := s.visit(n.Balancer, patience, get("/")); v.err != nil || v.instance == home {
			t.Errorf("%s gives a new client to %q, and %s is full: %v", n.ID, v.instance, home, v.err)
		}
	}
	s.wantAtHome(t, sticky, home)
	wantAllServed(t, polling.wait())
}

func (c *cluster) aBlockedEventLoop(t *testing.T) {
	s := c.deploy(t, sized(idle(uvicorn), 1, 1), replacesUnhealthy)
	for range 3 {
		wantAllServed(t, visits{s.visit(s.Nodes[0].Balancer, time.Minute, get("/block"))})
	}
	s.wantNoReplacement(t)
}

// allChildrenAreBusy keeps the health check of PHP-FPM behind slow pages for longer than a minute.
func (c *cluster) allChildrenAreBusy(t *testing.T) {
	s := c.deploy(t, sized(php, 1, 1), replacesUnhealthy)
	visitors := s.crowd(2*time.Minute, get("/?takes=15s"))
	visitors.arrive(10, time.Second)
	visitors.arrive(25, 75*time.Second)
	wantAllServed(t, visitors.wait())
	s.wantNoReplacement(t)
}

// allThreadsAreStuck has a process that runs, and whose threads wait for queries that never return.
func (c *cluster) allThreadsAreStuck(t *testing.T) {
	s := c.deploy(t, sized(puma, 1, 1), replacesUnhealthy)
	stuck := s.crowd(patience, get("/?takes=1h"))
	stuck.arrive(15, 5*time.Second)
	stuck.wait()
	start := time.Now()
	must(t, eventually(2*time.Minute, func() error { return s.visit(s.Nodes[0].Balancer, patience, get("/")).err }))
	t.Logf("the site is back after %.0f s: %+v", time.Since(start).Seconds(), s.activities(t))
	if len(s.activities(t)) == 1 {
		t.Error("the instance was not replaced")
	}
}

// aDeployOfACostlyStart has a JVM, which takes more CPU to start than the rule's target.
func (c *cluster) aDeployOfACostlyStart(t *testing.T) {
	s := c.deployGrowing(t, sized(tomcat, 1, 3), "")
	s.settings = "rollout: {onChange: refresh}"
	s.program = withEnv(s.program, "VERSION", "2")
	visitors := s.crowd(2*patience, get("/?takes=100ms"))
	visitors.arriveAt(2, 10*time.Second)
	s.startDeploy(t, "")
	must(t, eventually(3*time.Minute, func() error {
		visitors.arriveAt(2, 5*time.Second)
		return s.checkRefreshHasEnded()
	}))
	wantAllServed(t, visitors.wait())
	if state := s.refreshField("state"); state != "SUCCESSFUL" {
		t.Errorf("the refresh is %s: %s", state, s.refreshField("message"))
	}
	s.wantLargestSize(t, 1, 1)
}

// aScaleInByANewLeader has a session on the oldest instance, which the new leader has had little time to notice.
func (c *cluster) aScaleInByANewLeader(t *testing.T) {
	s := c.newSite(t, sized(idle(node), 1, 3), "")
	s.apply(t, "affinity: instance")
	must(t, eventually(time.Minute, s.checkAllServe))
	sticky, home := s.stickyClient(t)
	s.resize(t, 3)
	leader, err := c.Leader(t.Context())
	must(t, err)
	leader.Kill()
	must(t, c.Start())
	must(t, eventually(time.Minute, s.checkIsUp))
	s.crowd(patience, sticky).arriveAt(1, 10*time.Second)
	s.resize(t, 1)
	s.wantAtHome(t, sticky, home)
}

// batch sends requests concurrently to one node, and wants all of them served.
func (s *site) batch(t *testing.T, count int, takes string) visits {
	all := make(visits, count)
	var sending sync.WaitGroup
	for n := range all {
		sending.Go(func() { all[n] = s.visit(s.Nodes[0].Balancer, 2*time.Minute, get("/?takes="+takes)) })
	}
	sending.Wait()
	t.Logf("all are answered after %.0f s, by %v", time.Since(all[0].start).Seconds(), all.instances())
	wantAllServed(t, all)
	return all
}

// anExportOutlastsADrain runs on the older of two instances, and uses no CPU.
func (c *cluster) anExportOutlastsADrain(t *testing.T) {
	s := c.deploy(t, sized(idle(node), 1, 2), "terminationPolicies: [LEAST_BUSY]")
	export := s.crowd(3*time.Minute, get("/?takes=100s"))
	export.arrive(1, 0)
	s.resize(t, 2)
	time.Sleep(40 * time.Second)
	s.resize(t, 1)
	wantAllServed(t, export.wait())
}

// resize returns when the group has that many instances in service.
func (s *site) resize(t *testing.T, size int) {
	s.asctl(t, "group", "update", s.name, "--min", fmt.Sprint(size), "--max", fmt.Sprint(size))
	must(t, eventually(time.Minute, s.hasInstances("IN_SERVICE", size)))
}

func (s *site) hasInstances(state string, count int) func() error {
	return func() error {
		time.Sleep(time.Second)
		all, err := s.instances()
		matching := slices.DeleteFunc(slices.Clone(all), func(i instance) bool { return i.State != state })
		if err != nil || len(matching) != count {
			return errors.Join(err, fmt.Errorf("want %d instances that are %s: %v", count, state, all))
		}
		return nil
	}
}

func (s *site) wantAtHome(t *testing.T, sticky visitor, home string) {
	t.Helper()
	for _, n := range s.Nodes {
		if v := s.visit(n.Balancer, patience, sticky); v.instance != home {
			t.Errorf("%s has moved the client from %s to %q: %v", n.ID, home, v.instance, v.err)
		}
	}
}

func (s *site) wantNoReplacement(t *testing.T) {
	t.Helper()
	if all := s.activities(t); len(all) != 1 {
		t.Errorf("instances were replaced: %+v", all)
	}
}

package programs

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// TestGrowth gives groups with a rule on CPU the loads that more instances would serve, and those that they would not.
// Its cases mostly wait, so they all run side by side.
func TestGrowth(t *testing.T) {
	tier.Soak(t, "growth")
	t.Parallel()
	needMachine(t)
	c := startCluster(t, binaries.Dir(t))
	var running sync.WaitGroup
	defer running.Wait()
	for name, test := range map[string]func(*testing.T){
		"a backlog": c.aBacklog, "a page with 60 assets": c.aPageWithAssets, "clients in a loop": c.clientsInALoop,
		"one sticky client": c.oneStickyClient, "long connections": c.longConnections, "slow workers": c.slowWorkers,
		"a cold start": c.aColdStart, "an outage": c.anOutage, "its own 503": c.itsOwn503,
		"a backlog that wakes its group": c.aBacklogThatWakes,
	} {
		running.Go(func() { t.Run(name, test) })
		time.Sleep(2 * time.Second)
	}
}

func (c *cluster) aBacklog(t *testing.T) {
	s := c.deployGrowing(t, sized(gunicorn, 1, 10), "")
	visitors := s.crowd(3*time.Minute, get("/?takes=5s"))
	start := time.Now()
	visitors.arrive(30, 0)
	wantAllServed(t, visitors.wait())
	t.Logf("all are answered after %.0f s, by up to %d instances", time.Since(start).Seconds(), s.largestSize(t))
	if s.largestSize(t) < 5 {
		t.Error("the backlog got too few instances")
	}
}

func (c *cluster) aBacklogThatWakes(t *testing.T) {
	s := c.deployGrowing(t, sized(gunicorn, 1, 4), "")
	s.asctl(t, "group", "update", s.name, "--min", "0", "--idle-time", "5s")
	must(t, eventually(time.Minute, func() error {
		time.Sleep(5 * time.Second)
		if all, err := s.instances(); err != nil || len(all) > 0 {
			return errors.Join(err, errors.New("the group is awake"))
		}
		return nil
	}))
	visitors := s.crowd(3*time.Minute, get("/?takes=10s"))
	visitors.arrive(12, 0)
	wantAllServed(t, visitors.wait())
}

func (c *cluster) aPageWithAssets(t *testing.T) {
	s := c.deployGrowing(t, sized(gunicorn, 1, 10), "")
	visitors := s.crowd(time.Minute, get("/?takes=400ms"))
	visitors.arrive(60, 0)
	wantAllServed(t, visitors.wait())
	for _, takes := range append(slices.Repeat([]string{"100ms"}, 200), "25s") { // and then a single client
		wantAllServed(t, visits{s.visit(s.Nodes[0].Balancer, time.Minute, get("/?takes="+takes))})
	}
	s.wantLargestSize(t, 1, 1)
}

func (c *cluster) clientsInALoop(t *testing.T) {
	s := c.deployGrowing(t, sized(gunicorn, 1, 40), "")
	start := time.Now()
	var clients sync.WaitGroup
	for n := range 50 {
		clients.Go(func() {
			for time.Since(start) < 150*time.Second {
				v := s.visit(s.Nodes[n%len(s.Nodes)].Balancer, 2*time.Minute, get("/?takes=1s"))
				wantAllServed(t, visits{v})
			}
		})
	}
	clients.Wait()
	s.wantLargestSize(t, 4, 9)
}

func (c *cluster) oneStickyClient(t *testing.T) {
	s := c.deployGrowing(t, sized(gunicorn, 4, 40), "affinity: instance")
	sticky, home := s.stickyClient(t)
	visitors := s.crowd(patience, sticky)
	visitors.arriveAt(40, time.Minute)
	s.wantInDoctor(t, "INSTANCES_IDLE", "affinity")
	if out := s.asctl(t, "explain", "group", s.name); strings.Contains(strings.ToLower(out), "all instances are busy") {
		t.Errorf("three instances are idle:\n%s", out)
	}
	visitors.wait()
	s.wantLargestSize(t, 4, 4)

	for _, size := range []string{"5", "1"} {
		s.asctl(t, "group", "update", s.name, "--min", size, "--max", size)
		time.Sleep(20 * time.Second)
		if v := s.visit(s.Nodes[0].Balancer, time.Minute, sticky); v.instance != home {
			t.Errorf("the size %s has moved the only client from %s to %q: %v", size, home, v.instance, v.err)
		}
	}
}

func (c *cluster) longConnections(t *testing.T) {
	s := c.deployGrowing(t, sized(idle(node), 1, 2), "")
	visitors := s.crowd(2*time.Minute, get("/?takes=90s"))
	defer visitors.wait()
	visitors.arrive(12, time.Second)
	s.asctl(t, "group", "update", s.name, "--min", "2")
	s.wantInDoctor(t, "INSTANCES_IDLE", "long connections")
}

func (c *cluster) slowWorkers(t *testing.T) {
	s := c.deploy(t, sized(gunicorn, 3, 3), "healthCheck: {types: [BALANCER], gracePeriod: 0s}")
	visitors := s.crowd(2*time.Minute, get("/?takes=12s"))
	visitors.arrive(3, 0)
	for range 20 {
		visitors.arrive(1, 4*time.Second)
		if _, err := s.try("", "doctor", s.name); err != nil {
			t.Fatal(err)
		}
	}
	wantAllServed(t, visitors.wait())
	if all := s.activities(t); len(all) != 1 {
		t.Errorf("instances were replaced: %+v", all)
	}
}

func (c *cluster) aColdStart(t *testing.T) {
	s := c.deployGrowing(t, sized(withEnv(gunicorn, "COLD_SECONDS", "20"), 1, 4), "")
	s.crowd(patience, get("/")).arriveAt(14, 3*time.Minute)
	s.wantGrowthKept(t)
}

func (c *cluster) anOutage(t *testing.T) {
	s := c.deployGrowing(t, sized(gunicorn, 1, 4), "")
	s.crowd(patience, get("/")).arriveAt(14, 40*time.Second)
	s.crowd(patience, get(fmt.Sprint("/?status=", http.StatusInternalServerError))).arriveAt(14, 140*time.Second)
	s.wantGrowthKept(t)
}

// itsOwn503 has no queue, so its rule follows the requests. It stays overloaded at its largest size.
func (c *cluster) itsOwn503(t *testing.T) {
	s := c.deployGrowing(t, sized(withEnv(gunicornThreads, "SHEDS_ABOVE", "1"), 1, 4), "")
	s.asctl(t, "rule", "create", s.name+"/requests", "--source", "balancer", "--metric", "requests_per_target", "--target", "2")
	s.crowd(patience, get("/")).arriveAt(14, 200*time.Second)
	s.wantGrowthKept(t)
}

func sized(p program, least, most int) program {
	p.instances = least
	p.maxInstances = most
	return p
}

func withEnv(p program, name, value string) program {
	env := map[string]string{name: value}
	maps.Copy(env, p.env)
	p.env = env
	return p
}

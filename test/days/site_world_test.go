package days

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/probe"
	"github.com/asctl/as/internal/scheduler"
)

// website is the run of one seed with a site that has few visitors or none.
type website struct {
	*simulation
	size      int
	hasData   bool
	sleeps    bool
	rootFails bool          // in all versions, while the other paths work
	visitGap  time.Duration // between requests; 0: there are none
	isBad     []bool        // by version: it answers each request with 500
	untried   int           // the last version that another has followed at size 0

	machines  providers.Compute
	targets   []providers.Target
	traffic   providers.Traffic
	demand    providers.Demand
	nextVisit time.Time
	visitDice dice
	// served has the instances that have been in service since the last deploy, with their versions.
	served map[autoscaling.InstanceID]int
}

func (w *website) draw(r dice) {
	w.size = pick(r, 1, 2, 3)
	switch r.IntN(5) {
	case 0:
		w.hasData = true
		w.size = 1
	case 1:
		w.sleeps = true
		w.size = 1
	}
	w.rootFails = r.oneIn(6)
	w.visitGap = pick(r, 0, 0, 0, 10*time.Minute, time.Second)
	w.logf("== size %d, data %t, sleeps %t, / fails %t, a request each %s", w.size, w.hasData, w.sleeps, w.rootFails, w.visitGap)
}

func (w *website) version() int { return len(w.isBad) - 1 }

// render returns files with the default settings of a deploy.
func (w *website) render() string {
	group := "configuration: web, minSize: 0, balancers: [{provider: edge, pool: web}], rollout: {onChange: REFRESH}"
	switch {
	case w.hasData:
		group += ", maxSize: 1, exclusive: true"
	case w.sleeps:
		group += fmt.Sprintf(", maxSize: 3, scaleToZero: {idleTime: %s}", sleepAfter)
	default:
		group += ", maxSize: 3"
	}
	return fmt.Sprintf(`{kind: Configuration, metadata: {name: web}, spec: {provider: machines, ports: [8080], env: {VERSION: "%d"}}}
---
{kind: Group, metadata: {name: web}, spec: {%s}}`, w.version(), group)
}

func (w *website) equip(c *scheduler.Config) {
	c.Limits = scheduler.Limits{
		ObserveInterval: 10 * time.Second, AlarmInterval: 10 * time.Second, PoolInterval: 10 * time.Second,
		WaitInterval: time.Second, RewriteEvery: time.Hour,
	}
	if w.machines == nil {
		var err error
		w.machines, err = (&sim.Settings{LaunchDelay: 3 * time.Second}).Open(providers.Dependencies{Name: "machines"})
		w.must(err)
	}
	c.Operations.Platform = fleetPlatform{platform{c.Samples}}
	c.Compute = map[string]providers.Compute{"machines": w.machines}
	c.Balancers = map[string]providers.Balancer{"edge": front{w}}
	c.ProbeVersion = w.answerProbe
}

func (w *website) answerProbe(_ context.Context, i *autoscaling.Instance, _ string, _ probe.Request) (autoscaling.ProbeResult, string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.logf("%s of version %d is probed", i.ID, i.Version)
	if w.rootFails || w.isBad[i.Version] {
		return autoscaling.ProbeFails, "GET /: 500"
	}
	return autoscaling.ProbeResponds, "GET /: 200"
}

func (w *website) group() *autoscaling.Group { return w.nodes[0].View().GroupByID("default", "web") }

func (w *website) launchVersion() int {
	return int(assess.ConfigurationOf(w.nodes[0].View().Reader, w.group()).Version)
}

func (w *website) serving() []*autoscaling.Instance {
	return slices.DeleteFunc(slices.Collect(w.nodes[0].View().Instances(w.group().UID)), func(i *autoscaling.Instance) bool {
		return i.State != autoscaling.InService
	})
}

// visit sends the requests that are due. Only a site that sleeps holds one.
func (w *website) visit() {
	for w.visitGap > 0 && !isAhead(w.nextVisit) {
		w.nextVisit = w.nextVisit.Add(w.visitGap)
		w.demand.Requests++
		w.demand.Held++
	}
	open := slices.DeleteFunc(slices.Clone(w.targets), func(t providers.Target) bool { return t.Drain || t.Unhealthy })
	for ; w.demand.Held > 0 && len(open) > 0; w.demand.Held-- {
		id := pick(w.visitDice, open...).Instance
		one := autoscaling.TaskCounts{Ended: 1}
		if w.isBad[w.nodes[0].View().FindInstance(autoscaling.InstanceID(id)).Version] {
			one.Failed = 1
		}
		w.traffic.Requests++
		w.traffic.Errors += uint64(one.Failed)
		w.traffic.Outcomes[id] = w.traffic.Outcomes[id].Plus(one)
	}
	if !w.sleeps {
		w.demand.Held = 0
	}
	w.demand.Open = w.demand.Held
}

// front is a balancer that counts the requests of each instance. All versions pass its health check.
type front struct{ w *website }

func (front) CheckPool(context.Context, string) (providers.Pool, error) {
	return providers.Pool{HasHealthCheck: true}, nil
}

func (f front) SetTargets(_ context.Context, _ providers.Fence, _ string, set providers.TargetSet) error {
	f.w.mu.Lock()
	defer f.w.mu.Unlock()
	f.w.targets = slices.Clone(set.Targets)
	return nil
}

func (f front) Status(context.Context, string) (all []providers.TargetStatus, _ error) {
	f.w.mu.Lock()
	defer f.w.mu.Unlock()
	for _, t := range f.w.targets {
		all = append(all, providers.TargetStatus{Instance: t.Instance, Health: providers.TargetHealthy, Drain: t.Drain})
	}
	return all, nil
}

func (f front) Traffic(context.Context, string) ([]providers.Traffic, error) {
	f.w.mu.Lock()
	defer f.w.mu.Unlock()
	t := f.w.traffic
	t.Outcomes = maps.Clone(t.Outcomes)
	for _, target := range f.w.targets {
		t.Outcomes[target.Instance] = t.Outcomes[target.Instance].Plus(autoscaling.TaskCounts{}) // an idle one has a row too
	}
	return []providers.Traffic{t}, nil
}

func (f front) Demand(string, time.Duration) (map[string]providers.Demand, bool) {
	f.w.mu.Lock()
	defer f.w.mu.Unlock()
	g := f.w.group()
	if g == nil {
		return nil, true
	}
	return map[string]providers.Demand{string(g.UID): f.w.demand}, true
}

package plan_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	evidence "github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

const (
	defaultDeploySeeds = 100
	deployTicks        = 200
)

var deploySeedsFlag = flag.Int("sim.deploys", defaultDeploySeeds, "how many seeds TestDeploySimulation runs")

// TestDeploySimulation deploys good and bad versions in the world of TestSimulation. Its seeds are short and many, since
// a refresh needs a group that is left alone now and then. Replay a seed with -sim.seed.
func TestDeploySimulation(t *testing.T) {
	tier.Long(t, "simulations", "reasons")
	seen, ran := map[string]int{}, 0
	for seed := range seedsOf(seedCounts{fixed: uint64(*deploySeedsFlag), new: 200}, 300049, 600171, 900182) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			d := newDeploys(t, seed, seen)
			d.populate()
			for range deployTicks {
				d.disturb()
				d.tick()
			}
			d.finish()
			ran++
		})
	}
	if hasFixedSeeds() && ran >= defaultDeploySeeds {
		t.Log(seen)
		for _, what := range mustHappen() {
			if seen[what] == 0 {
				t.Errorf("no seed had: %s", what)
			}
		}
	}
}

// behavior is what the instances of a version do. It is the version's image.
type behavior = string

const (
	good     behavior = "good"
	exits    behavior = "exits"
	crashes  behavior = "crashes" // after crashAfter
	neverUp  behavior = "never-up"
	errs     behavior = "errs"
	slowness behavior = "slow"
)

const crashAfter = 20 * time.Second

// deploys is a simulation in which people deploy.
type deploys struct {
	*simulation
	// What a seed has besides deploys.
	faulty   bool // calls fail, machines crash, decisions are lost or late
	tight    bool // hosts and quota have little room
	weighted bool
	idles    bool // groups have warm pools, or scale to zero

	finishing bool
	builds    int
	crashTime map[string]autoscaling.Time // by instance
	delayed   []func()                    // decisions of outdated passes
	isLate    bool                        // such a decision is being written
	entered   bool                        // a refresh has entered a state since the last disturbance
	before    fsm.View                    // the state that was checked last
	hooksRun  map[hookRun]bool
	commits   int
	seen      map[string]int // what has happened, in all seeds
}

// newDeploys returns a simulation without faults and groups.
func newDeploys(t judge, seed uint64, seen map[string]int) *deploys {
	d := &deploys{simulation: newSimulation(t, seed), seen: seen, crashTime: map[string]autoscaling.Time{}}
	d.sick, d.old, d.before, d.check = map[string]bool{}, 2*time.Minute, d.view(), d.checkChange
	d.cloud.started, d.hooksRun = d.onStart, map[hookRun]bool{}
	d.calm = true
	return d
}

// populate draws the world and its groups.
func (d *deploys) populate() {
	d.faulty, d.tight, d.weighted, d.idles = d.oneIn(2), d.oneIn(3), d.oneIn(4), d.oneIn(2)
	if !d.oneIn(3) {
		d.addHosts()
	}
	d.calm = true
	d.deploy(good)
	d.addGroup("web")
	if d.oneIn(5) {
		d.addGroup("api")
	}
	for range 12 {
		d.tick()
	}
	if d.tight {
		d.tighten()
	}
	d.calm = !d.faulty
}

func (d *deploys) oneIn(n int) bool { return d.rng.IntN(n) == 0 }

func pick[T any](d *deploys, among ...T) T { return among[d.rng.IntN(len(among))] }

func (d *deploys) behaviorOf(configuration autoscaling.UID, version int32) behavior {
	if v := d.view().ConfigurationVersion(configuration, version); v != nil {
		return v.Template.Image
	}
	return good // attached
}

func (d *deploys) onStart(m *providers.Machine, late bool) {
	d.simulation.onStart(m, late)
	i := d.view().FindInstance(autoscaling.InstanceID(m.Instance))
	switch d.behaviorOf(i.Configuration, i.Version) {
	case exits:
		m.State, m.Message = providers.MachineStopped, "exit status 1"
	case crashes:
		d.crashTime[m.Instance] = d.now.Add(crashAfter)
	case neverUp:
		d.sick[m.Instance] = true
	}
}

type trafficSource func(newer, older string, warmFor time.Duration) evidence.Traffic

// seen returns what the leader gathers before a pass. The source may be nil.
func (source trafficSource) seen(r fsm.Reader, group autoscaling.UID, now autoscaling.Time) (seen evidence.Observations) {
	if g := r.Group(group); source != nil && g != nil && g.Refresh.Advances() {
		newer, older := plan.Cohorts(g)
		seen.Traffic = source(newer, older, evidence.WarmFor(r, g, now))
	}
	return seen
}

func (d *deploys) traffic(group autoscaling.UID) trafficSource {
	return func(newer, older string, warmFor time.Duration) (t evidence.Traffic) {
		t.New, t.Old = d.cohortTraffic(group)(newer), d.cohortTraffic(group)(older)
		if warmFor > 0 {
			t.Warm = t.New
		}
		return t
	}
}

// cohortTraffic returns what the balancer has seen: the same number of requests for each target of the cohort that gets any.
func (d *deploys) cohortTraffic(group autoscaling.UID) func(string) autoscaling.CohortTraffic {
	return func(cohort string) (seen autoscaling.CohortTraffic) {
		for _, share := range plan.PoolShares(d.view().Reader, group) {
			for _, t := range share.Targets {
				i := d.view().Instance(group, autoscaling.InstanceID(t.Instance))
				if t.Cohort != cohort || i.State != autoscaling.InService {
					continue
				}
				seen.Requests += 100
				seen.LatencyP90 = max(seen.LatencyP90, 10*time.Millisecond)
				switch d.behaviorOf(i.Configuration, i.Version) {
				case errs:
					seen.Errors += 50
				case slowness:
					seen.LatencyP90 = time.Second
				}
			}
		}
		return seen
	}
}

// tick advances every part by a second, and returns when the next pass is due if nothing changes; 0: never.
func (d *deploys) tick() (wake autoscaling.Time) {
	d.steps++
	d.now = d.now.Add(time.Second)
	for id, at := range d.crashTime {
		if d.now < at {
			wake = autoscaling.Earliest(wake, at)
		} else if m := d.cloud.machines[id]; m != nil && m.State == providers.MachineRunning {
			m.State, m.Message = providers.MachineStopped, "exit status 2"
		}
	}
	if d.finishing || d.oneIn(4) {
		d.completeAll()
	}
	for _, g := range d.groups() {
		wake = autoscaling.Earliest(wake, d.pass(g))
	}
	d.startListing()
	d.compareListing()
	for range 2 * len(d.leader.calls) {
		d.progress()
	}
	d.poolStatus()
	for len(d.leader.facts) > 0 && !d.chance(5) {
		d.writeFacts()
	}
	if len(d.delayed) > 0 && d.oneIn(3) {
		n := d.rng.IntN(len(d.delayed))
		write := d.delayed[n]
		d.delayed = slices.Delete(d.delayed, n, n+1)
		write()
	}
	return wake
}

// pass writes the decisions of a pass in any order, as the scheduler does. Some are written late, or once more.
func (d *deploys) pass(g *autoscaling.Group) (wake autoscaling.Time) {
	p := d.look(g, d.traffic(g.UID))
	if p.Held {
		p.Wake = autoscaling.Earliest(p.Wake, d.leader.grace)
	}
	d.probe(p.Probes)
	if p.Portions {
		defer d.writePortions(g)
	}
	d.rng.Shuffle(len(p.Decisions), func(a, b int) { p.Decisions[a], p.Decisions[b] = p.Decisions[b], p.Decisions[a] })
	idle := ""
	index := d.index
	for _, decision := range p.Decisions {
		if d.chance(15) {
			d.delayed = append(d.delayed, func() {
				d.isLate = true
				d.write(g, decision, ", late")
				d.isLate = false
			})
			if d.oneIn(2) {
				continue
			}
		}
		hasJobs := d.view().Counts(g.UID).Jobs > 0 // one may have taken the place of a wave, which then starts nothing
		if !d.write(g, decision, "") {
			idle = decision.Name
		} else if decision.Name == "refresh" && d.write(g, decision, ", again") && !hasJobs {
			d.fail("%s: a step of the refresh was taken twice", g.ID)
		}
	}
	switch {
	case idle != "" && d.index == index && d.calm:
		d.fail("%s: the decision %q is due, but changes nothing", g.ID, idle)
	case len(p.Decisions) == 0 && p.Wake != 0 && p.Wake <= d.now:
		d.fail("%s wants a pass at %s, which is past, and has nothing to do", g.ID, p.Wake)
	case len(p.Decisions) == 0 && !p.Held && d.oneIn(4):
		d.checkWake(g, p.Wake)
	}
	return p.Wake
}

func (s *simulation) writePortions(g *autoscaling.Group) {
	for _, write := range upkeep.Portions(s.view().Reader, s.ops.Platform, g.UID, s.now, nil) {
		s.do(g.ID+": portion", func(tx *fsm.Tx) error { write(tx); return nil })
	}
}

// write writes a decision, and reports whether that has changed anything.
func (d *deploys) write(g *autoscaling.Group, decision plan.Decision, how string) bool {
	return d.do(g.ID+": "+decision.Name+how, func(tx *fsm.Tx) error { return decision.Apply(tx, d.ops) })
}

// decideUntilDone checks that decisions come to an end while time stands still.
func (d *deploys) decideUntilDone(g *autoscaling.Group) {
	for range 64 {
		due := d.look(d.view().Group(g.UID), d.traffic(g.UID)).Decisions
		if len(due) == 0 {
			return
		}
		for _, decision := range due {
			d.write(g, decision, "")
		}
	}
	d.fail("%s: decisions do not come to an end", g.ID)
}

// settle ticks until pending returns "". It skips the time in which nothing happens.
func (d *deploys) settle(pending func() string) {
	d.t.Helper()
	const mostTicks = 3000
	quiet := 0
	for range mostTicks {
		if pending() == "" {
			return
		}
		index := d.index
		wake := d.tick()
		if quiet++; d.index != index || len(d.leader.calls) > 0 {
			quiet = 0
		}
		if quiet >= 3 { // some waits are polled
			d.now = max(wake, d.now.Add(time.Second<<min(quiet-3, 10)))
		}
	}
	d.fail("does not settle: %s", pending())
}

// finish ends the faults. Then each refresh must end, however little room it has and however bad its versions are.
// With room, a good version must reach every instance after that.
func (d *deploys) finish() {
	d.calm, d.finishing = true, true
	d.cloud.down = false
	clear(d.cloud.full)
	if len(d.cloud.off) > 0 {
		clear(d.cloud.off)
		d.reportHosts()
	}
	for len(d.late) > 0 {
		d.someLate()
	}
	// An approval times out after a day. The groups share the clock, and a day of a crash loop in any takes too many ticks.
	mayCrashLoop := slices.ContainsFunc(d.groups(), d.hasBadVersion)
	for _, g := range d.groups() {
		d.liveForEver(nameOf(g))
		if mayCrashLoop {
			d.edit(g, "no approvals", func(spec *autoscaling.GroupSpec) {
				spec.Rollout = new(*spec.Rollout)
				spec.Rollout.RequireApproval = false
			})
		}
		d.do("calm: resume "+g.ID, func(tx *fsm.Tx) error { return d.resume(tx, nameOf(g)) })
	}
	d.settle(d.runningRefresh)
	d.interrupt(interruptions[0], d.anyGroup())

	d.loosen()
	d.settle(d.runningRefresh)
	if !slices.ContainsFunc(d.groups(), d.hasBadVersion) {
		d.settle(d.pending)
		d.seen["settled at the launch version"]++
	}
	d.deployForGood()
	d.settle(d.runningRefresh)
	d.settle(d.pending)
	d.checkRolledOut()
	d.checkState()
}

func (d *deploys) runningRefresh() string {
	for _, g := range d.groups() {
		if g.Refresh.Runs() {
			return fmt.Sprintf("the refresh of %s is %s: %s", g.ID, g.Refresh.State, g.Refresh.Message())
		}
	}
	return ""
}

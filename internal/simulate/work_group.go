package simulate

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
)

// The intervals of the leader: between two queries to a metric source at most, and between two busy checks of an instance.
const (
	queryInterval = 10 * time.Second
	busyInterval  = 5 * time.Second
)

// workGroup is a candidate as a WorkPolicy. Its rules set the desired capacity of the fleet, and the workers follow that.
type workGroup struct {
	*group
	fleet         Fleet
	stopTimeout   time.Duration
	queryEvery    time.Duration
	hasLoadRule   bool
	followsMetric bool // a load or tracking rule is active

	sample int // the backlog at the last query
	spent  int // the single-use workers whose end is accounted for
	// surplusSince is since when more workers are counted than desired, if hasSurplus.
	surplusSince time.Duration
	hasSurplus   bool
	launchTimes  []time.Duration // of the last hour
}

func newWorkGroup(w Work, c Candidate) *workGroup {
	start := w.Arrivals[0].Time
	size := max(c.Group.Min, min(c.Group.Desired, c.Group.Max))
	g := &workGroup{
		group:         newGroup(&Workload{Start: start, Step: c.step(), options: w.options()}, c),
		fleet:         Fleet{Now: start, Desired: size, Serving: size, launchTime: w.LaunchTime},
		stopTimeout:   c.Template.StopTimeout,
		queryEvery:    queryInterval,
		followsMetric: c.CanSweep(),
	}
	for _, r := range c.Rules {
		if r.Load != nil && r.IsActive() {
			g.queryEvery = min(g.queryEvery, time.Duration(stepsIn(r.Load.PeriodInForce()/2, time.Second))*time.Second)
			g.hasLoadRule = true
		}
	}
	return g
}

func (g *workGroup) Decide(ws *Workers) {
	f := &g.fleet
	f.Now = g.workload.Start.Add(ws.Now)
	f.finishLaunches()
	g.forgetSpent(ws)
	if ws.Now%g.queryEvery == 0 {
		g.query(ws)
	}
	if ws.Now%g.workload.Step == 0 {
		g.react(float64(g.sample)/float64(ws.work.Slots), float64(countServing(ws)), f)
	}
	for len(ws.Counted) < int(f.Desired) && g.mayLaunch(ws.Now) {
		g.launchTimes = append(g.launchTimes, ws.Now)
		ws.Launch()
	}
	g.removeSurplus(ws)
}

// countServing returns how many workers take tasks. They come before those that launch.
func countServing(ws *Workers) int {
	if n := slices.IndexFunc(ws.Counted, ws.IsLaunching); n >= 0 {
		return n
	}
	return len(ws.Counted)
}

// forgetSpent lowers desired by the single-use workers that have ended, so that only a fresh sample replaces them.
func (g *workGroup) forgetSpent(ws *Workers) {
	ended := ws.spent - g.spent
	g.spent = ws.spent
	if ended == 0 || !g.followsMetric || g.suspends(autoscaling.ProcessAlarm) {
		return
	}
	floor := g.spec.Min
	if !g.hasLoadRule {
		floor = max(floor, 1) // a tracking rule needs an instance to measure
	}
	g.finishTime = g.fleet.Now - 1 // before a sample of this second
	g.fleet.Resize(max(floor, g.fleet.Desired-int32(ended)), 0, 0)
}

// query takes a sample of the backlog, with which load rules may raise desired.
func (g *workGroup) query(ws *Workers) {
	g.sample = ws.Backlog()
	if g.continuous == nil || g.suspends(autoscaling.ProcessAlarm) {
		return
	}
	f := &g.fleet
	g.continuous.sampleTime = f.Now
	observe := func(*autoscaling.Rule) scaling.Observation {
		return scaling.Observation{Value: float64(g.sample), Time: f.Now, Known: true}
	}
	g.resize(f, g.continuous.scaler.Raise(f.Now, g.fleetForRules(f), observe), 0, nil)
}

func (g *workGroup) mayLaunch(now time.Duration) bool {
	for len(g.launchTimes) > 0 && now-g.launchTimes[0] >= time.Hour {
		g.launchTimes = g.launchTimes[1:]
	}
	limit := int(g.spec.MaxLaunchesPerHour)
	isAtLimit := limit > 0 && len(g.launchTimes) >= limit
	return !isAtLimit && !g.suspends(autoscaling.ProcessLaunch)
}

// removeSurplus stops the workers above desired that may leave: launching ones first, and then the oldest.
func (g *workGroup) removeSurplus(ws *Workers) {
	surplus := len(ws.Counted) - int(g.fleet.Desired)
	if !g.hasSurplus {
		g.surplusSince = ws.Now
	}
	if surplus > 0 && !g.hidesTasks() {
		serving := countServing(ws)
		victims := slices.Clone(ws.Counted[serving:])
		slices.Reverse(victims)
		victims = append(victims, g.removable(ws.Counted[:serving], ws.Now)...)
		ws.Stop(victims[:min(surplus, len(victims))], g.grace())
	}
	g.hasSurplus = len(ws.Counted) > int(g.fleet.Desired)
}

// hidesTasks reports whether the group is single-use, and nothing tells which of its workers have a task.
func (g *workGroup) hidesTasks() bool {
	isIdle := g.hasLoadRule && g.continuous.scaler.IsIdle()
	return g.spec.SingleUse && g.spec.BusyCheck == nil && !isIdle
}

// removable returns the serving workers that a scale-in may take now, in its order.
func (g *workGroup) removable(serving []*Worker, now time.Duration) []*Worker {
	check := g.spec.BusyCheck
	if check == nil {
		return serving
	}
	waited := now - g.surplusSince
	if waited%busyInterval != 0 {
		return nil
	}
	var idle, busy []*Worker
	for _, w := range serving {
		if w.IsBusy() {
			busy = append(busy, w)
		} else {
			idle = append(idle, w)
		}
	}
	if waited < check.MaxBusyTime {
		return idle
	}
	return append(idle, busy...)
}

// grace returns how long a busy worker may run after its stop signal.
func (g *workGroup) grace() time.Duration {
	if check := g.spec.BusyCheck; check != nil {
		return max(check.MaxBusyTime, g.stopTimeout)
	}
	return g.stopTimeout
}

package simulate

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
)

// group is the policy of a candidate. It admits changes of desired as package control does, without records.
type group struct {
	spec       autoscaling.GroupSpec // schedules change its bounds
	workload   *Workload
	continuous *continuous    // nil without continuous rules
	queue      *queue         // nil without a service time, or with balancers
	balanced   *balancedQueue // nil without balancers
	alarms     []*alarm
	tasks      []*task

	hasActiveRule bool
	finishTime    autoscaling.Time // when a single-use instance last finished
}

func newGroup(w *Workload, c Candidate) *group {
	g := &group{spec: c.Group, workload: w, continuous: newContinuous(w, c.Rules)}
	g.hasActiveRule = slices.ContainsFunc(c.Rules, (*autoscaling.Rule).IsActive)
	switch o := w.options.Queue; {
	case o.ServiceTime == 0:
	case o.Balanced:
		g.balanced = newBalancedQueue(w, c)
	default:
		g.queue = newQueue(w, c)
	}
	for _, a := range c.Alarms {
		if !a.Disabled {
			g.alarms = append(g.alarms, newAlarm(w, c, a))
		}
	}
	for _, t := range c.Tasks {
		if !t.Disabled && t.Job == nil {
			g.tasks = append(g.tasks, newTask(w, c, t))
		}
	}
	return g
}

// Decide has the order of the package's documentation.
func (g *group) Decide(k int, load float64, f *Fleet) {
	serving := float64(f.Serving)
	if g.queue != nil {
		load = g.queue.serve(k, load, int(f.Serving))
	}
	if g.balanced != nil {
		load, serving = g.serveRequests(k, load, f)
	}
	g.react(load, serving, f)
}

// react gives the metrics the sample of a step, and lets schedules, rules and alarms decide.
func (g *group) react(load, serving float64, f *Fleet) {
	for _, a := range g.alarms {
		a.evaluate(load, serving)
	}
	if g.continuous != nil {
		g.continuous.measure(load, serving)
	}
	if len(g.tasks) > 0 && !g.suspends(autoscaling.ProcessScheduled) {
		g.runTasks(f)
	}
	if g.suspends(autoscaling.ProcessAlarm) {
		return
	}
	if g.continuous != nil {
		g.followRules(f)
	}
	if len(g.alarms) > 0 {
		g.requestRules(f)
	}
}

// held stands for every reason of a hold or an objection. A run shows no reasons.
var held = note.Text("held")

func (g *group) fleetForRules(f *Fleet) scaling.Fleet {
	in := scaling.Fleet{
		Desired: f.Desired, Min: g.spec.Min, Max: g.spec.Max, Launching: f.Pending() > 0,
		LaunchTime: g.workload.options.LaunchTime, HasAllotment: true, FinishTime: g.finishTime,
		MaxErrorPercent: g.spec.RolloutOrDefault().MaxErrorPercent, IsScaleInCostly: g.spec.IsScaleInCostly(),
	}
	for _, a := range g.alarms {
		for _, rule := range a.rules {
			in.Handover.AddAlarm(a.task, rule, f.Desired)
		}
	}
	for _, t := range g.tasks {
		in.Handover.AddTask(&t.ScheduledTask, t.rule, f.Desired, f.Now)
	}
	if g.alarmsObject(f, true) {
		in.Objection = held
	}
	if g.coolsDownForAll(f) {
		in.Hold = held
	}
	return in
}

// followRules lets the continuous rules set desired.
func (g *group) followRules(f *Fleet) {
	c := g.continuous
	in := g.fleetForRules(f)
	g.resize(f, c.scaler.Step(f.Now, in, g.observe), 0, nil)
	if g.queue != nil {
		_, belief := c.scaler.Belief()
		g.queue.hasWitness = belief.Episode.HasWitness
	}
	if g.balanced != nil {
		_, belief := c.scaler.Belief()
		g.balanced.hasWitness = belief.Episode.HasWitness
	}
	if c.raises {
		in.Desired = f.Desired
		g.resize(f, c.scaler.Raise(f.Now, in, c.observe), 0, nil)
	}
}

func (g *group) observe(rule *autoscaling.Rule) scaling.Observation {
	o := g.continuous.observe(rule)
	switch {
	case rule.Latency() == nil:
	case g.balanced != nil:
		o.Responses = g.balanced.score.takeResponses()
	default:
		o.Responses, g.queue.responses = g.queue.responses, scaling.Responses{}
	}
	return o
}

// propose returns what a triggered rule asks for. a is the alarm that executes it, or nil.
func (g *group) propose(f *Fleet, rule *autoscaling.Rule, a *alarm) scaling.Proposal {
	in := scaling.Input{Desired: f.Desired, Min: g.spec.Min, Max: g.spec.Max, Cooldown: g.spec.DefaultCooldown}
	if a != nil {
		in.Value = &a.evaluation.Value
		in.Threshold = &a.task.Threshold
		in.Comparison = a.task.Comparison
	}
	if rule.Step != nil {
		in.Warming = f.warming()
	}
	return scaling.Propose(rule, in)
}

// execute carries out the proposal of a triggered rule. It reports whether what refused it may pass.
func (g *group) execute(f *Fleet, rule *autoscaling.Rule, p scaling.Proposal, byAlarm bool) (mayPass bool) {
	if g.coolsDownForAll(f) || rule.Simple != nil && (f.Pending() > 0 || byAlarm && f.Now < f.CooldownUntil) {
		return true
	}
	to, mayPass := g.keepFloor(f, p.To, byAlarm)
	g.resize(f, to, p.Cooldown, rule)
	return mayPass
}

// keepFloor returns how far an alarm or a scheduled task may move desired towards the value. mayPass is set if an
// objection or a recommendation refuses all of a scale-in.
func (g *group) keepFloor(f *Fleet, to int32, byAlarm bool) (allowed int32, mayPass bool) {
	if to >= f.Desired {
		return to, false
	}
	var floor int32
	var objection note.Note
	if g.continuous != nil {
		floor, objection = g.continuous.scaler.Floor(f.Now)
	}
	if objection != "" || floor >= f.Desired || g.alarmsObject(f, byAlarm || g.hasActiveRule) {
		return f.Desired, true
	}
	return max(to, floor), false
}

// resize changes desired unless the process for that is suspended. by is the triggered rule that asks for it, or nil.
func (g *group) resize(f *Fleet, to int32, cooldown time.Duration, by *autoscaling.Rule) {
	if to > f.Desired && !g.suspends(autoscaling.ProcessLaunch) || to < f.Desired && !g.suspends(autoscaling.ProcessTerminate) {
		f.Resize(to, cooldown, scaling.Warmup(by, cmp.Or(g.spec.DefaultWarmup, g.spec.DefaultCooldown)))
	}
}

func (g *group) suspends(p autoscaling.Process) bool { return slices.Contains(g.spec.Suspended, p) }

func (g *group) coolsDownForAll(f *Fleet) bool {
	return f.Now < f.CooldownUntil && g.spec.CooldownScope == autoscaling.CooldownAll
}

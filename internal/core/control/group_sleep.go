package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// Wake sets the desired capacity of a sleeping group to 1 for a held request, or records why it cannot launch. It does
// nothing to any other group. Like Sleep, it passes every cooldown and starts none.
func (o Operations) Wake(tx *fsm.Tx, group autoscaling.UID) {
	g := tx.Group(group)
	if g == nil || !g.HoldsRequests() || !g.IsAsleep() {
		return
	}
	a := newTrafficRequest(note.WokenByRequest(g.ID))
	if r := o.refuseChange(tx, g, 1); r != nil {
		recordRefusal(tx, g, &a, r)
		return
	}
	own := *g
	o.resize(tx, &own, 1, &a)
}

// Sleep sets the desired capacity of an idle group to 0 if MaySleep allows it. generation is the one in which the group
// was idle; after any change of the group, Sleep does nothing.
func (o Operations) Sleep(tx *fsm.Tx, group autoscaling.UID, generation uint64) {
	g := tx.Group(group)
	if g == nil || g.Generation != generation || !o.MaySleep(tx.Reader, g, tx.Now()) {
		return
	}
	a := newTrafficRequest(note.IdleFor(g.ID, g.ScaleToZero.IdleTime))
	own := *g
	o.resize(tx, &own, 0, &a)
}

func newTrafficRequest(action note.Note) capacityRequest {
	return capacityRequest{trigger: autoscaling.Trigger{Kind: autoscaling.TriggerTraffic}, kind: autoscaling.ScaleOut, action: action}
}

// CountsIdleTime reports whether time without requests counts towards the group's idle_time now.
func CountsIdleTime(g *autoscaling.Group) bool {
	return g.HoldsRequests() && g.Min == 0 && g.Desired > 0 && !g.Refresh.Runs()
}

// IsStalled reports whether no instance of the group serves or starts, and a condition says why.
func IsStalled(r fsm.Reader, g *autoscaling.Group) bool {
	c := r.Counts(g.UID)
	held := assess.HasCondition(g, autoscaling.ConditionBelowDesired) ||
		assess.HasCondition(g, autoscaling.ConditionNoCapacity)
	return held && c.Counted == c.ByState[autoscaling.Initial]
}

// MaySleep reports whether a group may sleep once it is idle. One that could not be woken does not. Neither does one with
// a protected instance, which would serve requests that then wake nothing, or one whose backup may need its instance.
func (o Operations) MaySleep(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	needed := []autoscaling.Process{autoscaling.ProcessTerminate, autoscaling.ProcessLaunch, autoscaling.ProcessLoadBalancer}
	isSuspended := func(p autoscaling.Process) bool { return assess.Suspends(g, p) }
	if !CountsIdleTime(g) || slices.ContainsFunc(needed, isSuspended) || hasOpenWindow(r, g, now) {
		return false
	}
	if assess.RunningBackup(r, g) != nil {
		return false
	}
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService && !disruption.Decide(r, g, i, disruption.Sleep, now).MayGo() {
			return false
		}
	}
	return o.checkLaunchable(r, g) == nil
}

// hasOpenWindow reports whether a window rule asks for capacity now.
func hasOpenWindow(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	return openWindowCapacity(r, g, now) > 0
}

// openWindowCapacity returns the most that a window rule asks for now.
func openWindowCapacity(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (capacity int32) {
	for rule := range r.Rules(g.UID) {
		if rule.Window != nil && rule.IsActive() && scaling.WindowIsOpen(rule.Window, now) {
			capacity = max(capacity, rule.Window.Capacity+rule.Spare)
		}
	}
	return capacity
}

// SleepHold returns why continuous rules must not wake the group, or "". An open window wakes it.
func SleepHold(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) note.Note {
	if g.IsAsleep() && !hasOpenWindow(r, g, now) {
		return note.GroupAsleep(g.ID)
	}
	return ""
}

// TriggeredRuleMin returns the capacity below which no rule of an alarm or a task takes the group.
func TriggeredRuleMin(r fsm.Reader, g *autoscaling.Group) int32 {
	if assess.HasLoadRule(r, g.UID) {
		return assess.RuleMin(g)
	}
	return g.AutomaticMin()
}

// limitRule returns how far a triggered rule may move desired on its way to the value. It neither wakes a group that
// scales to zero nor takes its last instance. Callers and schedules that name a size may do both. Nor does it take
// the worker that a refresh would launch again.
func limitRule(r fsm.Reader, g *autoscaling.Group, to int32, a *capacityRequest) (int32, *refusal) {
	floor := TriggeredRuleMin(r, g)
	switch {
	case a.trigger.Rule == "":
	case g.IsAsleep():
		return g.Desired, refuse(autoscaling.WrongState, note.GroupAsleep(g.ID))
	case to < g.AutomaticMin() && g.Desired == 1:
		return g.Desired, refuse(autoscaling.NoChange, note.LastInstanceStays(g.ID, g.ScaleToZero.IdleTime))
	case to < floor && g.Desired == 1:
		return g.Desired, refuse(autoscaling.NoChange, refreshNeedsWorker)
	case to < floor:
		a.clamp = scaling.ClampNone
		return 1, nil
	}
	return to, nil
}

// checkCanHold refuses scale_to_zero for a group that a request could not wake. It accepts what has not changed.
func (o Operations) checkCanHold(g, old *autoscaling.GroupSpec) error {
	if !g.ScalesToZero() || old.ScalesToZero() && slices.EqualFunc(g.Balancers, old.Balancers, autoscaling.BalancerRef.Equal) {
		return nil
	}
	if len(g.Balancers) == 0 {
		return autoscaling.FieldErrorf("scale_to_zero",
			"needs a built-in balancer to hold the request that wakes the group, and the group has no balancer")
	}
	for _, b := range g.Balancers {
		if o.Platform.Pool(b.Provider, b.Pool).CannotHold {
			return autoscaling.FieldErrorf("scale_to_zero",
				"needs all balancers of the group to be of type builtin: balancer %s cannot hold requests", b.Provider)
		}
	}
	return nil
}

package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// `asctl group override web --min 6 --for 2h` replaces a group's min and max size for a limited time, and leaves its settings as
// they are. Afterwards the group returns to its earlier size, unless somebody has set another or the load needs more. For that,
// the override remembers the desired capacity that the group would have without it (Wanted), and what its bounds have made of
// that (Held). If desired has moved away from Held, the new size counts instead of Wanted.

// OverrideGroupRequest asks for other bounds for a time. One of them may be nil.
type OverrideGroupRequest struct {
	OrderRequest
	Min, Max *int32
}

// OverrideGroup replaces the group's bounds until the order ends, in place of an earlier override. It starts no cooldown.
func (o Operations) OverrideGroup(tx *fsm.Tx, req OverrideGroupRequest) (*autoscaling.Group, error) {
	was, err := changeableGroup(tx, req.Name)
	if err != nil {
		return nil, err
	}
	if req.Min == nil && req.Max == nil {
		return nil, autoscaling.FieldErrorf("min_size", "or max_size is required")
	}
	order, err := req.order(tx.Now())
	if err != nil {
		return nil, err
	}
	g := *was
	g.SetSettings(*was.Settings(), &autoscaling.Override{Order: order, Min: req.Min, Max: req.Max})
	if err := o.checkOverride(tx, &g); err != nil {
		return nil, err
	}
	to := o.sizeWithin(tx, was, &g)
	g.Override.Wanted = sizeToReturnTo(tx, was)
	g.Override.Held = to
	a := newManualRequest(req.Caller, note.Overridden(req.name(), g.ID, g.Min, g.Max, order.EndTime, order.Reason))
	if r := o.refuseNewDesired(tx, was, &g, to, false, &a); r != nil {
		return nil, r.err(tx, was)
	}
	o.writeSpec(tx, was, g, to, &a)
	return tx.Group(g.UID), nil
}

// checkOverride refuses bounds that the group could not have as settings, or that the caller could not give it.
func (o Operations) checkOverride(tx *fsm.Tx, g *autoscaling.Group) error {
	if err := autoscaling.ValidateSizes(g.Min, g.Desired, g.Max); err != nil {
		return err
	}
	if err := checkOverrideOfExclusive(g); err != nil {
		return err
	}
	return o.Ownership.CheckOverride(tx, g)
}

func checkOverrideOfExclusive(g *autoscaling.Group) error {
	if g.Override == nil || !g.Exclusive || g.Max == 1 {
		return nil
	}
	return autoscaling.Errorf(autoscaling.WrongState,
		"group %s cannot both be exclusive and have an override that makes its max size %d, since that must be 1", g.ID, g.Max)
}

// ClearGroupOverride ends the group's override now. It does nothing if there is none.
func (o Operations) ClearGroupOverride(tx *fsm.Tx, req GroupRequest) (*autoscaling.Group, error) {
	was, err := changeableGroup(tx, req.Name)
	if err != nil || was.Override == nil {
		return was, err
	}
	a := newManualRequest(req.Caller, note.OverrideCleared(req.name(), was.ID))
	return o.endOverride(tx, was, &a), nil
}

func (o Operations) endOverride(tx *fsm.Tx, was *autoscaling.Group, a *capacityRequest) *autoscaling.Group {
	g := *was
	g.SetSettings(*was.Settings(), nil)
	o.writeSpec(tx, was, g, o.sizeWithin(tx, was, &g), a)
	return tx.Group(g.UID)
}

// sizeToReturnTo returns the desired capacity that a new override remembers for its end. Capacity that a scheduled window has
// added is left out, since it ends with that window.
func sizeToReturnTo(tx *fsm.Tx, g *autoscaling.Group) int32 {
	if g.Override != nil {
		return g.DesiredWithoutOverride()
	}
	if WindowCapacity(tx.Reader, g, autoscaling.MaxActivities) > 0 {
		return max(g.AutomaticMin(), HandoverOf(tx.Reader, g, tx.Now()).Scheduled)
	}
	return g.Desired
}

// sizeWithin returns the desired capacity for the new bounds of g, once the override of was, if any, no longer holds. The
// remembered size returns, with three limits. Rules that follow the load keep the present size, unless they cannot see the load
// and the override has capped the group. A group that alarms size does not shrink here. No group shrinks below what its rules
// and open scheduled windows need.
func (o Operations) sizeWithin(tx *fsm.Tx, was, g *autoscaling.Group) int32 {
	if was.Override == nil || was.HostGroup != nil {
		return g.Clamp(was.Desired)
	}
	floor, objection := int32(0), note.RulesNotEvaluated() // what the rules need, and why they cannot tell
	if o.Floor != nil {
		floor, objection = o.Floor(tx.Reader, was, tx.Now())
	}
	size := was.DesiredWithoutOverride()
	followsLoad := FollowsLoadDown(tx.Reader, was.UID)
	switch {
	case size > was.Desired && followsLoad && objection == "":
		size = was.Desired // the rules see the load, and grow the group as far as it needs
	case size < was.Desired && (followsLoad || isSizedByAlarms(tx.Reader, was)):
		size = was.Desired // they shrink it at their own pace
	case size < was.Desired:
		needed := max(floor, openWindowCapacity(tx.Reader, was, tx.Now()), assess.RuleMin(g))
		size = max(size, min(needed, was.Desired))
	}
	return g.Clamp(size)
}

// isSizedByAlarms reports whether an alarm asks for more capacity now, or would remove what the load does not need.
func isSizedByAlarms(r fsm.Reader, g *autoscaling.Group) bool {
	return handoverToAlarms(r, g).IsTaken || GrowingAlarm(r, g) != nil
}

// sizesOfOverriddenRule returns what a scheduled task's simple rule makes of the size without the override, so that the schedule
// holds afterwards. It returns nil unless the group has an override and the rule, which may be nil, can be executed.
func sizesOfOverriddenRule(g *autoscaling.Group, rule *autoscaling.Rule) *autoscaling.Capacity {
	if g.Override == nil || rule == nil || rule.Simple == nil || rule.Disabled || g.IsAsleep() {
		return nil
	}
	settings := g.Settings()
	in := scaling.Input{Desired: g.DesiredWithoutOverride(), Min: settings.AutomaticMin(), Max: max(g.Max, settings.Max)}
	size := scaling.Propose(rule, in).To
	if g.Clamp(size) != size {
		size = settings.Clamp(size)
	}
	return &autoscaling.Capacity{Desired: &size}
}

// chooseDesired records a requested size as the one to have after the override, and returns it clamped to the override's bounds.
// Without an override, or if neither it nor the settings allow the size, the size is returned as it is. g is the caller's own
// copy.
func chooseDesired(g *autoscaling.Group, size int32) int32 {
	isAllowed := g.Clamp(size) == size || g.Settings().Clamp(size) == size
	if g.Override == nil || !isAllowed {
		return size
	}
	g.Override = new(*g.Override)
	g.Override.Wanted = size
	g.Override.Held = g.Clamp(size)
	return g.Override.Held
}

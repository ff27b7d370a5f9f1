package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// SetDesiredCapacityRequest asks for an absolute capacity.
type SetDesiredCapacityRequest struct {
	Caller
	Name          GroupName
	Desired       int32
	HonorCooldown bool
}

// SetDesiredCapacity sets desired. Running activities do not refuse it, and it never
// clamps. If desired has the value already, the activity has ended and is not kept.
func (o Operations) SetDesiredCapacity(tx *fsm.Tx, req SetDesiredCapacityRequest) (*autoscaling.Activity, error) {
	g, err := FindGroup(tx.Reader, req.Name)
	if err != nil {
		return nil, err
	}
	if err := checkNoHostGroup(g, "set-desired", followsNeed); err != nil {
		return nil, err
	}
	if req.Desired < 0 || req.Desired > autoscaling.MaxSize {
		return nil, autoscaling.FieldErrorf("desired_capacity", "%d is not between 0 and %d", req.Desired, autoscaling.MaxSize)
	}
	a := newManualRequest(req.Caller, note.DesiredSet(req.name(), g.ID, req.Desired))
	a.allowPaused, a.allowBusy, a.allowInCooldown = true, true, !req.HonorCooldown
	a.cooldown = g.DefaultCooldown
	return o.changeDesired(tx, g, req.Desired, &a), nil
}

// changeDesired sets desired to a value that the request names, or records why not.
func (o Operations) changeDesired(tx *fsm.Tx, g *autoscaling.Group, to int32, a *capacityRequest) *autoscaling.Activity {
	a.kind = autoscaling.ScaleOut
	if to < g.Desired {
		a.kind = autoscaling.ScaleIn
	}
	c := *g
	chooseDesired(&c, to)
	if to == g.Desired && g.State != autoscaling.GroupDeleting {
		if !equalSpecs(&c, g) {
			lifecycle.PutGroup(tx, &c)
		}
		return &autoscaling.Activity{
			Namespace: g.Namespace, GroupID: g.ID, Group: g.UID, Kind: a.kind, Status: autoscaling.ActivitySuccessful,
			Trigger: a.trigger, Cause: a.describeMove(to, to), From: to, To: to, StartTime: tx.Now(), EndTime: tx.Now(),
		}
	}
	r := refuseRequest(tx, g, a)
	if r == nil {
		r = refuseOutOfBounds(g, to)
	}
	if r == nil {
		r = o.refuseChange(tx, g, to)
	}
	if r != nil {
		return recordRefusal(tx, g, a, r)
	}
	return o.resize(tx, &c, to, a)
}

// AdjustGroupRequest asks for what a simple rule would do, without a rule.
type AdjustGroupRequest struct {
	Caller
	Name                   GroupName
	AdjustmentType         autoscaling.AdjustmentType
	Adjustment             int32
	MinAdjustmentMagnitude int32
	HonorCooldown          bool
}

// AdjustGroup changes desired as a simple rule would: the result is clamped to the bounds,
// and the request is refused while an activity runs that simple rules wait for.
func (o Operations) AdjustGroup(tx *fsm.Tx, req AdjustGroupRequest) (*autoscaling.Activity, error) {
	g, err := FindGroup(tx.Reader, req.Name)
	if err != nil {
		return nil, err
	}
	if err := checkNoHostGroup(g, "adjustments", followsNeed); err != nil {
		return nil, err
	}
	rule := &autoscaling.SimpleRule{
		AdjustmentType: req.AdjustmentType, Adjustment: req.Adjustment, MinAdjustmentMagnitude: req.MinAdjustmentMagnitude,
	}
	if err := autoscaling.ValidateSimpleRule("", rule); err != nil {
		return nil, err
	}
	a := newManualRequest(req.Caller, note.Adjusted(req.name(), g.ID, rule.AdjustmentType, rule.Adjustment))
	a.allowInCooldown = !req.HonorCooldown
	return o.applyProposal(tx, g, scaling.Propose(&autoscaling.Rule{Simple: rule}, scaling.InputOf(g)), &a), nil
}

// applyProposal changes desired as a rule proposes, or records why that is refused. A
// proposal that changes nothing is refused too.
func (o Operations) applyProposal(tx *fsm.Tx, g *autoscaling.Group, p scaling.Proposal, a *capacityRequest) *autoscaling.Activity {
	a.kind, a.cooldown, a.clamp, a.wanted = p.Kind, p.Cooldown, p.Clamp, p.Wanted
	r := refuseRequest(tx, g, a)
	if r == nil && p.Reason != "" {
		r = refuse(p.Reason, describeUnchanged(g, p))
	}
	if r == nil {
		p.To, r = limitRule(tx.Reader, g, p.To, a)
	}
	if r == nil {
		p.To, r = o.keepFloor(tx, g, p.To, a)
	}
	if r == nil {
		r = o.refuseChange(tx, g, p.To)
	}
	if r != nil {
		return recordRefusal(tx, g, a, r)
	}
	c := *g
	return o.resize(tx, &c, p.To, a)
}

package huawei

import (
	"cmp"
	"context"
	"net/http"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A policy is a simple rule with a trigger. Both versions of the API have the same policies, with some other names.
func policyOperations() table {
	const one = "scaling_policy/{scaling_policy_id}"
	return table{
		"POST" + v1 + "scaling_policy":                           dialects.Op(createPolicy),
		"POST" + v2 + "scaling_policy":                           dialects.Op(createPolicyV2),
		"GET" + v1 + "scaling_policy/{scaling_group_id}/list":    dialects.Op(listGroupPolicies),
		"GET" + v2 + "scaling_policy/{scaling_resource_id}/list": dialects.Op(listPolicies),
		"GET" + v2 + "scaling_policy":                            dialects.Op(listPolicies),
		"GET" + v1 + one:                                         dialects.Op(getPolicy),
		"GET" + v2 + one:                                         dialects.Op(getPolicy),
		"PUT" + v1 + one:                                         dialects.Op(updatePolicy),
		"PUT" + v2 + one:                                         dialects.Op(updatePolicy),
		"DELETE" + v1 + one:                                      dialects.Op(deletePolicy),
		"DELETE" + v2 + one:                                      dialects.Op(deletePolicy),
		"POST" + v1 + one + "/action":                            dialects.Op(actOnPolicy),
		"POST" + v1 + "scaling_policies/action":                  dialects.Op(actOnPolicies),
	}
}

type (
	policyRef struct{ ScalingPolicyId string }
	// scaled names the group in version 2, which also has policies for bandwidths.
	scaled     struct{ ScalingResourceId, ScalingResourceType string }
	adjustment struct {
		Operation                          string
		InstanceNumber, InstancePercentage *int32 // version 1
		Size, Percentage                   *int32 // version 2
	}
	policySettings struct {
		ScalingPolicyName string
		trigger
		ScalingPolicyAction adjustment
		CoolDownTime        *int32
		Description         *string `as:"kept"`
	}
	newPolicy struct {
		ScalingGroupId string `as:"required"`
		policySettings
	}
)

// signs has the direction of each operation.
var signs = dialects.Enum[int32]{"ADD": 1, "REMOVE": -1, "REDUCE": -1, "SET": 0}

// noteOperation is the note that tells REMOVE from REDUCE.
const noteOperation = "operation"

func (s scaled) check() error {
	if !dialects.Passes("SCALING_GROUP", s.ScalingResourceType) {
		return dialects.Refuse("scaling_resource_type", "must be SCALING_GROUP")
	}
	return nil
}

func (a adjustment) apply(r *pb.SimpleRule) error {
	sign, err := signs.Parse("scaling_policy_action.operation", cmp.Or(a.Operation, "ADD"))
	percent := cmp.Or(a.InstancePercentage, a.Percentage)
	n, sent := int32(1), 0
	for _, amount := range []*int32{a.InstanceNumber, a.InstancePercentage, a.Size, a.Percentage} {
		if amount != nil {
			n, sent = *amount, sent+1
		}
	}
	switch {
	case sent > 1 || n < 0:
		return dialects.Refuse("scaling_policy_action", "must have one number or one percentage, which is not negative")
	case sign == 0 && percent != nil:
		r.AdjustmentType = pb.Rule_EXACT_PERCENT
	case sign == 0:
		r.AdjustmentType = pb.Rule_EXACT_CAPACITY
	case percent != nil:
		r.AdjustmentType = pb.Rule_PERCENT_CHANGE_IN_CAPACITY
	default:
		r.AdjustmentType = pb.Rule_CHANGE_IN_CAPACITY
	}
	r.Adjustment = new(n * cmp.Or(sign, 1))
	return err
}

// apply gives a simple rule the settings that were sent, except the trigger.
func (s policySettings) apply(c *call, r *pb.Rule) error {
	simple := r.GetSimple()
	if simple == nil {
		return notFound(r.GetName(), "a simple rule")
	}
	rename(c, r, s.ScalingPolicyName)
	c.Remember(r, s)
	if simple.Cooldown = cmp.Or(dialects.Duration(s.CoolDownTime), simple.Cooldown); s.ScalingPolicyAction == (adjustment{}) {
		return nil
	}
	c.SetNote(r, noteOperation, s.ScalingPolicyAction.Operation)
	return s.ScalingPolicyAction.apply(simple)
}

func createPolicyV2(ctx context.Context, c *call, in struct {
	scaled
	policySettings
},
) (policyRef, error) {
	if in.ScalingResourceId == "" {
		return policyRef{}, dialects.Refuse("scaling_resource_id", "is required")
	}
	if err := in.check(); err != nil {
		return policyRef{}, err
	}
	return createPolicy(ctx, c, newPolicy{in.ScalingResourceId, in.policySettings})
}

// noteUnfinished marks a rule whose trigger is still to be attached, so that a repeated request finishes its policy.
const noteUnfinished = "unfinished"

func createPolicy(ctx context.Context, c *call, in newPolicy) (out policyRef, err error) {
	if in.ScalingPolicyName == "" || in.ScalingPolicyType == "" {
		return out, dialects.Refuse("scaling_policy_name and scaling_policy_type", "are required")
	}
	group := c.Group(in.ScalingGroupId)
	r := &pb.Rule{Kind: &pb.Rule_Simple{Simple: &pb.SimpleRule{
		AdjustmentType: pb.Rule_CHANGE_IN_CAPACITY, Adjustment: new(int32(1)), Cooldown: dialects.Duration(new(int32(300))),
	}}}
	t, err := in.complete(trigger{})
	if err = cmp.Or(err, in.apply(c, r)); err != nil {
		return out, err
	}
	c.SetNote(r, noteUnfinished, "true")
	earlier, err := dialects.List(ctx, c, dialects.Query[*pb.Rule]{Parent: group, Keep: func(r *pb.Rule) bool {
		return c.NameOf(r) == in.ScalingPolicyName && c.Note(r, noteUnfinished) != ""
	}})
	for _, r := range earlier.Rows {
		_, err = deletePolicy(ctx, c, policyRef{childID(r.GetName())})
	}
	if err != nil {
		return out, err
	}
	if r, err = dialects.CreateRenamable(ctx, c, group, in.ScalingPolicyName, "", r); err != nil {
		return out, err
	}
	if err = t.attach(ctx, c, r.GetName()); isRefusal(err) {
		return out, cmp.Or(dialects.Delete[*pb.Rule](ctx, c, r.GetName()), err)
	} else if err == nil {
		_, err = dialects.Update(ctx, c, r.GetName(), func(r *pb.Rule) error { c.SetNote(r, noteUnfinished, ""); return nil })
	}
	return policyRef{childID(r.GetName())}, err
}

// isRefusal reports whether a write has failed for a reason that a retry does not remove.
func isRefusal(err error) bool {
	return err != nil && dialects.AsError(err).Status() < http.StatusInternalServerError
}

// find returns the rule of a policy and its trigger.
func (p policyRef) find(ctx context.Context, c *call) (*pb.Rule, trigger, error) {
	r, err := dialects.Get[*pb.Rule](ctx, c, childName[*pb.Rule](c, p.ScalingPolicyId))
	if err != nil {
		return nil, trigger{}, err
	}
	if r.GetSimple() == nil {
		return nil, trigger{}, notFound(r.GetName(), "a simple rule")
	}
	triggers, err := triggersOf(ctx, c, dialects.GroupOf(r.GetName()))
	return r, triggers[r.GetName()], err
}

func updatePolicy(ctx context.Context, c *call, in struct {
	policyRef
	scaled
	policySettings
},
) (policyRef, error) {
	rule, before, err := in.find(ctx, c)
	if err != nil {
		return in.policyRef, err
	}
	name := rule.GetName()
	if !dialects.Passes(groupID(name), in.ScalingResourceId) {
		return in.policyRef, dialects.Refuse("scaling_resource_id", "cannot be changed")
	}
	t, err := in.complete(before)
	if err = cmp.Or(err, in.check()); err != nil {
		return in.policyRef, err
	}
	if _, err = dialects.Update(ctx, c, name, func(r *pb.Rule) error { return in.apply(c, r) }); err != nil || t == (trigger{}) {
		return in.policyRef, err
	}
	if err = t.attach(ctx, c, name); isRefusal(err) {
		_, errUndo := dialects.Update(ctx, c, name, func(r *pb.Rule) error {
			r.Kind, r.ExternalNames, r.DialectFields = rule.Kind, rule.ExternalNames, rule.DialectFields
			return nil
		})
		return in.policyRef, cmp.Or(errUndo, err)
	} else if err == nil {
		err = t.detachOthers(ctx, c, name, before)
	}
	return in.policyRef, err
}

func deletePolicy(ctx context.Context, c *call, in policyRef) (none, error) {
	r, t, err := in.find(ctx, c)
	if err == nil {
		err = trigger{}.detachOthers(ctx, c, r.GetName(), t)
	}
	if err == nil {
		err = dialects.Delete[*pb.Rule](ctx, c, r.GetName())
	}
	return none{}, err
}

type policyAction struct {
	policyRef
	Action string
}

func actOnPolicy(ctx context.Context, c *call, in policyAction) (none, error) {
	r, _, err := in.find(ctx, c)
	switch {
	case err != nil:
	case in.Action == "execute":
		_, err = c.Rules.ExecuteRule(ctx, &pb.ExecuteRuleRequest{Name: r.GetName()})
	case in.Action == "resume" || in.Action == "pause":
		_, err = dialects.Update(ctx, c, r.GetName(), func(r *pb.Rule) error { r.Enabled = new(in.Action == "resume"); return nil })
	default:
		err = dialects.Refuse("action", "must be execute, resume or pause")
	}
	return none{}, err
}

// actOnPolicies accepts force_delete with either value: a policy can be deleted while its activity runs.
func actOnPolicies(ctx context.Context, c *call, in struct {
	ScalingPolicyId                  []string `as:"required"`
	Action, ForceDelete, DeleteAlarm string
},
) (none, error) {
	switch _, err := yesNo.Parse("force_delete", in.ForceDelete); {
	case err != nil:
		return none{}, err
	case !dialects.Passes("no", in.DeleteAlarm):
		return none{}, dialects.Refuse("delete_alarm", "must be no; delete the alarm task with asctl")
	case in.Action != "delete" && in.Action != "resume" && in.Action != "pause":
		return none{}, dialects.Refuse("action", "must be delete, resume or pause")
	}
	return none{}, forEach("scaling_policy_id", in.ScalingPolicyId, func(id string) (err error) {
		if in.Action == "delete" {
			_, err = deletePolicy(ctx, c, policyRef{id})
		} else {
			_, err = actOnPolicy(ctx, c, policyAction{policyRef{id}, in.Action})
		}
		return err
	})
}

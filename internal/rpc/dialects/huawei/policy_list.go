package huawei

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type (
	policy struct {
		policyRef
		scaled
		policySettings
		ScalingGroupId, PolicyStatus string
		CreateTime                   time.Time
	}
	policyList struct {
		pageInfo
		ScalingPolicies []policy
	}
	policyFilter struct {
		ScalingPolicyName, ScalingPolicyType, ScalingPolicyId string
		paging
	}
	policyQuery struct {
		scaled
		AlarmId string
		policyFilter
	}
)

// describePolicy returns the policy of a simple rule. A rule without a trigger is an ALARM policy without an alarm.
func describePolicy(c *call, r *pb.Rule, t trigger) policy {
	p := policy{policyRef: policyRef{childID(r.GetName())}, PolicyStatus: "INSERVICE", CreateTime: dialects.Time(r.GetCreateTime())}
	if r.Enabled != nil && !r.GetEnabled() {
		p.PolicyStatus = "PAUSED"
	}
	simple := r.GetSimple()
	t.ScalingPolicyType = cmp.Or(t.ScalingPolicyType, "ALARM")
	p.ScalingPolicyName, p.trigger, p.CoolDownTime = c.NameOf(r), t, dialects.Seconds(simple.GetCooldown())
	c.Recall(r, &p)
	a, n, kind := &p.ScalingPolicyAction, simple.GetAdjustment(), simple.GetAdjustmentType()
	switch {
	case kind == pb.Rule_EXACT_CAPACITY || kind == pb.Rule_EXACT_PERCENT:
		a.Operation = "SET"
	case n >= 0:
		a.Operation = "ADD"
	case c.Note(r, noteOperation) == "REDUCE":
		a.Operation, n = "REDUCE", -n
	default:
		a.Operation, n = "REMOVE", -n
	}
	number, percent := &n, (*int32)(nil)
	if kind == pb.Rule_EXACT_PERCENT || kind == pb.Rule_PERCENT_CHANGE_IN_CAPACITY {
		number, percent = nil, &n
	}
	if isV2(c) {
		p.scaled, a.Size, a.Percentage = scaled{groupID(r.GetName()), "SCALING_GROUP"}, number, percent
	} else {
		p.ScalingGroupId, a.InstanceNumber, a.InstancePercentage = groupID(r.GetName()), number, percent
	}
	return p
}

func getPolicy(ctx context.Context, c *call, in policyRef) (out struct{ ScalingPolicy policy }, err error) {
	r, t, err := in.find(ctx, c)
	if err == nil {
		out.ScalingPolicy = describePolicy(c, r, t)
	}
	return out, err
}

func listGroupPolicies(ctx context.Context, c *call, in struct {
	groupRef
	policyFilter
},
) (policyList, error) {
	return listPolicies(ctx, c, policyQuery{scaled: scaled{ScalingResourceId: in.ScalingGroupId}, policyFilter: in.policyFilter})
}

func listPolicies(ctx context.Context, c *call, in policyQuery) (policyList, error) {
	_, errType := isScheduled.Parse("scaling_policy_type", in.ScalingPolicyType)
	info, err := in.info()
	if err := cmp.Or(errType, err, in.check()); err != nil {
		return policyList{}, err
	}
	group := c.Group(cmp.Or(in.ScalingResourceId, "-"))
	rules, err := dialects.All[*pb.Rule](ctx, c, group, "")
	if err != nil {
		return policyList{}, err
	}
	triggers, err := triggersOf(ctx, c, group)
	rules = slices.DeleteFunc(rules, func(r *pb.Rule) bool {
		t := triggers[r.GetName()]
		return r.GetSimple() == nil || !strings.Contains(c.NameOf(r), in.ScalingPolicyName) || !dialects.Passes(t.AlarmId, in.AlarmId) ||
			!dialects.Passes(childID(r.GetName()), in.ScalingPolicyId) ||
			!dialects.Passes(cmp.Or(t.ScalingPolicyType, "ALARM"), in.ScalingPolicyType)
	})
	info.TotalNumber = int32(len(rules))
	describe := func(r *pb.Rule) policy { return describePolicy(c, r, triggers[r.GetName()]) }
	return policyList{info, dialects.Map(dialects.Slice(rules, info.StartNumber, info.Limit), describe)}, err
}

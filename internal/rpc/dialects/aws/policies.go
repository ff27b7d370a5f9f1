package aws

import (
	"cmp"
	"context"
	"regexp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func policyOperations() table {
	return table{
		"PutScalingPolicy":               dialects.Op(putPolicy),
		"DescribePolicies":               dialects.Op(describePolicies),
		"DeletePolicy":                   dialects.Op(deletePolicy),
		"ExecutePolicy":                  dialects.Op(executePolicy),
		"PutScheduledUpdateGroupAction":  dialects.Op(putSchedule),
		"DescribeScheduledActions":       dialects.Op(describeSchedules),
		"DeleteScheduledAction":          dialects.Op(deleteSchedule),
		"PutLifecycleHook":               dialects.Op(putHook),
		"DescribeLifecycleHooks":         dialects.Op(describeHooks),
		"DeleteLifecycleHook":            dialects.Op(deleteHook),
		"CompleteLifecycleAction":        dialects.Op(completeHookAction),
		"RecordLifecycleActionHeartbeat": dialects.Op(recordHookHeartbeat),
		"StartInstanceRefresh":           dialects.Op(startRefresh),
		"CancelInstanceRefresh":          dialects.Op(cancelRefresh),
		"RollbackInstanceRefresh":        dialects.Op(rollBackRefresh),
		"DescribeInstanceRefreshes":      dialects.Op(describeRefreshes),
		"PutWarmPool":                    dialects.Op(putWarmPool),
		"DescribeWarmPool":               dialects.Op(describeWarmPool),
		"DeleteWarmPool":                 dialects.Op(deleteWarmPool),
	}
}

var policyARNPattern = regexp.MustCompile(
	`^arn:[^:]+:autoscaling:[^:]*:[^:]*:scalingPolicy:[^:]+:autoScalingGroupName/(.+?):policyName/(.+)$`)

func policyARN(c *call, group string, r *pb.Rule) string {
	return arn(c, "autoscaling", "scalingPolicy:"+r.GetUid()+":autoScalingGroupName/"+group+":policyName/"+c.NameOf(r))
}

// policyNames returns the names in the ARN of a policy. They are empty for any other text.
func policyNames(arn string) (group, policy string) {
	if m := policyARNPattern.FindStringSubmatch(arn); m != nil {
		return m[1], m[2]
	}
	return "", ""
}

// policyReference selects a policy by its ARN, or by its name in a group.
type policyReference struct {
	AutoScalingGroupName string
	PolicyName           string `as:"required"`
}

func (p policyReference) names() (group, policy string) {
	group, policy = policyNames(p.PolicyName)
	return cmp.Or(group, p.AutoScalingGroupName), cmp.Or(policy, p.PolicyName)
}

func (p policyReference) find(ctx context.Context, c *call) (*pb.Rule, error) {
	group, policy := p.names()
	if group == "" || cmp.Or(p.AutoScalingGroupName, group) != group {
		return nil, dialects.Refuse("AutoScalingGroupName", "must name the group of the policy")
	}
	g, err := findGroup(ctx, c, group)
	if err != nil {
		return nil, err
	}
	return dialects.Find[*pb.Rule](ctx, c, g.GetName(), policy)
}

type policyAlarm struct{ AlarmName, AlarmARN string }

type policyResult struct {
	PolicyARN string
	Alarms    []policyAlarm
}

// policyAlarms returns those alarms that execute a rule.
func policyAlarms(alarms []*pb.AlarmTask, rule string) []*pb.AlarmTask {
	return slices.DeleteFunc(slices.Clone(alarms), func(a *pb.AlarmTask) bool {
		return dialects.GroupOf(a.GetName()) != dialects.GroupOf(rule) || !slices.Contains(alarmRules(a), dialects.LastID(rule))
	})
}

func putPolicy(ctx context.Context, c *call, in struct {
	groupRequest
	PolicyName string `as:"required"`
	policySettings
}) (policyResult, error) {
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err == nil {
		_, err = metricGroup(ctx, c, c.NameOf(g), in.TargetTrackingConfiguration.custom().Metrics.selectors())
	}
	if err != nil {
		return policyResult{}, err
	}
	r, err := dialects.Put(ctx, c, g.GetName(), in.PolicyName, func(r *pb.Rule) error {
		if err := in.write(c, r, in.AutoScalingGroupName); err != nil {
			return err
		}
		if err := latencyCheckScaling(ctx, c, g, r.GetTargetTracking().GetMetric()); err != nil || r.GetName() == "" || r.GetStep() == nil {
			return err
		}
		alarms, err := dialects.All[*pb.AlarmTask](ctx, c, g.GetName(), "")
		for _, a := range policyAlarms(alarms, r.GetName()) {
			err = cmp.Or(err, metricCheckSteps("StepAdjustments", a.GetMetric(), r))
		}
		return err
	})
	return policyResult{PolicyARN: policyARN(c, in.AutoScalingGroupName, r)}, err
}

// policyParent returns the parent for a list of what one group has, or all groups if none is named.
func policyParent(ctx context.Context, c *call, group string) (string, error) {
	if group == "" {
		return c.Group("-"), nil
	}
	g, err := findGroup(ctx, c, group)
	return g.GetName(), err
}

// policyList returns a page of the policies or scheduled actions that keep selects, and their parent.
func policyList[R dialects.Resource](
	ctx context.Context, c *call, group string, paging groupPaging, keep func(R) bool,
) (page dialects.Page[R], parent string, err error) {
	size, err := paging.size(defaultRecords)
	if err == nil {
		parent, err = policyParent(ctx, c, group)
	}
	if err == nil {
		page, err = dialects.List(ctx, c, dialects.Query[R]{Parent: parent, Size: size, Token: paging.NextToken, Keep: keep})
	}
	return page, parent, err
}

type policyDescription struct {
	AutoScalingGroupName, PolicyName string
	policyResult
	policySettings
}

func describePolicies(ctx context.Context, c *call, in struct {
	AutoScalingGroupName     string
	PolicyNames, PolicyTypes []string
	groupPaging
}) (out struct {
	ScalingPolicies []policyDescription
	NextToken       string
}, _ error) {
	if _, err := policyKinds.ParseAll("PolicyTypes", in.PolicyTypes); err != nil {
		return out, err
	}
	page, parent, err := policyList(ctx, c, in.AutoScalingGroupName, in.groupPaging, func(r *pb.Rule) bool {
		kind := policyKinds.Word(policyKindOf(r))
		return kind != "" && selects(in.PolicyTypes, kind) &&
			(selects(in.PolicyNames, c.NameOf(r)) || slices.ContainsFunc(in.PolicyNames, func(arn string) bool {
				group, policy := policyNames(arn)
				return policy == c.NameOf(r) && c.Group(dialects.ID(group)) == dialects.GroupOf(r.GetName())
			}))
	})
	if err != nil {
		return out, err
	}
	alarms, err := dialects.All[*pb.AlarmTask](ctx, c, parent, "")
	if err != nil {
		return out, err
	}
	views := groupViews{}
	for _, r := range page.Rows {
		g, err := views.of(ctx, c, r.GetName())
		if err != nil {
			return out, err
		}
		d := policyDescription{AutoScalingGroupName: g.name, PolicyName: c.NameOf(r), policySettings: policySettingsOf(c, r, g.name)}
		d.PolicyARN = policyARN(c, g.name, r)
		for _, a := range policyAlarms(alarms, r.GetName()) {
			d.Alarms = append(d.Alarms, policyAlarm{c.NameOf(a), alarmARN(c, a)})
		}
		out.ScalingPolicies = append(out.ScalingPolicies, d)
	}
	out.NextToken = page.Next
	return out, nil
}

func deletePolicy(ctx context.Context, c *call, in policyReference) (none, error) {
	r, err := in.find(ctx, c)
	if err == nil {
		err = dialects.DeleteRule(ctx, c, r.GetName())
	}
	return none{}, err
}

func executePolicy(ctx context.Context, c *call, in struct {
	policyReference
	HonorCooldown                bool
	MetricValue, BreachThreshold *float64
}) (none, error) {
	r, err := in.find(ctx, c)
	if group, policy := in.names(); dialects.Is(err, autoscaling.PermissionDenied) { // the role executor may not read
		r, err = &pb.Rule{Name: dialects.FullName[*pb.Rule](c.Group(dialects.ID(group)), dialects.ID(policy))}, nil
	}
	switch {
	case err != nil:
	case r.GetStep() != nil && (in.MetricValue == nil || in.BreachThreshold == nil):
		err = dialects.Errorf(autoscaling.InvalidArgument, "MetricValue and BreachThreshold are required for a step policy")
	default:
		_, err = c.Rules.ExecuteRule(ctx, &pb.ExecuteRuleRequest{
			Name: r.GetName(), HonorCooldown: in.HonorCooldown, MetricValue: in.MetricValue, BreachThreshold: in.BreachThreshold,
		})
	}
	return none{}, err
}

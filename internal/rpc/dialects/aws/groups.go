package aws

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func groupOperations() table {
	return table{
		"CreateAutoScalingGroup":    dialects.Op(createGroup),
		"UpdateAutoScalingGroup":    dialects.Op(updateGroup),
		"DeleteAutoScalingGroup":    dialects.Op(deleteGroup),
		"DescribeAutoScalingGroups": dialects.Op(describeGroups),
		"SetDesiredCapacity":        dialects.Op(setDesiredCapacity),
		"SuspendProcesses":          dialects.Op(suspendProcesses),
		"ResumeProcesses":           dialects.Op(resumeProcesses),
		"EnableMetricsCollection":   dialects.Op(enableGroupMetrics),
		"DisableMetricsCollection":  dialects.Op(disableGroupMetrics),
		"DescribeScalingActivities": dialects.Op(describeActivities),

		"CreateOrUpdateTags": dialects.Op(putGroupTags),
		"DeleteTags":         dialects.Op(deleteGroupTags),
		"DescribeTags":       dialects.Op(describeGroupTags),

		"AttachLoadBalancers":              dialects.Op(attachLoadBalancers),
		"DetachLoadBalancers":              dialects.Op(detachLoadBalancers),
		"DescribeLoadBalancers":            dialects.Op(describeLoadBalancers),
		"AttachLoadBalancerTargetGroups":   dialects.Op(attachTargetGroups),
		"DetachLoadBalancerTargetGroups":   dialects.Op(detachTargetGroups),
		"DescribeLoadBalancerTargetGroups": dialects.Op(describeTargetGroups),
		"AttachTrafficSources":             editTrafficSources(poolNames.attachTo),
		"DetachTrafficSources":             editTrafficSources(poolNames.detachFrom),
		"DescribeTrafficSources":           dialects.Op(describeTrafficSources),

		"DescribeAutoScalingInstances":        dialects.Op(describeGroupInstances),
		"AttachInstances":                     dialects.Op(attachInstances),
		"DetachInstances":                     dialects.Op(detachInstances),
		"EnterStandby":                        dialects.Op(enterStandby),
		"ExitStandby":                         dialects.Op(exitStandby),
		"SetInstanceHealth":                   dialects.Op(setInstanceHealth),
		"SetInstanceProtection":               dialects.Op(setInstanceProtection),
		"TerminateInstanceInAutoScalingGroup": dialects.Op(terminateInstances),
	}
}

// findGroup returns the group of a name. Clients match the words of the error.
func findGroup(ctx context.Context, c *call, name string) (*pb.Group, error) {
	g, err := dialects.Find[*pb.Group](ctx, c, c.Namespace(), name)
	if dialects.Is(err, autoscaling.NotFound) {
		return nil, dialects.Errorf(autoscaling.NotFound, "AutoScalingGroup name not found: there is no group %.255q", name)
	}
	return g, err
}

// groupRequest is the member by which a request selects its group.
type groupRequest struct {
	AutoScalingGroupName string `as:"required"`
}

// groupCall makes a native call with the full name of the request's group.
func groupCall[R any](ctx context.Context, c *call, in groupRequest, do func(name string) (R, error)) (none, error) {
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err == nil {
		_, err = do(g.GetName())
	}
	return none{}, err
}

// groupEdit updates the request's group.
func groupEdit(ctx context.Context, c *call, in groupRequest, change func(*pb.Group) error) (none, error) {
	return groupCall(ctx, c, in, func(name string) (*pb.Group, error) { return dialects.Update(ctx, c, name, change) })
}

// deleteChild deletes what the request's group has under a name.
func deleteChild[R dialects.Resource](ctx context.Context, c *call, in groupRequest, name string) (none, error) {
	return groupCall(ctx, c, in, func(group string) (R, error) {
		r, err := dialects.Find[R](ctx, c, group, name)
		if err == nil {
			err = dialects.Delete[R](ctx, c, r.GetName())
		}
		return r, err
	})
}

type createGroupRequest struct {
	groupRequest
	groupSettings
	poolNames
	TrafficSources                 []trafficSource
	Tags                           []groupTag
	LifecycleHookSpecificationList []hookSpecification
}

func createGroup(ctx context.Context, c *call, in createGroupRequest) (none, error) {
	_, err := in.create(ctx, c)
	if err != nil && in.MixedInstancesPolicy != nil {
		err = mixedSweep(ctx, c, in.AutoScalingGroupName, err)
	}
	return none{}, err
}

func (in createGroupRequest) create(ctx context.Context, c *call) (none, error) {
	switch {
	case in.MinSize == nil || in.MaxSize == nil:
		return none{}, dialects.Refuse("MinSize and MaxSize", "are required")
	case !in.isSent():
		return none{}, dialects.Refuse("MixedInstancesPolicy, LaunchTemplate or LaunchConfigurationName", "is required")
	}
	g := &pb.Group{ZoneRebalance: pb.Group_ON, HealthCheck: &pb.HealthCheck{KeepFailing: true}}
	g.Name = c.Group(dialects.ID(in.AutoScalingGroupName))
	if err := in.apply(ctx, c, g); err != nil {
		return none{}, err
	}
	if err := in.add(in.TrafficSources); err != nil {
		return none{}, err
	}
	if err := in.attachTo(c, g); err != nil {
		return none{}, err
	}
	for _, tag := range in.Tags {
		if err := tag.check(in.AutoScalingGroupName); err != nil {
			return none{}, err
		}
		tag.putOn(g)
	}
	var err error
	if g.Hooks, err = hooksOfNewGroup(c, in.LifecycleHookSpecificationList); err == nil {
		_, err = dialects.CreateNamed(ctx, c, c.Namespace(), in.AutoScalingGroupName, g)
	}
	return none{}, err
}

func updateGroup(ctx context.Context, c *call, in struct {
	groupRequest
	groupSettings
}) (none, error) {
	if in.isSent() {
		if err := releaseTrial(ctx, c, in.groupRequest); err != nil {
			return none{}, err
		}
	}
	_, err := groupEdit(ctx, c, in.groupRequest, func(g *pb.Group) error {
		before := proto.CloneOf(g)
		err := in.apply(ctx, c, g)
		// A change of desired alone must stay one: the role operator may make no other.
		if before.DesiredCapacity = g.DesiredCapacity; c.Note(g, maintenanceBorrowed) != "" && !refreshRuns(g) && !proto.Equal(before, g) {
			maintenanceOf(c, g).write(c, g)
		}
		if before.GetMaxSize() != g.GetMaxSize() {
			err = cmp.Or(err, warmFollowMaxSize(c, g))
		}
		return err
	})
	if in.isSent() {
		err = mixedSweep(ctx, c, in.AutoScalingGroupName, err)
	}
	return none{}, err
}

func deleteGroup(ctx context.Context, c *call, in struct {
	groupRequest
	ForceDelete bool
}) (none, error) {
	_, err := groupCall(ctx, c, in.groupRequest, func(name string) (*pb.Activity, error) {
		a, err := c.Groups.DeleteGroup(ctx, &pb.DeleteGroupRequest{Name: name, Force: in.ForceDelete, SkipHooks: in.ForceDelete})
		return a, dialects.Unless(err, autoscaling.GroupIsDeleting)
	})
	return none{}, mixedSweep(ctx, c, in.AutoScalingGroupName, err)
}

func setDesiredCapacity(ctx context.Context, c *call, in struct {
	groupRequest
	DesiredCapacity int32 `as:"required"`
	HonorCooldown   bool
}) (none, error) {
	return groupCall(ctx, c, in.groupRequest, func(name string) (*pb.Activity, error) {
		return c.Groups.SetDesiredCapacity(ctx,
			&pb.SetDesiredCapacityRequest{Name: name, DesiredCapacity: &in.DesiredCapacity, HonorCooldown: in.HonorCooldown})
	})
}

package aws

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// instanceStates lacks INITIAL: cluster-autoscaler backs off from a group only while its instances are missing.
var instanceStates = map[pb.Instance_State]string{
	pb.Instance_PENDING: "Pending", pb.Instance_PENDING_WAIT: "Pending:Wait", pb.Instance_PENDING_PROCEED: "Pending:Proceed",
	pb.Instance_IN_SERVICE: "InService", pb.Instance_ENTERING_STANDBY: "EnteringStandby", pb.Instance_STANDBY: "Standby",
	pb.Instance_DETACHING: "Detaching", pb.Instance_TERMINATING: "Terminating", pb.Instance_TERMINATING_WAIT: "Terminating:Wait",
	pb.Instance_TERMINATING_PROCEED: "Terminating:Proceed",
}

var instanceHealths = dialects.Enum[pb.Instance_Health]{"Healthy": pb.Instance_HEALTHY, "Unhealthy": pb.Instance_UNHEALTHY}

func instanceIsShown(i *pb.Instance) bool {
	return instanceStates[i.GetState()] != "" && i.GetPool() != pb.Instance_WARM
}

type instanceSummary struct {
	InstanceId, InstanceType, AutoScalingGroupName string
	AvailabilityZone                               string `as:"always"`
	LifecycleState, HealthStatus                   string
	LaunchConfigurationName                        string
	LaunchTemplate                                 *launchTemplateSpecification
	ProtectedFromScaleIn                           bool
	WeightedCapacity                               string
}

// summarize returns an instance as its group lists it.
func (g *groupView) summarize(c *call, all configurations, i *pb.Instance) instanceSummary {
	s := instanceSummary{
		InstanceId: dialects.LastID(i.GetName()), AvailabilityZone: i.GetZone(), LifecycleState: instanceStates[i.GetState()],
		HealthStatus: "Healthy", ProtectedFromScaleIn: i.GetProtected(),
	}
	names := all.ofInstance(i)
	s.LaunchConfigurationName, s.LaunchTemplate, s.InstanceType = names.launchConfiguration, names.template, names.instanceType
	for _, zone := range g.spelling.AvailabilityZones {
		if c.Zone(zone) == i.GetZone() {
			s.AvailabilityZone = zone
		}
	}
	if i.GetHealth() == pb.Instance_UNHEALTHY {
		s.HealthStatus = "Unhealthy"
	}
	if i.GetWeight() > 1 {
		s.WeightedCapacity = strconv.Itoa(int(i.GetWeight()))
	}
	return s
}

// instanceByID returns an instance of any group, also one that has ended.
func instanceByID(ctx context.Context, c *call, id string) (*pb.Instance, error) {
	i, err := dialects.Get[*pb.Instance](ctx, c, dialects.FullName[*pb.Instance](c.Group("-"), id))
	if dialects.Is(err, autoscaling.NotFound) {
		return nil, dialects.Errorf(autoscaling.NotFound, "Instance Id not found: no group has an instance %.100q", id)
	}
	return i, err
}

func describeGroupInstances(ctx context.Context, c *call, in struct {
	InstanceIds []string
	groupPaging
}) (out struct {
	AutoScalingInstances []instanceSummary
	NextToken            string
}, _ error) {
	size, err := in.size(defaultRecords)
	if err != nil {
		return out, err
	}
	page, err := listKnown(ctx, c, dialects.Query[*pb.Instance]{
		Parent: c.Group("-"), Filter: "state != INITIAL", Size: size, Token: in.NextToken, Keep: instanceIsShown,
	}, "InstanceIds", in.InstanceIds, instanceByID)
	if err != nil || len(page.Rows) == 0 {
		return out, err
	}
	all, err := configurationsOf(ctx, c)
	if err != nil {
		return out, err
	}
	views := groupViews{}
	for _, i := range page.Rows {
		g, err := views.of(ctx, c, i.GetName())
		if err != nil {
			return out, err
		}
		s := g.summarize(c, all, i)
		s.AutoScalingGroupName, s.HealthStatus = g.name, strings.ToUpper(s.HealthStatus)
		out.AutoScalingInstances = append(out.AutoScalingInstances, s)
	}
	out.NextToken = page.Next
	return out, nil
}

type (
	instanceBatch struct {
		groupRequest
		InstanceIds []string `as:"required"`
	}
	instanceRemoval struct {
		instanceBatch
		ShouldDecrementDesiredCapacity bool `as:"required"`
	}
	// instanceMoves has one activity for the whole batch.
	instanceMoves struct{ Activities []activityDescription }
)

// move starts an activity in the batch's group.
func (in instanceBatch) move(ctx context.Context, c *call, start func(parent string) (*pb.Activity, error)) (instanceMoves, error) {
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err != nil {
		return instanceMoves{}, err
	}
	a, err := start(g.GetName())
	return instanceMoves{[]activityDescription{newGroupView(c, g).describeActivity(a)}}, instanceError(err, in.AutoScalingGroupName)
}

// instanceError words the error for an instance that a group does not have as Terraform matches it.
func instanceError(err error, group string) error {
	if !dialects.Is(err, autoscaling.NotFound) || !strings.Contains(dialects.AsError(err).Resource, "/instances/") {
		return err
	}
	return dialects.Errorf(autoscaling.NotFound, "instance %.100q was not found: it is not part of Auto Scaling group %s",
		dialects.LastID(dialects.AsError(err).Resource), group)
}

// attachInstances takes ids of machines. As in EC2, the group terminates them when it scales in.
func attachInstances(ctx context.Context, c *call, in instanceBatch) (none, error) {
	return groupCall(ctx, c, in.groupRequest, func(parent string) (*pb.Activity, error) {
		return c.Instances.AttachInstances(ctx, &pb.AttachInstancesRequest{Parent: parent, MachineIds: in.InstanceIds, Entrusted: true})
	})
}

func detachInstances(ctx context.Context, c *call, in instanceRemoval) (instanceMoves, error) {
	return in.move(ctx, c, func(parent string) (*pb.Activity, error) {
		return c.Instances.DetachInstances(ctx,
			&pb.DetachInstancesRequest{Parent: parent, Instances: in.InstanceIds, DecrementDesired: in.ShouldDecrementDesiredCapacity})
	})
}

func enterStandby(ctx context.Context, c *call, in instanceRemoval) (instanceMoves, error) {
	return in.move(ctx, c, func(parent string) (*pb.Activity, error) {
		return c.Instances.EnterStandby(ctx,
			&pb.EnterStandbyRequest{Parent: parent, Instances: in.InstanceIds, DecrementDesired: in.ShouldDecrementDesiredCapacity})
	})
}

func exitStandby(ctx context.Context, c *call, in instanceBatch) (instanceMoves, error) {
	return in.move(ctx, c, func(parent string) (*pb.Activity, error) {
		return c.Instances.ExitStandby(ctx, &pb.ExitStandbyRequest{Parent: parent, Instances: in.InstanceIds})
	})
}

func terminateInstances(ctx context.Context, c *call, in struct {
	InstanceId, AutoScalingGroupName string
	InstanceIds                      []string
	ShouldDecrementDesiredCapacity   bool `as:"required"`
}) (out struct {
	Activity   *activityDescription
	Activities []activityDescription `as:"omitempty"`
}, _ error) {
	batch := instanceBatch{groupRequest{in.AutoScalingGroupName}, in.InstanceIds}
	switch single := in.InstanceId != ""; {
	case single == (len(in.InstanceIds) > 0):
		return out, dialects.Refuse("InstanceId or InstanceIds", "is required, but not both")
	case single:
		batch.InstanceIds = []string{in.InstanceId}
	case in.AutoScalingGroupName == "":
		return out, dialects.Refuse("InstanceIds", "needs AutoScalingGroupName")
	}
	if in.AutoScalingGroupName == "" {
		i, err := instanceByID(ctx, c, in.InstanceId)
		if err != nil {
			return out, err
		}
		batch.AutoScalingGroupName = dialects.LastID(dialects.GroupOf(i.GetName()))
	}
	moves, err := batch.move(ctx, c, func(parent string) (*pb.Activity, error) {
		return c.Instances.RemoveInstances(ctx,
			&pb.RemoveInstancesRequest{Parent: parent, Instances: batch.InstanceIds, DecrementDesired: in.ShouldDecrementDesiredCapacity})
	})
	if out.Activities = moves.Activities; err == nil && in.InstanceId != "" {
		out.Activity, out.Activities = &moves.Activities[0], nil
	}
	return out, err
}

func setInstanceHealth(ctx context.Context, c *call, in struct {
	InstanceId               string `as:"required"`
	HealthStatus             string `as:"required"`
	ShouldRespectGracePeriod *bool
}) (none, error) {
	health, errHealth := instanceHealths.Parse("HealthStatus", in.HealthStatus)
	i, err := instanceByID(ctx, c, in.InstanceId)
	if err = cmp.Or(errHealth, err); err == nil {
		_, err = c.Instances.SetInstanceHealth(ctx, &pb.SetInstanceHealthRequest{
			Name: i.GetName(), Health: health, RespectGracePeriod: *cmp.Or(in.ShouldRespectGracePeriod, new(true)),
		})
	}
	return none{}, err
}

// setInstanceProtection skips instances that are leaving if it ends a protection. Terraform lowers the capacity to 0 and
// then unprotects all instances that it has seen before.
func setInstanceProtection(ctx context.Context, c *call, in struct {
	instanceBatch
	ProtectedFromScaleIn bool `as:"required"`
}) (emptyResult, error) {
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err != nil {
		return emptyResult{}, err
	}
	for ids := in.InstanceIds; ; { // ends, since each round has fewer ids
		_, err := c.Instances.SetInstanceProtection(ctx,
			&pb.SetInstanceProtectionRequest{Parent: g.GetName(), Instances: ids, Protected: in.ProtectedFromScaleIn})
		if in.ProtectedFromScaleIn || !dialects.Is(err, autoscaling.WrongState) {
			return emptyResult{}, instanceError(err, in.AutoScalingGroupName)
		}
		staying, errList := dialects.All[*pb.Instance](ctx, c, g.GetName(), instanceStaysProtected)
		rest := slices.DeleteFunc(dialects.Map(staying, func(i *pb.Instance) string { return dialects.LastID(i.GetName()) }),
			func(id string) bool { return !slices.Contains(ids, id) })
		switch {
		case errList != nil || len(rest) == 0:
			return emptyResult{}, errList
		case len(rest) == len(ids):
			return emptyResult{}, err
		}
		ids = rest
	}
}

// instanceStaysProtected is the filter for protected instances that are not leaving.
const instanceStaysProtected = "protected AND state != DETACHING AND state != TERMINATING AND state != TERMINATING_WAIT AND " +
	"state != TERMINATING_PROCEED"

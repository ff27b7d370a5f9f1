package ess

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func instanceOperations() table {
	return table{
		"DescribeScalingInstances": dialects.Op(describeInstances),
		"AttachInstances":          dialects.Op(attachInstances),
		"DetachInstances":          dialects.Op(detachInstances),
		"RemoveInstances":          dialects.Op(removeInstances),
		"EnterStandby":             dialects.Op(enterStandby),
		"ExitStandby":              dialects.Op(exitStandby),
		"SetInstancesProtection":   dialects.Op(setProtection),
		"SetInstanceHealth":        dialects.Op(setHealth),
	}
}

var (
	// instanceStates lacks the states that are hidden.
	instanceStates = map[pb.Instance_State]string{
		pb.Instance_PENDING: "Pending", pb.Instance_PENDING_WAIT: "Pending:Wait", pb.Instance_PENDING_PROCEED: "Pending",
		pb.Instance_IN_SERVICE: "InService", pb.Instance_ENTERING_STANDBY: "Standby", pb.Instance_STANDBY: "Standby",
		pb.Instance_DETACHING: "Removing", pb.Instance_TERMINATING: "Removing", pb.Instance_TERMINATING_WAIT: "Removing:Wait",
		pb.Instance_TERMINATING_PROCEED: "Removing",
	}
	healths = dialects.Enum[pb.Instance_Health]{"Healthy": pb.Instance_HEALTHY, "Unhealthy": pb.Instance_UNHEALTHY}
	origins = dialects.Enum[pb.Instance_Origin]{"AutoCreated": pb.Instance_CREATED, "Attached": pb.Instance_ATTACHED}
)

// visible selects, from a list without final states, the instances that have a lifecycleState.
const visible = "state != INITIAL AND state != WARMED AND state != PARKING AND pool != WARM"

// lifecycleState returns the cloud's state of an instance, or "" if it is hidden.
func lifecycleState(i *pb.Instance) string {
	switch {
	case i.Pool == pb.Instance_WARM:
		return ""
	case i.Protected && i.State == pb.Instance_IN_SERVICE:
		return "Protected"
	}
	return instanceStates[i.State]
}

type instance struct {
	InstanceId, ScalingInstanceId, ScalingGroupId, ScalingConfigurationId, ScalingActivityId string
	LifecycleState, HealthStatus, CreationType, ZoneId, PrivateIpAddress, CreatedTime        string
	CreationTime                                                                             time.Time
	Entrusted                                                                                bool
	WeightedCapacity                                                                         *int32
}

func instanceOf(i *pb.Instance) instance {
	created := dialects.Time(i.CreateTime)
	return instance{
		InstanceId: idOf(i.Name), ScalingInstanceId: idOf(i.Name), ScalingGroupId: groupID(i.Name), ScalingActivityId: idOf(i.Activity),
		ScalingConfigurationId: idOf(i.Configuration.GetName()), LifecycleState: lifecycleState(i), CreationType: origins.Word(i.Origin),
		HealthStatus: cmp.Or(healths.Word(i.Health), "Healthy"), ZoneId: i.Zone, PrivateIpAddress: cmp.Or(i.Addresses...),
		CreationTime: created, CreatedTime: created.Format(time.RFC3339), Entrusted: i.Entrusted, WeightedCapacity: i.Weight,
	}
}

type instanceList struct {
	paged
	ScalingInstances []instance `item:"ScalingInstance"`
}

func describeInstances(ctx context.Context, c *call, in struct {
	paging
	ScalingGroupId, ScalingConfigurationId, ScalingActivityId, HealthStatus, LifecycleState, CreationType string
	LifecycleStates, CreationTypes                                                                        []string

	InstanceIds []string `in:"InstanceId"`
},
) (instanceList, error) {
	states, types := append([]string{in.LifecycleState}, in.LifecycleStates...), append([]string{in.CreationType}, in.CreationTypes...)
	q := dialects.Query[*pb.Instance]{Parent: within(c, in.ScalingGroupId), Filter: visible}
	var moved []string // by the activity, which may no longer be their latest one
	if in.ScalingActivityId != "" {
		a, err := dialects.Get[*pb.Activity](ctx, c, activities.name(c, in.ScalingActivityId))
		if dialects.Unless(err, autoscaling.NotFound) != nil {
			return instanceList{}, err
		}
		moved = dialects.Map(a.GetInstances(), (*pb.Activity_InstanceEntry).GetInstance)
	}
	// Without filters the server pages, however large the group is.
	if cmp.Or(states...)+cmp.Or(types...)+in.ScalingConfigurationId+in.ScalingActivityId+in.HealthStatus != "" || len(in.InstanceIds) > 0 {
		q.Keep = func(native *pb.Instance) bool {
			i := instanceOf(native)
			return i.LifecycleState != "" && dialects.Passes(i.LifecycleState, states...) && dialects.Passes(i.CreationType, types...) &&
				dialects.Passes(i.HealthStatus, in.HealthStatus) && dialects.Passes(i.ScalingConfigurationId, in.ScalingConfigurationId) &&
				(dialects.Passes(i.ScalingActivityId, in.ScalingActivityId) || slices.Contains(moved, native.Name))
		}
	}
	rows, page, err := describe(ctx, c, instances, in.paging, in.InstanceIds, q)
	return instanceList{page, dialects.Map(rows, instanceOf)}, err
}

type batch struct {
	groupRef
	ClientToken string
	InstanceIds []string `in:"InstanceId" as:"required"`
}

func (b batch) group(c *call) string { return groups.name(c, b.ScalingGroupId) }

func attachInstances(ctx context.Context, c *call, in struct {
	batch
	Entrusted, LifecycleHook bool
},
) (activityRef, error) {
	a, err := c.Instances.AttachInstances(ctx, &pb.AttachInstancesRequest{
		Parent: in.group(c), MachineIds: in.InstanceIds, Entrusted: in.Entrusted, RunHooks: in.LifecycleHook,
	})
	if dialects.Is(err, autoscaling.NotFound) && dialects.AsError(err).Field != "" { // a machine, not the group
		err = dialects.AsError(err).WithCode("InvalidInstanceId.NotFound")
	}
	return started(a, err)
}

func detachInstances(ctx context.Context, c *call, in struct {
	batch
	DecreaseDesiredCapacity *bool
	DetachOption            string
	LifecycleHook           bool
},
) (activityRef, error) {
	if err := only("DetachOption", in.DetachOption, "both"); err != nil {
		return activityRef{}, err
	}
	return started(c.Instances.DetachInstances(ctx, &pb.DetachInstancesRequest{
		Parent: in.group(c), Instances: in.InstanceIds, RunHooks: in.LifecycleHook,
		DecrementDesired: *cmp.Or(in.DecreaseDesiredCapacity, new(true)),
	}))
}

func removeInstances(ctx context.Context, c *call, in struct {
	batch
	DecreaseDesiredCapacity *bool
	RemovePolicy            string
},
) (activityRef, error) {
	if err := only("RemovePolicy", in.RemovePolicy, "release"); err != nil {
		return activityRef{}, err
	}
	return started(c.Instances.RemoveInstances(ctx, &pb.RemoveInstancesRequest{
		Parent: in.group(c), Instances: in.InstanceIds, DecrementDesired: *cmp.Or(in.DecreaseDesiredCapacity, new(true)),
	}))
}

type standbyRequest struct {
	batch
	Async bool `as:"kept"`
}

// enterStandby lowers desired, since the cloud does not replace an instance on standby.
func enterStandby(ctx context.Context, c *call, in standbyRequest) (activityRef, error) {
	request := &pb.EnterStandbyRequest{Parent: in.group(c), Instances: in.InstanceIds, DecrementDesired: true}
	return started(c.Instances.EnterStandby(ctx, request))
}

func exitStandby(ctx context.Context, c *call, in standbyRequest) (activityRef, error) {
	return started(c.Instances.ExitStandby(ctx, &pb.ExitStandbyRequest{Parent: in.group(c), Instances: in.InstanceIds}))
}

func setProtection(ctx context.Context, c *call, in struct {
	batch
	ProtectedFromScaleIn bool `as:"required"`
},
) (none, error) {
	_, err := c.Instances.SetInstanceProtection(ctx, &pb.SetInstanceProtectionRequest{
		Parent: in.group(c), Instances: in.InstanceIds, Protected: in.ProtectedFromScaleIn,
	})
	return none{}, err
}

func setHealth(ctx context.Context, c *call, in struct {
	InstanceId, HealthStatus string `as:"required"`
},
) (none, error) {
	health, err := healths.Parse("HealthStatus", in.HealthStatus)
	if err != nil {
		return none{}, err
	}
	i, err := dialects.Get[*pb.Instance](ctx, c, instances.name(c, in.InstanceId))
	if err == nil {
		_, err = c.Instances.SetInstanceHealth(ctx, &pb.SetInstanceHealthRequest{Name: i.Name, Health: health})
	}
	return none{}, err
}

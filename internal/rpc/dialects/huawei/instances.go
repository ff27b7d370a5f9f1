package huawei

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func instanceOperations() table {
	return table{
		"GET" + v1 + "scaling_group_instance/{scaling_group_id}/list":    dialects.Op(listInstances),
		"POST" + v1 + "scaling_group_instance/{scaling_group_id}/action": dialects.Op(actOnInstances),
		"DELETE" + v1 + "scaling_group_instance/{instance_id}":           dialects.Op(deleteInstance),
	}
}

var (
	instanceStates = dialects.Enum[[3]pb.Instance_State]{
		"PENDING":          {pb.Instance_PENDING, pb.Instance_PENDING_PROCEED},
		"PENDING_WAIT":     {pb.Instance_PENDING_WAIT},
		"INSERVICE":        {pb.Instance_IN_SERVICE},
		"ENTERING_STANDBY": {pb.Instance_ENTERING_STANDBY},
		"STANDBY":          {pb.Instance_STANDBY},
		"REMOVING":         {pb.Instance_DETACHING, pb.Instance_TERMINATING, pb.Instance_TERMINATING_PROCEED},
		"REMOVING_WAIT":    {pb.Instance_TERMINATING_WAIT},
	}
	healths = dialects.Enum[pb.Instance_Health]{
		"INITIALIZING": pb.Instance_INITIALIZING, "NORMAL": pb.Instance_HEALTHY, "ERROR": pb.Instance_UNHEALTHY,
	}
)

// stateOf returns the cloud's state of an instance. One that hooks hold while it is detached waits like one that is terminated.
func stateOf(i *pb.Instance) string {
	if i.GetState() == pb.Instance_DETACHING && i.GetStep() == "HOOKS" {
		return "REMOVING_WAIT"
	}
	for word, states := range instanceStates {
		if slices.Contains(states[:], i.GetState()) {
			return word
		}
	}
	return "REMOVING" // on its way into the warm pool
}

type (
	instance struct {
		InstanceId, InstanceName, ScalingGroupId, ScalingGroupName, LifeCycleState, HealthStatus string
		ScalingConfigurationId, ScalingConfigurationName                                         string
		CreateTime                                                                               time.Time
		ProtectFromScalingDown                                                                   bool
	}
	instanceList struct {
		pageInfo
		ScalingGroupInstances []instance
	}
)

func listInstances(ctx context.Context, c *call, in struct {
	ScalingGroupId, LifeCycleState, HealthStatus string
	ProtectFromScalingDown                       *bool
	paging
},
) (instanceList, error) {
	_, errState := instanceStates.Parse("life_cycle_state", in.LifeCycleState)
	health, errHealth := healths.Parse("health_status", in.HealthStatus)
	g, err := dialects.Get[*pb.Group](ctx, c, c.Group(in.ScalingGroupId))
	if err := cmp.Or(errState, errHealth, err); err != nil {
		return instanceList{}, err
	}
	q := dialects.Query[*pb.Instance]{Parent: g.GetName(), Filter: "state != INITIAL AND pool != WARM"}
	if in.HealthStatus != "" {
		q.Filter += " AND health = " + health.String()
	}
	if in.ProtectFromScalingDown != nil {
		q.Filter += " AND protected = " + strconv.FormatBool(*in.ProtectFromScalingDown)
	}
	if in.LifeCycleState != "" {
		q.Keep = func(i *pb.Instance) bool { return stateOf(i) == in.LifeCycleState }
	}
	rows, info, err := readPage(ctx, c, in.paging, q)
	if err != nil {
		return instanceList{}, err
	}
	configurationOf := func(i *pb.Instance) string { return i.GetConfiguration().GetName() }
	names, err := namesOf[*pb.Configuration](ctx, c, rows, configurationOf)
	return instanceList{info, dialects.Map(rows, func(i *pb.Instance) instance {
		id := dialects.LastID(i.GetName())
		return instance{
			InstanceId: id, InstanceName: cmp.Or(i.GetMachineId(), id), ScalingGroupId: groupID(g.GetName()), ScalingGroupName: c.NameOf(g),
			LifeCycleState: stateOf(i), HealthStatus: cmp.Or(healths.Word(i.GetHealth()), "INITIALIZING"),
			ScalingConfigurationId: dialects.LastID(configurationOf(i)), ScalingConfigurationName: names[configurationOf(i)],
			CreateTime: dialects.Time(i.GetCreateTime()), ProtectFromScalingDown: i.GetProtected(),
		}
	})}, err
}

type instanceAction struct {
	ScalingGroupId, Action, InstanceDelete, InstanceAppend string
	InstancesId                                            []string `as:"required"`
}

func actOnInstances(ctx context.Context, c *call, in instanceAction) (_ none, err error) {
	terminate, errDelete := yesNo.Parse("instance_delete", in.InstanceDelete)
	replace, errAppend := yesNo.Parse("instance_append", in.InstanceAppend)
	switch parent, ids := c.Group(in.ScalingGroupId), in.InstancesId; {
	case errDelete != nil || errAppend != nil:
		err = cmp.Or(errDelete, errAppend)
	case terminate && in.Action != "REMOVE":
		err = dialects.Refuse("instance_delete", "is only for the action REMOVE")
	case replace && in.Action != "ENTER_STANDBY":
		err = dialects.Refuse("instance_append", "is only for the action ENTER_STANDBY")
	case in.Action == "ADD":
		_, err = c.Instances.AttachInstances(ctx, &pb.AttachInstancesRequest{Parent: parent, MachineIds: ids, RunHooks: true})
	case in.Action == "REMOVE" && terminate:
		_, err = c.Instances.RemoveInstances(ctx, &pb.RemoveInstancesRequest{Parent: parent, Instances: ids, DecrementDesired: true})
	case in.Action == "REMOVE":
		_, err = c.Instances.DetachInstances(ctx, &pb.DetachInstancesRequest{
			Parent: parent, Instances: ids, DecrementDesired: true, RunHooks: true,
		})
	case in.Action == "PROTECT" || in.Action == "UNPROTECT":
		_, err = c.Instances.SetInstanceProtection(ctx, &pb.SetInstanceProtectionRequest{
			Parent: parent, Instances: ids, Protected: in.Action == "PROTECT",
		})
	case in.Action == "ENTER_STANDBY":
		_, err = c.Instances.EnterStandby(ctx, &pb.EnterStandbyRequest{Parent: parent, Instances: ids, DecrementDesired: !replace})
	case in.Action == "EXIT_STANDBY":
		_, err = c.Instances.ExitStandby(ctx, &pb.ExitStandbyRequest{Parent: parent, Instances: ids})
	default:
		err = dialects.Refuse("action", "must be ADD, REMOVE, PROTECT, UNPROTECT, ENTER_STANDBY or EXIT_STANDBY")
	}
	return none{}, err
}

func deleteInstance(ctx context.Context, c *call, in struct{ InstanceId, InstanceDelete string }) (none, error) {
	i, err := dialects.Get[*pb.Instance](ctx, c, dialects.FullName[*pb.Instance](c.Group("-"), in.InstanceId))
	if err != nil {
		return none{}, err
	}
	return actOnInstances(ctx, c, instanceAction{
		ScalingGroupId: groupID(i.GetName()), Action: "REMOVE", InstanceDelete: in.InstanceDelete, InstancesId: []string{i.GetName()},
	})
}

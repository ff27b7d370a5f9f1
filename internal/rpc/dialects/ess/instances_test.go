package ess

import (
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const firstInstance = "ScalingInstances.0."

func TestInstancesMoveThroughTheCloudsStates(t *testing.T) {
	f, configuration := enabled(t)
	ids := f.launch(3)
	one := "InstanceIds.1=" + ids[0]
	f.want(f.ok("DescribeScalingInstances", one), firstInstance, web, "ScalingConfigurationId="+configuration, "CreationType=AutoCreated")
	f.want(f.ok("DescribeScalingInstances", "PageSize=2", "PageNumber=2"), "", "TotalCount=3", firstInstance+"InstanceId="+ids[2])
	for _, step := range []struct {
		action, member, state, counted string
	}{
		{"SetInstancesProtection", "ProtectedFromScaleIn=true", "Protected", "ProtectedCapacity=1"},
		{"SetInstancesProtection", "ProtectedFromScaleIn=false", "InService", "ActiveCapacity=3"},
		{"EnterStandby", "Async=true", "Standby", "StandbyCapacity=1"},
		{"ExitStandby", "ClientToken=t", "InService", "ActiveCapacity=3"},
	} {
		f.ok(step.action, web, one, step.member)
		f.settle()
		f.want(f.ok("DescribeScalingInstances", "LifecycleState="+step.state), firstInstance, "InstanceId="+ids[0], "HealthStatus=Healthy")
		f.want(f.ok("DescribeScalingGroups"), firstGroup, step.counted, "TotalCapacity=3")
	}
	f.refused("InvalidParameter", "RemovePolicy", "RemoveInstances", web, one, "RemovePolicy=recycle")
	f.ok("RemoveInstances", web, one)
	f.want(f.ok("DescribeScalingInstances", one), firstInstance, "LifecycleState=Removing")
	f.ok("DetachInstances", web, "InstanceIds.1="+ids[1], "DetachOption=both")
	f.settle()
	f.want(f.ok("DescribeScalingInstances", one), "", "TotalCount=0")
	f.want(f.ok("DescribeScalingInstances"), "", "TotalCount=1")

	f.refused("InvalidInstanceId.NotFound", "m-9", "AttachInstances", web, "InstanceIds.1=m-9")
	f.ok("AttachInstances", web, "InstanceIds.1=m-1", "Entrusted=true")
	f.settle()
	f.want(f.ok("DescribeScalingInstances", "CreationTypes.1=Attached"), firstInstance, "PrivateIpAddress=10.1.0.1", "Entrusted=true")
	f.ok("SetInstanceHealth", "InstanceId="+ids[2], "HealthStatus=Unhealthy")
	f.want(f.ok("DescribeScalingInstances", "HealthStatus=Unhealthy"), "", "TotalCount=1", firstInstance+"InstanceId="+ids[2])
	f.refused("InvalidInstanceId.NotFound", "", "SetInstanceHealth", "InstanceId=i-00000000000000fff", "HealthStatus=Healthy")
	f.refused("InvalidInstanceId.NotFound", "", "RemoveInstances", web, "InstanceIds.1=i-00000000000000fff")
}

func TestRemovalsKeepTheMinimum(t *testing.T) {
	f, _ := enabled(t)
	one := "InstanceIds.1=" + f.launch(1)[0]
	f.ok("ModifyScalingGroup", web, "MinSize=1", "MaxSize=1")
	f.refused("IncorrectCapacity.MinSize", "", "RemoveInstances", web, one)
	f.refused("IncorrectCapacity.MinSize", "", "EnterStandby", web, one)
	f.refused("IncorrectCapacity.MaxSize", "", "AttachInstances", web, "InstanceIds.1=m-1")
	f.ok("RemoveInstances", web, one, "DecreaseDesiredCapacity=false")
}

func TestHooksHoldInstancesUntilTheirActionsAreCompleted(t *testing.T) {
	f, _ := enabled(t)
	rpctest.OK[*pb.NotificationTarget](t)(f.api.CreateNotificationTarget(t.Context(), &pb.CreateNotificationTargetRequest{
		Parent: rpctest.Namespace, NotificationTargetId: "ops", NotificationTarget: rpctest.Webhook(),
	}))
	const id, first = "LifecycleHookId=ash-web.warm", "LifecycleHooks.0."
	members := []string{
		web, "LifecycleHookName=warm", "LifecycleTransition=SCALE_OUT", "NotificationArn=acs:mns:cn-beijing:1:queue/ops", "NotificationMetadata=<m>",
	}
	f.want(f.ok("CreateLifecycleHook", members...), "", id)
	f.want(f.ok("DescribeLifecycleHooks", web), first, append(members, "HeartbeatTimeout=600", "DefaultResult=CONTINUE")...)
	f.refused("InvalidParameter", "none", "ModifyLifecycleHook", id, "NotificationArn=acs:mns:cn-beijing:1:queue/none")
	f.refused("InvalidParameter", "LifecycleHookStatus", "ModifyLifecycleHook", id, "LifecycleHookStatus=InActive")
	f.ok("ModifyLifecycleHook", web, "LifecycleHookName=warm", "HeartbeatTimeout=60", "NotificationArn=")
	f.want(f.ok("DescribeLifecycleHooks", "LifecycleHookIds.1=ash-web.warm"), first, "HeartbeatTimeout=60", "NotificationArn")

	ids := f.launch(2)
	f.want(f.ok("DescribeScalingGroups"), firstGroup, "PendingWaitCapacity=2", "RemovingWaitCapacity=0")
	activity := "ScalingActivityId=" + f.ok("DescribeScalingInstances")[firstInstance+"ScalingActivityId"]
	page := f.ok("DescribeLifecycleActions", activity, "MaxResults=1")
	f.want(page, "", "TotalCount=2", "LifecycleActions.#=1", "LifecycleActions.0."+id, "LifecycleActions.0.InstanceIds.0="+ids[0])
	f.want(f.ok("DescribeLifecycleActions", activity, "MaxResults=1", "NextToken="+page["NextToken"]), "", "LifecycleActions.0.InstanceIds.0="+ids[1])
	f.refused("InvalidNextToken", "", "DescribeLifecycleActions", activity, "NextToken=x")
	token := page["LifecycleActions.0.LifecycleActionToken"]
	beat := []string{"lifecycleHookId=ash-web.warm", "lifecycleActionToken=" + token}
	f.ok("RecordLifecycleActionHeartbeat", append(beat, "heartbeatTimeout=60")...)
	f.refused("InvalidParameter", "absent or 60", "RecordLifecycleActionHeartbeat", append(beat, "heartbeatTimeout=90")...)
	f.ok("CompleteLifecycleAction", id, "LifecycleActionToken="+token)
	f.settle()
	f.want(f.ok("DescribeScalingInstances"), "ScalingInstances.", "0.LifecycleState=InService", "1.LifecycleState=Pending:Wait")

	f.ok("DeleteLifecycleHook", web, "LifecycleHookName=warm")
	f.refused("InvalidLifecycleHookId.NotFound", "", "DeleteLifecycleHook", id)
	f.refused("InvalidLifecycleHookId.NotFound", "", "DeleteLifecycleHook", web, "LifecycleHookName=warm")
}

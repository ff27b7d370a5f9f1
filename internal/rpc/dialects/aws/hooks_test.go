package aws

import (
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const hookLaunching = "LifecycleTransition=autoscaling:EC2_INSTANCE_LAUNCHING"

func TestHooksKeepWhatAnUpdateDoesNotSend(t *testing.T) {
	f := newPolicyFixture(t)
	rpctest.OK[*pb.NotificationTarget](t)(f.api.CreateNotificationTarget(t.Context(), &pb.CreateNotificationTargetRequest{
		Parent: rpctest.Namespace, NotificationTargetId: "ops", NotificationTarget: rpctest.Webhook(),
	}))
	const first = "LifecycleHookName=Warm_up " + hookLaunching + ` NotificationMetadata={"a":"<b>"} RoleARN=arn:aws:iam::1:role/r`
	const target = " NotificationTargetARN=arn:aws:sqs:eu-west-1:1:ops"
	f.wantParts(f.web("PutLifecycleHook", first+target), "<PutLifecycleHookResult>")
	f.wantEchoed(f.web("DescribeLifecycleHooks", ""), first+target+" DefaultResult=ABANDON GlobalTimeout=172800")
	f.wantParts(f.web("DescribeLifecycleHooks", ""), "!<HeartbeatTimeout>")

	const second = "LifecycleHookName=Warm_up HeartbeatTimeout=60 DefaultResult=CONTINUE"
	f.web("PutLifecycleHook", second+" NotificationTargetARN=")
	body := f.web("DescribeLifecycleHooks", "LifecycleHookNames.member.1=Warm_up")
	f.wantEchoed(body, first+" "+second+" GlobalTimeout=6000")
	f.wantParts(body, "!<NotificationTargetARN>")
	f.wantTexts(f.web("DescribeLifecycleHooks", "LifecycleHookNames.member.1=other"), "LifecycleHookName")

	f.webRefuses("ValidationError", "LifecycleTransition is required", "PutLifecycleHook", "LifecycleHookName=new")
	f.webRefuses("ValidationError", "DefaultResult must", "PutLifecycleHook", first+" DefaultResult=ROLLBACK")
	f.webRefuses("ValidationError", "nobody", "PutLifecycleHook", first+" NotificationTargetARN=arn:aws:sns:x:1:nobody")
	f.web("DeleteLifecycleHook", "LifecycleHookName=Warm_up")
	f.webRefuses("ValidationError", "not found", "DeleteLifecycleHook", "LifecycleHookName=Warm_up")
}

func TestHooksOfANewGroupHoldItsFirstInstances(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	const item, hook = "LifecycleHookSpecificationList.member.1.", "LifecycleHookName=Warm_up "
	ids := f.serving("web", 2, item+"LifecycleHookName=Warm_up", item+hookLaunching)
	f.wantTexts(f.describe("web"), "LifecycleState", "Pending:Wait", "Pending:Wait")
	f.wantEchoed(f.web("DescribeLifecycleHooks", ""), hook)

	const proceed = hook + "LifecycleActionResult=CONTINUE "
	f.web("RecordLifecycleActionHeartbeat", hook+"InstanceId="+ids[0])
	f.web("CompleteLifecycleAction", proceed+"InstanceId="+ids[0])
	f.webRefuses("ValidationError", "No active Lifecycle Action found with instance ID", "CompleteLifecycleAction", proceed+"InstanceId="+ids[0])
	f.webRefuses("ValidationError", "or InstanceId is required", "CompleteLifecycleAction", proceed)
	waiting := rpctest.OK[*pb.ListLifecycleActionsResponse](t)(f.api.ListLifecycleActions(t.Context(), &pb.ListLifecycleActionsRequest{Parent: rpctest.Web}))
	token := "LifecycleActionToken=" + waiting.GetLifecycleActions()[0].GetToken()
	f.web("CompleteLifecycleAction", proceed+token+" InstanceId="+ids[1])
	f.webRefuses("ValidationError", "No active Lifecycle Action found with token", "RecordLifecycleActionHeartbeat", hook+token)
	f.Drive()
	f.wantTexts(f.describe("web"), "LifecycleState", "InService", "InService")
}

package aws

import (
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestATaskWithAJobIsNoScheduledAction(t *testing.T) {
	f, task := newPolicyFixture(t), rpctest.NightTask()
	task.Action = &pb.ScheduledTask_Job{Job: &pb.JobSpec{Command: []string{"true"}}}
	request := &pb.CreateScheduledTaskRequest{Parent: rpctest.Web, ScheduledTaskId: "night", ScheduledTask: task}
	rpctest.OK[*pb.ScheduledTask](t)(f.api.CreateScheduledTask(t.Context(), request))
	f.wantTexts(f.web("DescribeScheduledActions", ""), "ScheduledActionName")
	f.webRefuses("ValidationError", "not found", "DeleteScheduledAction", "ScheduledActionName=night")
	f.webRefuses("AlreadyExists", "night", "PutScheduledUpdateGroupAction",
		"ScheduledActionName=night Recurrence=@daily MinSize=1")
}

func TestAHookKeepsItsJobAndCauses(t *testing.T) {
	f := newPolicyFixture(t)
	request := &pb.CreateLifecycleHookRequest{Parent: rpctest.Web, LifecycleHookId: "save", LifecycleHook: &pb.LifecycleHook{
		Transition: pb.LifecycleHook_TERMINATING, Job: &pb.JobSpec{Command: []string{"true"}},
		Causes: []pb.LifecycleHook_Cause{pb.LifecycleHook_DEPLOY},
	}}
	h := rpctest.OK[*pb.LifecycleHook](t)(f.api.CreateLifecycleHook(t.Context(), request))
	f.web("PutLifecycleHook", "LifecycleHookName=save HeartbeatTimeout=45")
	h = rpctest.OK[*pb.LifecycleHook](t)(f.api.GetLifecycleHook(t.Context(), &pb.GetLifecycleHookRequest{Name: h.GetName()}))
	if h.GetHeartbeatTimeout().GetSeconds() != 45 || h.GetJob() == nil || len(h.GetCauses()) != 1 {
		t.Errorf("the hook is %v", h)
	}
}

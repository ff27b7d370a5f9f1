package aws

import (
	"testing"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestATaskWithAJobIsNoScheduledAction(t *testing.T) {
	f, task := newPolicyFixture(t), rpctest.NightTask()
	f.Do(func(tx *fsm.Tx) error { tx.RaiseStateLevel(3, "test"); return nil })
	task.Action = &pb.ScheduledTask_Job{Job: &pb.JobSpec{Command: []string{"true"}}}
	request := &pb.CreateScheduledTaskRequest{Parent: rpctest.Web, ScheduledTaskId: "night", ScheduledTask: task}
	rpctest.OK[*pb.ScheduledTask](t)(f.api.CreateScheduledTask(t.Context(), request))
	f.wantTexts(f.web("DescribeScheduledActions", ""), "ScheduledActionName")
	f.webRefuses("ValidationError", "not found", "DeleteScheduledAction", "ScheduledActionName=night")
	f.webRefuses("AlreadyExists", "night", "PutScheduledUpdateGroupAction",
		"ScheduledActionName=night Recurrence=@daily MinSize=1")
}

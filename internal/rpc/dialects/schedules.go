package dialects

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// refusePastTask refuses a new scheduled task whose times have passed, as the clouds do. v1 would store it as finished.
// It leaves other resources, and all other faults of a task, to v1.
func (c *Call) refusePastTask(resource any) error {
	m, isTask := resource.(*pb.ScheduledTask)
	if !isTask {
		return nil
	}
	times := &pb.ScheduledTask{
		StartTime: m.GetStartTime(), EndTime: m.GetEndTime(), Recurrence: m.GetRecurrence(), TimeZone: m.GetTimeZone(),
		LaunchWindow: m.GetLaunchWindow(), RunAtStart: m.GetRunAtStart(), Enabled: m.Enabled, Action: &pb.ScheduledTask_Rule{Rule: "any"},
	}
	t := autoscaling.DefaultScheduledTask()
	isValid := convert.ScheduledTask(times, "", "", &t) == nil && autoscaling.ValidateSchedule(&t) == nil
	if !isValid || t.Disabled {
		return nil
	}
	return scaling.CheckRunsLeft(&t, c.server.Now())
}

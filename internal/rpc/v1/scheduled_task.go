package v1

import (
	"context"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type scheduledTaskService struct {
	pb.UnimplementedScheduledTaskServiceServer
	children[autoscaling.ScheduledTask, *pb.ScheduledTask]
}

func newScheduledTaskService(a *api) scheduledTaskService {
	return scheduledTaskService{children: newChildren(a, scheduledTaskKind(a.operations))}
}

func scheduledTaskKind(o control.Operations) childKind[autoscaling.ScheduledTask, *pb.ScheduledTask] {
	return childKind[autoscaling.ScheduledTask, *pb.ScheduledTask]{
		find:    control.FindScheduledTask,
		all:     fsm.Reader.ScheduledTasks,
		id:      func(t *autoscaling.ScheduledTask) string { return t.ID },
		message: scheduledTaskMessage,
		spec:    scheduledTaskSpec,
		initial: autoscaling.DefaultScheduledTask(),
		read:    readScheduledTask,
		create:  o.CreateScheduledTask,
		update:  o.UpdateScheduledTask,
		remove:  o.DeleteScheduledTask,
	}
}

func (s scheduledTaskService) CreateScheduledTask(
	ctx context.Context, req *pb.CreateScheduledTaskRequest,
) (*pb.ScheduledTask, error) {
	m, err := s.createChild(ctx, req, req.GetScheduledTaskId(), req.GetScheduledTask())
	if err == nil && m.GetEnabled() && m.GetNextRunTime() == nil && m.GetLastRun() == nil {
		name := childName(m.GetName())
		rpc.Warn(ctx, "scheduled task "+name.Group+"/"+name.ID+" never runs: its times have passed")
	}
	if err == nil && !req.GetValidateOnly() {
		s.warnOfTasks(ctx, childName(m.GetName()))
	}
	return m, err
}

func (s scheduledTaskService) GetScheduledTask(
	ctx context.Context, req *pb.GetScheduledTaskRequest,
) (*pb.ScheduledTask, error) {
	return s.getChild(ctx, req)
}

func (s scheduledTaskService) ListScheduledTasks(
	ctx context.Context, req *pb.ListScheduledTasksRequest,
) (*pb.ListScheduledTasksResponse, error) {
	page, err := s.listChildren(ctx, req)
	return &pb.ListScheduledTasksResponse{ScheduledTasks: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s scheduledTaskService) UpdateScheduledTask(
	ctx context.Context, req *pb.UpdateScheduledTaskRequest,
) (*pb.ScheduledTask, error) {
	m, err := s.updateChild(ctx, req, req.GetScheduledTask())
	if err == nil && !req.GetValidateOnly() {
		s.warnOfTasks(ctx, childName(m.GetName()))
	}
	return m, err
}

func (s scheduledTaskService) DeleteScheduledTask(
	ctx context.Context, req *pb.DeleteScheduledTaskRequest,
) (*emptypb.Empty, error) {
	return s.deleteChild(ctx, req)
}

// scheduledTaskMessage shows a scheduled task of the group.
func scheduledTaskMessage(r fsm.Reader, g *autoscaling.Group, t *autoscaling.ScheduledTask) *pb.ScheduledTask {
	m := scheduledTaskSpec(t)
	m.Name = autoscaling.ScheduledTaskResource(g.Namespace, g.ID, t.ID)
	m.Ari = autoscaling.ScheduledTaskARI(r.ClusterName(), g.Namespace, g.ID, t.ID)
	m.Uid = string(t.UID)
	m.CreateTime, m.UpdateTime = timestamp(t.CreateTime), timestamp(t.UpdateTime)
	m.Etag = t.Etag()
	m.NextRunTime, m.LastJob, m.JobFailure = timestamp(t.NextRun), string(t.LastJob), t.JobFailure.String()
	if l := t.LastRun; l != nil {
		m.LastRun = &pb.ScheduledTask_Run{
			Time:    timestamp(l.Time),
			Outcome: enum[pb.ScheduledTask_Run_Outcome](pb.ScheduledTask_Run_Outcome_value, string(l.Outcome)),
			Reason:  l.Reason.String(),
		}
		if l.Activity != 0 {
			m.LastRun.Activity = autoscaling.ActivityResource(g.Namespace, g.ID, l.Activity)
		}
	}
	return m
}

// scheduledTaskSpec shows the fields of a scheduled task that callers write.
func scheduledTaskSpec(t *autoscaling.ScheduledTask) *pb.ScheduledTask {
	enabled := !t.Disabled
	m := &pb.ScheduledTask{
		Labels:        t.Labels,
		ExternalNames: t.ExternalNames,
		DialectFields: t.DialectFields,
		StartTime:     timestamp(t.StartTime),
		RunAtStart:    t.RunAtStart,
		TimeZone:      t.TimeZone,
		EndTime:       timestamp(t.EndTime),
		LaunchWindow:  duration(t.LaunchWindow),
		Enabled:       &enabled,
	}
	if t.Cron != "" {
		m.Recurrence = &pb.ScheduledTask_Cron{Cron: t.Cron}
	}
	if c := t.Capacity; c != nil {
		m.Action = &pb.ScheduledTask_Capacity_{Capacity: &pb.ScheduledTask_Capacity{
			MinSize: convert.Copied(c.Min), DesiredCapacity: convert.Copied(c.Desired), MaxSize: convert.Copied(c.Max),
		}}
	} else if t.Rule != "" {
		m.Action = &pb.ScheduledTask_Rule{Rule: t.Rule}
	} else if t.Job != nil {
		m.Action = &pb.ScheduledTask_Job{Job: jobSpecMessage(t.Job)}
	}
	return m
}

func readScheduledTask(m *pb.ScheduledTask, group control.GroupName, t *autoscaling.ScheduledTask) error {
	return convert.ScheduledTask(m, group.Namespace, group.ID, t)
}

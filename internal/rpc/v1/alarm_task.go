package v1

import (
	"context"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type alarmTaskService struct {
	pb.UnimplementedAlarmTaskServiceServer
	children[autoscaling.AlarmTask, *pb.AlarmTask]
}

func newAlarmTaskService(a *api) alarmTaskService {
	return alarmTaskService{children: newChildren(a, alarmTaskKind(a.operations))}
}

func alarmTaskKind(o control.Operations) childKind[autoscaling.AlarmTask, *pb.AlarmTask] {
	return childKind[autoscaling.AlarmTask, *pb.AlarmTask]{
		find:    control.FindAlarmTask,
		all:     fsm.Reader.AlarmTasks,
		id:      func(a *autoscaling.AlarmTask) string { return a.ID },
		message: alarmTaskMessage,
		spec:    alarmTaskSpec,
		initial: autoscaling.DefaultAlarmTask(),
		read:    readAlarmTask,
		metric:  func(a *autoscaling.AlarmTask) *autoscaling.Metric { return &a.Metric },
		create:  o.CreateAlarmTask,
		update:  o.UpdateAlarmTask,
		remove:  o.DeleteAlarmTask,
	}
}

func (s alarmTaskService) CreateAlarmTask(ctx context.Context, req *pb.CreateAlarmTaskRequest) (*pb.AlarmTask, error) {
	m, err := s.createChild(ctx, req, req.GetAlarmTaskId(), req.GetAlarmTask())
	s.warn(ctx, m)
	return m, err
}

func (s alarmTaskService) GetAlarmTask(ctx context.Context, req *pb.GetAlarmTaskRequest) (*pb.AlarmTask, error) {
	return s.getChild(ctx, req)
}

func (s alarmTaskService) ListAlarmTasks(
	ctx context.Context, req *pb.ListAlarmTasksRequest,
) (*pb.ListAlarmTasksResponse, error) {
	page, err := s.listChildren(ctx, req)
	return &pb.ListAlarmTasksResponse{AlarmTasks: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s alarmTaskService) UpdateAlarmTask(ctx context.Context, req *pb.UpdateAlarmTaskRequest) (*pb.AlarmTask, error) {
	m, err := s.updateChild(ctx, req, req.GetAlarmTask())
	s.warn(ctx, m)
	return m, err
}

func (s alarmTaskService) DeleteAlarmTask(ctx context.Context, req *pb.DeleteAlarmTaskRequest) (*emptypb.Empty, error) {
	return s.deleteChild(ctx, req)
}

func (s alarmTaskService) EnableAlarmTask(ctx context.Context, req *pb.EnableAlarmTaskRequest) (*pb.AlarmTask, error) {
	return s.setEnabled(ctx, req, s.operations.EnableAlarmTask)
}

func (s alarmTaskService) DisableAlarmTask(
	ctx context.Context, req *pb.DisableAlarmTaskRequest,
) (*pb.AlarmTask, error) {
	return s.setEnabled(ctx, req, s.operations.DisableAlarmTask)
}

func (s alarmTaskService) setEnabled(
	ctx context.Context, req deleteRequest, op operation[control.ChildRequest, *autoscaling.AlarmTask],
) (*pb.AlarmTask, error) {
	name := childName(req.GetName())
	return change(ctx, s.api, req, op, control.ChildRequest{Name: name}, s.answer(groupOf(name)))
}

// alarmTaskMessage shows an alarm task of the group.
func alarmTaskMessage(r fsm.Reader, g *autoscaling.Group, a *autoscaling.AlarmTask) *pb.AlarmTask {
	m := alarmTaskSpec(a)
	m.Name = autoscaling.AlarmTaskResource(g.Namespace, g.ID, a.ID)
	m.Ari = autoscaling.AlarmTaskARI(r.ClusterName(), g.Namespace, g.ID, a.ID)
	m.Uid = string(a.UID)
	m.CreateTime, m.UpdateTime = timestamp(a.CreateTime), timestamp(a.UpdateTime)
	m.Etag = a.Etag()
	m.State = enum[pb.AlarmTask_State](pb.AlarmTask_State_value, string(a.State))
	m.StateReason, m.StateTime = a.StateReason.String(), timestamp(a.StateTime)
	return m
}

// alarmTaskSpec shows the fields of an alarm task that callers write.
func alarmTaskSpec(a *autoscaling.AlarmTask) *pb.AlarmTask {
	threshold, periods, datapoints, enabled := a.Threshold, a.EvaluationPeriods, a.DatapointsToAlarm, !a.Disabled
	return &pb.AlarmTask{
		Labels:            a.Labels,
		ExternalNames:     a.ExternalNames,
		DialectFields:     a.DialectFields,
		Metric:            metricMessage(&a.Metric),
		Period:            duration(a.Period),
		Comparison:        enum[pb.AlarmTask_Comparison](pb.AlarmTask_Comparison_value, string(a.Comparison)),
		Threshold:         &threshold,
		EvaluationPeriods: &periods,
		DatapointsToAlarm: &datapoints,
		Rules:             a.Rules,
		FailsRefresh:      a.FailsRefresh,
		Enabled:           &enabled,
	}
}

func readAlarmTask(m *pb.AlarmTask, group control.GroupName, a *autoscaling.AlarmTask) error {
	return convert.AlarmTask(m, group.Namespace, group.ID, a)
}

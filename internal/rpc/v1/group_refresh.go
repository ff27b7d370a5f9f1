package v1

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func (s groupService) RefreshGroup(ctx context.Context, req *pb.RefreshGroupRequest) (*pb.Group, error) {
	m, err := changeVersion(ctx, s.api, req, s.operations.RefreshGroup, control.RefreshGroupRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()), All: req.GetAll(), Fast: req.GetFast(),
		Warmup: req.GetWarmup().AsDuration(), SkipTrial: req.GetSkipTrial(),
		WaitForProtected: req.GetWaitForProtected(), WaitForStandby: req.GetWaitForStandby(),
	})
	skipsJob := m.GetRollout().GetPreDeploy() != nil && m.GetPreDeployStatus().GetWaitReason() == ""
	if req.GetAll() && skipsJob {
		rpc.Warn(ctx, "preDeploy does not run again for a version that has served, even if its tag has a new image")
	}
	return m, err
}

func (s groupService) ContinueRefresh(ctx context.Context, req *pb.ContinueRefreshRequest) (*pb.Group, error) {
	return changeGroup(ctx, s.api, req, s.operations.ContinueRefresh, control.GroupRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()),
	})
}

func (s groupService) CancelRefresh(ctx context.Context, req *pb.CancelRefreshRequest) (*pb.Group, error) {
	return changeGroup(ctx, s.api, req, s.operations.CancelRefresh, control.GroupRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()),
	})
}

func (s groupService) RollbackGroup(ctx context.Context, req *pb.RollbackGroupRequest) (*pb.Group, error) {
	return changeVersion(ctx, s.api, req, s.operations.RollbackGroup, control.GroupRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()),
	})
}

func refreshMessage(g *autoscaling.Group, trial note.Note) *pb.Refresh {
	f := g.Refresh
	if f == nil {
		return nil
	}
	m := &pb.Refresh{
		Id: f.ID, State: enum[pb.Refresh_State](pb.Refresh_State_value, string(f.State)),
		Source: versionReference(f.Source), Target: versionReference(f.Target),
		Replaced: new(f.Replaced), Remaining: new(f.Remaining), Skipped: new(f.Skipped), Message: f.Message().String(),
		StartTime: timestamp(f.StartTime), EndTime: timestamp(f.EndTime),
		PreDeployJob: string(f.PreDeployJob), CancelRequested: f.CancelAsked, WatchWarning: f.WatchWarning.String(),
		MessageCode: f.Message().Code(), OnTrial: f.IsOnTrial(), TrialMessage: trial.String(),
	}
	if f.FrozenTime == 0 && !f.Approved {
		m.WaitEndTime = timestamp(g.RefreshWaitEnd())
	}
	if f.Traffic != (autoscaling.RefreshTraffic{}) {
		m.Traffic = &pb.Refresh_Traffic{New: cohortMessage(f.Traffic.New), Old: cohortMessage(f.Traffic.Old)}
	}
	return m
}

func cohortMessage(c autoscaling.CohortTraffic) *pb.Refresh_Cohort {
	m := &pb.Refresh_Cohort{Requests: c.Requests, Errors: c.Errors}
	if !c.IsUntimed {
		m.LatencyP90 = duration(c.LatencyP90)
	}
	return m
}

func versionReference(v autoscaling.VersionRef) *pb.VersionReference {
	if v.Name == "" {
		return nil
	}
	return &pb.VersionReference{Name: v.Name, Version: v.Version}
}

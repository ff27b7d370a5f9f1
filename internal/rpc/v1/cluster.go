package v1

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type clusterService struct {
	pb.UnimplementedClusterServiceServer
	*api
	isDev bool
}

// GetClusterStatus returns what the node that was called knows.
func (s clusterService) GetClusterStatus(context.Context, *pb.GetClusterStatusRequest) (*pb.ClusterStatus, error) {
	return s.status(), nil
}

// TransferLeadership runs on the leader.
func (s clusterService) TransferLeadership(
	ctx context.Context, req *pb.TransferLeadershipRequest,
) (*pb.ClusterStatus, error) {
	if err := s.node.TransferLeadership(ctx, req.GetNodeId(), req.GetValidateOnly()); err != nil {
		return nil, err
	}
	return s.status(), nil
}

// AddNode runs on the leader.
func (s clusterService) AddNode(ctx context.Context, req *pb.AddNodeRequest) (*pb.ClusterStatus, error) {
	return s.changeNode(ctx, req, autoscaling.NodeChange{Address: req.GetRaftAddress(), Wish: autoscaling.WishVoter})
}

// RemoveNode runs on the leader.
func (s clusterService) RemoveNode(ctx context.Context, req *pb.RemoveNodeRequest) (*pb.ClusterStatus, error) {
	return s.changeNode(ctx, req, autoscaling.NodeChange{Wish: autoscaling.WishRemoved})
}

// PromoteNode runs on the leader.
func (s clusterService) PromoteNode(ctx context.Context, req *pb.PromoteNodeRequest) (*pb.ClusterStatus, error) {
	return s.changeNode(ctx, req, autoscaling.NodeChange{Wish: autoscaling.WishVoter})
}

// DemoteNode runs on the leader.
func (s clusterService) DemoteNode(ctx context.Context, req *pb.DemoteNodeRequest) (*pb.ClusterStatus, error) {
	return s.changeNode(ctx, req, autoscaling.NodeChange{Wish: autoscaling.WishNonvoter})
}

// aboutNode is a request for a change of one node.
type aboutNode interface {
	GetNodeId() string
	GetValidateOnly() bool
}

func (s clusterService) changeNode(
	ctx context.Context, req aboutNode, change autoscaling.NodeChange,
) (*pb.ClusterStatus, error) {
	change.ID, change.DryRun = req.GetNodeId(), req.GetValidateOnly()
	if err := s.node.ChangeNode(ctx, change); err != nil {
		return nil, err
	}
	return s.status(), nil
}

// FinalizeUpgrade runs on the leader.
func (s clusterService) FinalizeUpgrade(ctx context.Context, _ *pb.FinalizeUpgradeRequest) (*pb.ClusterStatus, error) {
	if err := s.node.FinalizeUpgrade(ctx); err != nil {
		return nil, err
	}
	return s.status(), nil
}

// SetAutopilot runs on the leader.
func (s clusterService) SetAutopilot(ctx context.Context, req *pb.SetAutopilotRequest) (*pb.Autopilot, error) {
	return change(ctx, s.api, req, control.SetAutopilot, control.SetAutopilotRequest{
		StabilizationTime: optionalDuration(req.GetStabilizationTime()), RemoveDeadAfter: optionalDuration(req.GetRemoveDeadAfter()),
	}, answer[autoscaling.Autopilot, *pb.Autopilot]{
		of: func(_ *fsm.Tx, a autoscaling.Autopilot) (*pb.Autopilot, error) { return autopilotMessage(a), nil },
	})
}

// ForgetMachines runs on the leader.
func (s clusterService) ForgetMachines(
	ctx context.Context, req *pb.ForgetMachinesRequest,
) (*pb.ForgetMachinesResponse, error) {
	if warning := explain.ForgetWarning(s.node.View().Reader, req.GetProvider()); warning != "" {
		rpc.Warn(ctx, warning)
	}
	return change(ctx, s.api, req, s.operations.ForgetMachines, control.ForgetMachinesRequest{
		Caller: caller(ctx, req), Provider: req.GetProvider(), Machines: control.CountMachines(s.node.View(), req.GetProvider()),
	}, answer[control.Forgotten, *pb.ForgetMachinesResponse]{
		of: func(_ *fsm.Tx, f control.Forgotten) (*pb.ForgetMachinesResponse, error) {
			return &pb.ForgetMachinesResponse{Provider: req.GetProvider(), Instances: int32(f.Instances), Configured: f.Configured}, nil
		},
	})
}

// RemoveMachine runs on the leader.
func (s clusterService) RemoveMachine(ctx context.Context, req *pb.RemoveMachineRequest) (*emptypb.Empty, error) {
	return remove(ctx, s.api, req, s.operations.RemoveMachine, control.RemoveMachineRequest{
		Caller: caller(ctx, req), Provider: req.GetProvider(), MachineID: req.GetMachineId(),
	})
}

// SetTime runs on the leader.
func (s clusterService) SetTime(ctx context.Context, req *pb.SetTimeRequest) (*pb.SetTimeResponse, error) {
	before, after, err := s.node.SetTime(ctx, req.GetForce(), req.GetValidateOnly(), upkeep.SetTime)
	if err != nil {
		return nil, err
	}
	return &pb.SetTimeResponse{
		Before: timestamp(before), Time: timestamp(after), Changed: before.Sub(after).Abs() > time.Second,
	}, nil
}

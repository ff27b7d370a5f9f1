package v1

import (
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// status shows the cluster as this node knows it.
func (s clusterService) status() *pb.ClusterStatus {
	m := clusterMessage(s.node.Status())
	m.Autopilot = autopilotMessage(s.server.LastKnownView().Cluster().GetAutopilot())
	m.Dev = new(s.isDev)
	return m
}

func autopilotMessage(a autoscaling.Autopilot) *pb.Autopilot {
	return &pb.Autopilot{StabilizationTime: duration(a.StabilizationTime), RemoveDeadAfter: duration(a.RemoveDeadAfter)}
}

func clusterMessage(s autoscaling.ClusterStatus) *pb.ClusterStatus {
	m := &pb.ClusterStatus{
		ClusterId:   string(s.ClusterID),
		Leader:      s.Leader,
		Term:        int64(s.Term),
		CommitIndex: int64(s.CommitIndex),
		Nodes:       convertAll(s.Nodes, nodeMessage),
		Conditions:  convertAll(s.Conditions, conditionMessage),
		Warnings:    s.Warnings,
		MayLose:     int32(s.MayLose),
		StateLevel:  s.StateLevel,
	}
	for _, n := range m.Nodes {
		n.Lag = max(0, m.CommitIndex-n.AppliedIndex)
		if n.Id == s.Leader {
			n.Role = pb.ClusterStatus_Node_LEADER
		}
	}
	if s.TimeAhead.Abs() > time.Second {
		m.TimeAhead = duration(s.TimeAhead.Round(time.Millisecond))
	}
	return m
}

func nodeMessage(n autoscaling.NodeStatus) *pb.ClusterStatus_Node {
	m := &pb.ClusterStatus_Node{
		Id:           n.ID,
		Role:         pb.ClusterStatus_Node_FOLLOWER,
		Health:       enum[pb.ClusterStatus_Node_Health](pb.ClusterStatus_Node_Health_value, string(n.Health)),
		GrpcAddress:  n.GRPCAddress,
		HttpAddress:  n.HTTPAddress,
		RaftAddress:  n.RaftAddress,
		AppliedIndex: int64(n.AppliedIndex),
		Version:      n.Version,
		Voter:        n.Voter,
		StateLevel:   n.StateLevel,
		Conditions:   convertAll(n.Conditions, conditionMessage),
	}
	if !n.LastContact.IsZero() {
		m.LastContact = timestamppb.New(n.LastContact)
	}
	return m
}

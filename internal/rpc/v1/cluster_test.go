package v1_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestEachNodeTellsOfTheClusterWithoutALeaderToo(t *testing.T) {
	c := rpctest.Start(t, 2)
	ctx := context.Background()
	s := rpctest.OK[*pb.ClusterStatus](t)(c.Nodes[1].Clients().GetClusterStatus(ctx, &pb.GetClusterStatusRequest{}))
	if s.GetLeader() != "n1" || len(s.GetNodes()) != 2 || s.GetNodes()[0].GetRole() != pb.ClusterStatus_Node_LEADER ||
		s.GetNodes()[1].GetRole() != pb.ClusterStatus_Node_FOLLOWER || s.GetNodes()[0].GetHealth() != pb.ClusterStatus_Node_HEALTHY || len(s.GetWarnings()) != 1 {
		t.Error(s)
	}
	c.Lead(nil)
	if s := rpctest.OK[*pb.ClusterStatus](t)(c.Nodes[1].Clients().GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})); s.GetLeader() != "" {
		t.Error(s)
	}
}

func TestLeadershipIsTransferredByTheLeader(t *testing.T) {
	c := rpctest.Start(t, 2)
	api := c.Nodes[1].Clients() // forwarded
	ctx := context.Background()
	rpctest.OK[*pb.ClusterStatus](t)(api.TransferLeadership(ctx, &pb.TransferLeadershipRequest{NodeId: "n2", ValidateOnly: true}))
	if c.Nodes[0].Transfers.Load() != nil {
		t.Error("a dry run transferred")
	}
	rpctest.OK[*pb.ClusterStatus](t)(api.TransferLeadership(ctx, &pb.TransferLeadershipRequest{NodeId: "n2"}))
	if to := c.Nodes[0].Transfers.Load(); to == nil || *to != "n2" {
		t.Error(to)
	}
	_, err := api.TransferLeadership(ctx, &pb.TransferLeadershipRequest{NodeId: "n9"})
	rpctest.WantError(t, err, codes.NotFound, autoscaling.NotFound)
}

func TestTheLeaderRecordsTheRolesOfNodes(t *testing.T) {
	c := rpctest.Start(t, 2)
	api := c.Nodes[1].Clients() // forwarded
	ctx := context.Background()
	role := func() autoscaling.SuffrageWish {
		n := c.Nodes[0].View().Node("n4")
		if n == nil {
			return "none"
		}
		return n.Wish
	}
	rpctest.OK[*pb.ClusterStatus](t)(api.AddNode(ctx, &pb.AddNodeRequest{NodeId: "n4", RaftAddress: "n4:7490", ValidateOnly: true}))
	if role() != "none" {
		t.Error("a dry run added a node")
	}
	for _, step := range []struct {
		change func() (*pb.ClusterStatus, error)
		want   autoscaling.SuffrageWish
	}{
		{func() (*pb.ClusterStatus, error) {
			return api.AddNode(ctx, &pb.AddNodeRequest{NodeId: "n4", RaftAddress: "n4:7490"})
		}, autoscaling.WishVoter},
		{func() (*pb.ClusterStatus, error) { return api.DemoteNode(ctx, &pb.DemoteNodeRequest{NodeId: "n4"}) }, autoscaling.WishNonvoter},
		{func() (*pb.ClusterStatus, error) { return api.PromoteNode(ctx, &pb.PromoteNodeRequest{NodeId: "n4"}) }, autoscaling.WishVoter},
		{func() (*pb.ClusterStatus, error) { return api.RemoveNode(ctx, &pb.RemoveNodeRequest{NodeId: "n4"}) }, autoscaling.WishRemoved},
	} {
		rpctest.OK[*pb.ClusterStatus](t)(step.change())
		if role() != step.want {
			t.Errorf("role %s, want %s", role(), step.want)
		}
	}
}

func TestFinalizingAnUpgradeReturnsTheLevels(t *testing.T) {
	c := rpctest.Start(t, 2)
	api := c.Nodes[1].Clients() // forwarded
	s := rpctest.OK[*pb.ClusterStatus](t)(api.FinalizeUpgrade(t.Context(), &pb.FinalizeUpgradeRequest{}))
	if s.GetStateLevel() != fsm.StateLevel || s.GetNodes()[1].GetStateLevel() != fsm.StateLevel {
		t.Errorf("the status is %v", s)
	}
}

func TestTimeIsSetByTheLeaderAndRecorded(t *testing.T) {
	c := rpctest.Start(t, 2)
	api := c.Nodes[1].Clients() // forwarded
	ctx := context.Background()
	if s := rpctest.OK[*pb.SetTimeResponse](t)(api.SetTime(ctx, &pb.SetTimeRequest{})); s.GetChanged() {
		t.Error(s)
	}
	c.Ahead.Store(int64(10 * 24 * time.Hour))
	findings := rpctest.OK[*pb.ListFindingsResponse](t)(api.ListFindings(ctx, &pb.ListFindingsRequest{Parent: "namespaces/default"})).GetFindings()
	if len(findings) != 1 || findings[0].GetKind() != "TIME_AHEAD" || findings[0].GetSeverity() != pb.Finding_ERROR || findings[0].GetCommand() != "asctl cluster set-time" {
		t.Error(findings)
	}
	if s := rpctest.OK[*pb.ClusterStatus](t)(api.GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})); s.GetTimeAhead().AsDuration() != 10*24*time.Hour {
		t.Error(s)
	}
	rpctest.OK[*pb.SetTimeResponse](t)(api.SetTime(ctx, &pb.SetTimeRequest{ValidateOnly: true}))
	if c.Nodes[0].View().TimeSets() != 0 {
		t.Error("a dry run set it")
	}
	s := rpctest.OK[*pb.SetTimeResponse](t)(api.SetTime(ctx, &pb.SetTimeRequest{}))
	if !s.GetChanged() || s.GetBefore().AsTime().Sub(s.GetTime().AsTime()) != 10*24*time.Hour {
		t.Error(s)
	}
	v := c.Nodes[0].View()
	for e := range v.Events(v.LastEvent() - 1) {
		if e.Type != autoscaling.EventTimeSet || v.TimeSets() != 1 {
			t.Error(e)
		}
	}
}

package rpc_test

import (
	"slices"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestManyElementsCountAsTheirMemory(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	api := pb.NewGroupServiceClient(unreading(t, n))
	g := &pb.Group{MaxSize: new(int32(1)), Conditions: slices.Repeat([]*pb.Condition{{}}, 6000)}
	create := &pb.CreateGroupRequest{Parent: rpctest.Namespace, GroupId: "g", Group: g}
	if err := n.Server.HoldRequest(63 << 20); err != nil {
		t.Fatal(err)
	}
	_, err := api.CreateGroup(t.Context(), create)
	rpctest.WantError(t, err, codes.ResourceExhausted, autoscaling.LimitExceeded)
	n.Server.ReleaseRequest(63 << 20)
	rpctest.OK[*pb.Group](t)(api.CreateGroup(t.Context(), create))
	if held := n.Server.HeldBytes(); held != 0 {
		t.Errorf("%d bytes are still held", held)
	}
}

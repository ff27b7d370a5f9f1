package rpc_test

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAnInstanceRemovesOnlyItselfAndOnlyWithADeadline(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth)
	api, admin := rpctest.NewClients(c.Nodes[0].Server.Channel()), as("admin@*")
	names, tokens := createInstances(t, c, api, admin)
	self, own, hour := bearing(tokens[0]), names[:1], durationpb.New(time.Hour)
	for _, step := range []struct {
		name string
		req  *pb.RemoveInstancesRequest
		code codes.Code
	}{
		{"another instance", &pb.RemoveInstancesRequest{Instances: names[1:], Within: hour}, codes.PermissionDenied},
		{"itself and another one", &pb.RemoveInstancesRequest{Instances: names, Within: hour}, codes.PermissionDenied},
		{"without a deadline", &pb.RemoveInstancesRequest{Instances: own}, codes.PermissionDenied},
		{"with a decrement", &pb.RemoveInstancesRequest{Instances: own, Within: hour, DecrementDesired: true}, codes.PermissionDenied},
		{"with force", &pb.RemoveInstancesRequest{Instances: own, Within: hour, Force: true}, codes.InvalidArgument},
		{"in the past", &pb.RemoveInstancesRequest{Instances: own, Within: durationpb.New(-time.Second)}, codes.InvalidArgument},
		{"in a dry run", &pb.RemoveInstancesRequest{Instances: own, Within: hour, ValidateOnly: true}, codes.OK},
		{"itself", &pb.RemoveInstancesRequest{Instances: own, Within: hour}, codes.OK},
	} {
		step.req.Parent = app
		_, err := api.RemoveInstances(self, step.req)
		i := rpctest.OK[*pb.Instance](t)(api.GetInstance(admin, &pb.GetInstanceRequest{Name: names[0]}))
		if status.Code(err) != step.code || (i.GetRemovalDeadline() != nil) != (step.name == "itself") {
			t.Errorf("%s: %v; its deadline is %v", step.name, err, i.GetRemovalDeadline())
		}
	}
	_, err := api.RemoveInstances(as("viewer@default"), &pb.RemoveInstancesRequest{Parent: app, Instances: names[1:], Within: hour})
	if status.Code(err) != codes.PermissionDenied {
		t.Errorf("a viewer gets %v", err)
	}
}

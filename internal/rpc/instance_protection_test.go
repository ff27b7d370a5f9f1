package rpc_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAnInstanceProtectsOnlyItself(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth)
	api, operator := rpctest.NewClients(c.Nodes[0].Server.Channel()), as("operator@default")
	names, tokens := createInstances(t, c, api, as("admin@*"))
	self, own, other, hour := bearing(tokens[0]), names[:1], names[1:], durationpb.New(time.Hour)
	for _, step := range []struct {
		name               string
		caller             context.Context
		instances          []string
		protect            bool
		expireAfter        *durationpb.Duration
		code               codes.Code
		protected, expires bool // of the first instance afterwards
	}{
		{"another instance", self, other, true, hour, codes.PermissionDenied, false, false},
		{"itself and another one", self, names, true, hour, codes.PermissionDenied, false, false},
		{"without an end", self, own, true, nil, codes.InvalidArgument, false, false},
		{"itself", self, own, true, hour, codes.OK, true, true},
		{"an end of no protection", self, own, false, hour, codes.InvalidArgument, true, true},
		{"the job is done", self, own, false, nil, codes.OK, false, false},
		{"an operator protects both", operator, names, true, nil, codes.OK, true, false},
		{"lifting that", self, own, false, nil, codes.PermissionDenied, true, false},
		{"lifting that of the other one", self, other, false, nil, codes.PermissionDenied, true, false},
		{"the next job", self, own, true, hour, codes.OK, true, false},
		{"that job is done", self, own, false, nil, codes.OK, true, false},
		{"the operator sets an end", operator, own, true, hour, codes.OK, true, true},
	} {
		_, err := api.SetInstanceProtection(step.caller, &pb.SetInstanceProtectionRequest{
			Parent: app, Instances: step.instances, Protected: step.protect, ExpireAfter: step.expireAfter,
		})
		i := rpctest.OK[*pb.Instance](t)(api.GetInstance(self, &pb.GetInstanceRequest{Name: names[0]}))
		if status.Code(err) != step.code || i.GetProtected() != step.protected || (i.GetProtectionExpireTime() != nil) != step.expires {
			t.Errorf("%s: %v; protected %t until %v", step.name, err, i.GetProtected(), i.GetProtectionExpireTime())
		}
	}
}

package rpc_test

import (
	"context"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestTheEditorOfAGroupReachesOnlyItsConfiguration(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth)
	api := rpctest.NewClients(c.Nodes[0].Server.Channel())
	const configurations = rpctest.Namespace + "/configurations/"
	create := func(ctx context.Context, group, configuration string) error {
		_, err := api.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: rpctest.Namespace, GroupId: group, Group: &pb.Group{
			MaxSize: new(int32(1)), Configuration: &pb.Group_ConfigurationReference{Name: configuration},
		}})
		return err
	}
	for _, id := range []string{"app", "billing", "common", "unused", "new"} {
		rpctest.OK[*pb.Configuration](t)(api.CreateConfiguration(as("admin@*"), &pb.CreateConfigurationRequest{
			Parent: rpctest.Namespace, ConfigurationId: id, Configuration: rpctest.SimConfiguration(),
		}))
	}
	for group, configuration := range map[string]string{"shop": "app", "billing": "billing", "a": "common", "b": "common"} {
		if err := create(as("admin@*"), group, configuration); err != nil {
			t.Fatal(err)
		}
	}
	get := func(ctx context.Context, id string) error {
		_, err := api.GetConfiguration(ctx, &pb.GetConfigurationRequest{Name: configurations + id})
		return err
	}
	versions := func(ctx context.Context, id string) error {
		_, err := api.ListConfigurationVersions(ctx, &pb.ListConfigurationVersionsRequest{Parent: configurations + id})
		return err
	}
	set := func(field string) func(context.Context, string) error {
		return func(ctx context.Context, id string) error {
			_, err := api.UpdateConfiguration(ctx, &pb.UpdateConfigurationRequest{
				Configuration: &pb.Configuration{Name: configurations + id, Image: "v2", Provider: "local"},
				UpdateMask:    &fieldmaskpb.FieldMask{Paths: []string{field}},
			})
			return err
		}
	}
	name := func(ctx context.Context, id string) error {
		_, err := api.UpdateGroup(ctx, &pb.UpdateGroupRequest{Group: &pb.Group{
			Name: rpctest.Namespace + "/groups/shop", Configuration: &pb.Group_ConfigurationReference{Name: id},
		}})
		return err
	}
	createNew := func(ctx context.Context, id string) error { return create(ctx, "new", id) }
	for n, test := range []struct {
		grant   string
		call    func(context.Context, string) error
		id      string
		allowed bool
	}{
		{"editor@default/shop", get, "app", true},
		{"editor@default/shop", versions, "app", true},
		{"editor@default/shop", set("image"), "app", true},
		{"editor@default/shop", set("provider"), "app", false},
		{"editor@default/shop", set("provider_config"), "app", false},
		{"editor@default/shop", get, "billing", false},
		{"editor@default/shop", versions, "billing", false},
		{"editor@default/shop", set("image"), "billing", false},
		{"editor@default/shop", get, "unused", false},
		{"editor@default/shop", get, "missing", false},
		{"editor@default/shop", name, "app", true},
		{"editor@other/shop", get, "app", false},
		{"viewer@default/shop", get, "app", false},
		{"editor@default/app", get, "app", false}, // its name, but another group's configuration
		{"editor@default/a", get, "common", true},
		{"editor@default/a", set("image"), "common", false},
		{"editor@default/a+b", set("image"), "common", true},
		{"editor@default/new", createNew, "new", false},
		// It may name any configuration, but gains no right by that, and takes none away.
		{"editor@default/shop", name, "billing", true},
		{"editor@default/shop", get, "billing", false},
		{"editor@default/billing", set("image"), "billing", true},
		{"editor@default/shop", name, "unused", true},
		{"editor@default/shop", set("image"), "unused", false},
		{"editor@default", name, "app", true},
		{"editor@default/shop", set("image"), "app", true},
	} {
		err := test.call(as(test.grant), test.id)
		denied := status.Code(err) == codes.PermissionDenied && strings.Contains(err.Error(), "scope")
		if test.allowed && err != nil || !test.allowed && !denied {
			t.Errorf("case %d, %s on %s: %v", n, test.grant, test.id, err)
		}
	}
}

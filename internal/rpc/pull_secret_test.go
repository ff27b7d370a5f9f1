package rpc_test

import (
	"context"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAPullSecretFollowsTheRulesOfSecrets(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth, withMasterKey)
	api, editor, limited := rpctest.NewClients(c.Nodes[0].Server.Channel()), as("editor@default"), as("editor@default/web")
	rpctest.OK[*pb.Secret](t)(api.SetSecret(editor, &pb.SetSecretRequest{Name: dbSecret, Value: []byte("a:b")}))
	rpctest.OK[*pb.Configuration](t)(api.CreateConfiguration(editor, &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "web", Configuration: &pb.Configuration{Provider: "sim"},
	}))
	rpctest.OK[*pb.Group](t)(api.CreateGroup(editor, &pb.CreateGroupRequest{
		Parent: rpctest.Namespace, GroupId: "web", Group: &pb.Group{
			MinSize: new(int32(0)), MaxSize: new(int32(1)), Configuration: &pb.Group_ConfigurationReference{Name: "web"},
		},
	}))
	update := func(ctx context.Context, image, secret, refusal string) {
		t.Helper()
		_, err := api.UpdateConfiguration(ctx, &pb.UpdateConfigurationRequest{
			Configuration: &pb.Configuration{
				Name: rpctest.Namespace + "/configurations/web", Image: image, ImagePullSecret: secret,
			},
			UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"image", "image_pull_secret"}},
		})
		if (err == nil) != (refusal == "") {
			t.Fatalf("%s with %q: %v; want %q", image, secret, err, refusal)
		}
		if err != nil && !strings.Contains(err.Error(), refusal) {
			t.Errorf("%s with %q: %v; want %q", image, secret, err, refusal)
		}
	}
	update(editor, "team/web:1", "a:b", "not its value")
	update(editor, "team/web:1", "none", "none")
	update(limited, "team/web:1", "none", "cannot set image_pull_secret")
	update(limited, "team/web:1", "db", "cannot set image_pull_secret")
	update(editor, "team/web:1", "db", "")
	update(limited, "docker.io/team/web:2", "db", "")
	for _, image := range []string{"r.test/web", "docker.io:5000/web", "localhost/web", "Team/web", "docker.io.test/web"} {
		update(limited, image, "db", "cannot change the image's registry")
	}
	_, err := api.DeleteSecret(editor, &pb.DeleteSecretRequest{Name: dbSecret})
	rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.InUse)
	update(limited, "r.test/web", "", "")
	update(limited, "r.test/web", "db", "cannot set image_pull_secret")
	_, err = api.UpdateConfiguration(limited, &pb.UpdateConfigurationRequest{
		Configuration: &pb.Configuration{Name: rpctest.Namespace + "/configurations/web", DefaultVersion: 2},
		UpdateMask:    &fieldmaskpb.FieldMask{Paths: []string{"default_version"}},
	})
	rpctest.WantError(t, err, codes.PermissionDenied, autoscaling.PermissionDenied)
}

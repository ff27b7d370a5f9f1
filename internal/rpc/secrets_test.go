package rpc_test

import (
	"context"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const dbSecret = rpctest.Namespace + "/secrets/db"

func withMasterKey(cfg *rpctest.Config) {
	cfg.V1.Keys = &secret.Keyring{}
	_ = cfg.V1.Keys.Set(strings.Repeat("k", 32))
}

func TestSecretsAreRefusedWithAReason(t *testing.T) {
	ctx, set := context.Background(), &pb.SetSecretRequest{Name: dbSecret, Value: []byte("planted"), RequestId: "once"}
	_, err := rpctest.Start(t, 1).Nodes[0].Clients().SetSecret(ctx, set)
	if st := rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.DependencyMissing); !strings.Contains(st.Message(), "/dev/urandom") {
		t.Errorf("without a key: %v", err)
	}
	c := rpctest.Start(t, 1, withMasterKey)
	api := c.Nodes[0].Clients()
	create := &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "web", Configuration: &pb.Configuration{Provider: "sim", SecretEnv: map[string]string{"A": "db"}},
	}
	_, err = api.CreateConfiguration(ctx, create)
	rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.DependencyMissing)

	for range 2 {
		if s := rpctest.OK[*pb.Secret](t)(api.SetSecret(ctx, set)); s.Version != 1 {
			t.Errorf("a repeated request made version %d", s.Version)
		}
	}
	_, err = api.SetSecret(ctx, &pb.SetSecretRequest{Name: dbSecret, Value: []byte("other"), RequestId: "once"})
	rpctest.WantError(t, err, codes.AlreadyExists, autoscaling.IdempotencyMismatch)
	for _, value := range []string{"", "planted\x00", "planted\xff", strings.Repeat("planted", 10_000)} {
		_, err = api.SetSecret(ctx, &pb.SetSecretRequest{Name: dbSecret, Value: []byte(value)})
		if st := rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument); strings.Contains(st.Message(), "planted") {
			t.Errorf("the error has the value: %v", err)
		}
	}
	for body, want := range map[string]int{`{"value": "planted!"}`: 400, `{"value": planted}`: 400, `{"value": "cGxhbnRlZA=="}`: 200} {
		r := c.Nodes[0].REST("PUT", "/v1/"+dbSecret, strings.NewReader(body))
		if text := r.Body.String(); r.Code != want || strings.Contains(text, "planted") || strings.Contains(text, "cGxh") {
			t.Errorf("%s: %d %s", body, r.Code, text)
		}
	}
	for _, call := range [][2]string{{"GET", dbSecret}, {"GET", rpctest.Namespace + "/secrets"}, {"DELETE", dbSecret + "?validateOnly=true"}} {
		if r := c.Nodes[0].REST(call[0], "/v1/"+call[1], nil); r.Code != 200 || strings.Contains(r.Body.String(), "cGxh") {
			t.Errorf("%s: %d %s", call, r.Code, r.Body)
		}
	}
	rpctest.OK[*pb.Configuration](t)(api.CreateConfiguration(ctx, create))
	_, err = api.DeleteSecret(ctx, &pb.DeleteSecretRequest{Name: dbSecret})
	rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.InUse)

	rpctest.OK[*pb.Namespace](t)(api.CreateNamespace(ctx, &pb.CreateNamespaceRequest{NamespaceId: "a", Namespace: &pb.Namespace{}}))
	rpctest.OK[*pb.Secret](t)(api.SetSecret(ctx, &pb.SetSecretRequest{Name: "namespaces/a/secrets/db", Value: []byte("x")}))
	_, err = api.DeleteNamespace(ctx, &pb.DeleteNamespaceRequest{Name: "namespaces/a"})
	rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.InUse)
	if _, err = api.DeleteSecret(ctx, &pb.DeleteSecretRequest{Name: "namespaces/a/secrets/db"}); err == nil {
		_, err = api.DeleteNamespace(ctx, &pb.DeleteNamespaceRequest{Name: "namespaces/a"})
	}
	if err != nil {
		t.Errorf("an unused secret and then its namespace are deleted: %v", err)
	}
}

func TestAGrantForAGroupReachesNoFurtherSecret(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth, withMasterKey)
	api, editor, limited := rpctest.NewClients(c.Nodes[0].Server.Channel()), as("editor@default"), as("editor@default/web")
	rpctest.OK[*pb.Secret](t)(api.SetSecret(editor, &pb.SetSecretRequest{Name: dbSecret, Value: []byte("x")}))
	for id, secrets := range map[string]map[string]string{"web": {"A": "db"}, "other": {"A": "db", "B": "db"}} {
		rpctest.OK[*pb.Configuration](t)(api.CreateConfiguration(editor, &pb.CreateConfigurationRequest{
			Parent: rpctest.Namespace, ConfigurationId: id, Configuration: &pb.Configuration{Provider: "sim", SecretEnv: secrets},
		}))
	}
	rpctest.OK[*pb.Group](t)(api.CreateGroup(editor, &pb.CreateGroupRequest{Parent: rpctest.Namespace, GroupId: "web", Group: &pb.Group{
		MinSize: new(int32(0)), MaxSize: new(int32(1)), Configuration: &pb.Group_ConfigurationReference{Name: "web"},
	}}))
	_, err := api.SetSecret(limited, &pb.SetSecretRequest{Name: dbSecret, Value: []byte("y")})
	rpctest.WantError(t, err, codes.PermissionDenied, autoscaling.PermissionDenied)
	update := func(ctx context.Context, path string, m *pb.Configuration) error {
		m.Name = rpctest.Namespace + "/configurations/web"
		_, err := api.UpdateConfiguration(ctx, &pb.UpdateConfigurationRequest{Configuration: m, UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{path}}})
		return err
	}
	err = update(limited, "secret_env", &pb.Configuration{SecretEnv: map[string]string{"A": "db", "B": "db"}})
	if st := rpctest.WantError(t, err, codes.PermissionDenied, autoscaling.PermissionDenied); !strings.Contains(st.Message(), "cannot add B") {
		t.Errorf("an added secret is refused with: %v", err)
	}
	if err := update(limited, "image", &pb.Configuration{Image: "web:2"}); err != nil {
		t.Errorf("a new version with the same secrets: %v", err)
	}
	other := &pb.UpdateGroupRequest{
		Group:      &pb.Group{Name: rpctest.Web, Configuration: &pb.Group_ConfigurationReference{Name: "other"}},
		UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"configuration"}},
	}
	_, err = api.UpdateGroup(limited, other)
	rpctest.WantError(t, err, codes.PermissionDenied, autoscaling.PermissionDenied)
	rpctest.OK[*pb.Group](t)(api.UpdateGroup(editor, other))
	// A rollback does not bring back a secret that was withdrawn.
	back := &pb.UpdateGroupRequest{Group: &pb.Group{
		Name: rpctest.Web, Configuration: &pb.Group_ConfigurationReference{Name: "web"}, Rollout: &pb.Rollout{OnChange: pb.Rollout_REFRESH},
	}}
	rpctest.OK[*pb.Group](t)(api.UpdateGroup(editor, back))
	_, err = api.RollbackGroup(limited, &pb.RollbackGroupRequest{Name: rpctest.Web})
	rpctest.WantError(t, err, codes.PermissionDenied, autoscaling.PermissionDenied)
	list := rpctest.OK[*pb.ListSecretsResponse](t)(api.ListSecrets(as("viewer@default"), &pb.ListSecretsRequest{Parent: rpctest.Namespace}))
	if len(list.Secrets) != 1 || strings.Join(list.Secrets[0].Groups, ",") != "web" {
		t.Errorf("a viewer sees %v", list)
	}
}

package rpc_test

import (
	"regexp"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestASecretThatIsNamedByItsValue(t *testing.T) {
	oldKey := strings.Repeat("k", 32)
	newKey := strings.Repeat("n", 32)
	keys := &secret.Keyring{}
	useKeys := func(lines ...string) {
		if err := keys.Set(strings.Join(lines, "\n")); err != nil {
			t.Fatal(err)
		}
	}
	useKeys(oldKey)
	c := rpctest.Start(t, 1, withAuth, func(cfg *rpctest.Config) { cfg.V1.Keys = keys })
	api := rpctest.NewClients(c.Nodes[0].Server.Channel())
	editor := as("editor@default")
	set := func(value string, dryRun bool) *pb.Secret {
		request := &pb.SetSecretRequest{Name: dbSecret, Value: []byte(value), NameByValue: true, ValidateOnly: dryRun}
		return rpctest.OK[*pb.Secret](t)(api.SetSecret(editor, request))
	}

	planned := set("one", true)
	one := set("one", false)
	if one.Name != planned.Name || !regexp.MustCompile(`/db-[0-9a-f]{12}$`).MatchString(one.Name) {
		t.Errorf("the dry run has named %s, and the change %s", planned.Name, one.Name)
	}
	if again := set("one", false); again.Name != one.Name || again.Version != 1 {
		t.Errorf("the same value gives %v", again)
	}
	two := set("two", true)
	if two.Name == one.Name {
		t.Errorf("two values have the name %s", two.Name)
	}

	rpctest.OK[*pb.Secret](t)(api.SetSecret(editor, &pb.SetSecretRequest{Name: one.Name, Value: []byte("by hand")}))
	if restored := set("one", false); restored.Name != one.Name || restored.Version != 3 {
		t.Errorf("after the value was overwritten: %v", restored)
	}

	useKeys(newKey, oldKey)
	if kept := set("one", false); kept.Name != one.Name || kept.KeyId == one.KeyId {
		t.Errorf("with a new master key: %v", kept)
	}
	if set("two", true).Name == two.Name {
		t.Error("the name does not depend on the master key, so that anybody can test guesses")
	}

	guess := &pb.SetSecretRequest{Name: dbSecret, Value: []byte("one"), NameByValue: true, ValidateOnly: true}
	_, err := api.SetSecret(as("viewer@default"), guess)
	rpctest.WantError(t, err, codes.PermissionDenied, autoscaling.PermissionDenied)
	guess.Name = dbSecret + strings.Repeat("x", 49)
	_, err = api.SetSecret(editor, guess)
	rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument)
}

package v1_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// startForHosts returns a node on which each SSH address has an engine of its own.
func startForHosts(t *testing.T, master *secret.Keyring) (*rpctest.Node, pb.HostServiceClient) {
	c := rpctest.Start(t, 1, func(c *rpctest.Config) {
		c.V1.Keys = master
		c.V1.ProbeHost = func(_ context.Context, h *autoscaling.Host, _ bool) error {
			h.Store = h.Added.SSHAddress
			return nil
		}
	})
	return c.Nodes[0], pb.NewHostServiceClient(c.Nodes[0].Conn)
}

func setMasterKeys(t *testing.T, master *secret.Keyring, lines ...string) *secret.Keyring {
	if err := master.Set(strings.Join(lines, "\n")); err != nil {
		t.Fatal(err)
	}
	return master
}

func TestTheSSHKeyOutlivesARotationOfTheMasterKey(t *testing.T) {
	master, old, next := new(secret.Keyring), secret.NewKey(), secret.NewKey()
	_, api := startForHosts(t, master)
	ensure := func() (*pb.HostSshKey, error) {
		return api.EnsureHostSshKey(t.Context(), &pb.EnsureHostSshKeyRequest{})
	}
	key := rpctest.OK[*pb.HostSshKey](t)
	if _, err := ensure(); !strings.Contains(fmt.Sprint(err), "no master-key is set") {
		t.Errorf("without a master key: %v", err)
	}
	setMasterKeys(t, master, old)
	first := key(ensure()).GetPublicKey()
	h := rpctest.OK[*pb.Host](t)(api.CreateHost(t.Context(), &pb.CreateHostRequest{
		Parent: "hosts/sim", HostId: "h1", Host: &pb.Host{Ssh: &pb.Host_Ssh{Address: "10.0.0.1:22", User: "u", HostKey: first}},
	}))
	for _, lines := range [][]string{{next, old}, {next}} {
		if setMasterKeys(t, master, lines...); key(ensure()).GetPublicKey() != first {
			t.Errorf("another key with %d master keys", len(lines))
		}
	}
	setMasterKeys(t, master, secret.NewKey())
	_, err := ensure()
	rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.DependencyMissing)
	rpctest.OK[*pb.Host](t)(api.DeleteHost(t.Context(), &pb.DeleteHostRequest{Name: h.GetName()}))
	if key(ensure()).GetPublicKey() == first {
		t.Error("a key that cannot be opened is handed out")
	}
}

func TestHostsAreAddedOverREST(t *testing.T) {
	n, _ := startForHosts(t, setMasterKeys(t, new(secret.Keyring), secret.NewKey()))
	call := func(method, path, body, want string) {
		t.Helper()
		got := n.REST(method, path, strings.NewReader(body), "Content-Type", "application/json").Body.String()
		if !strings.Contains(got, want) {
			t.Errorf("%s %s %s: no %q in %s", method, path, body, want, got)
		}
	}
	call(http.MethodPost, "/v1/hosts:ensureSshKey", "{}", "restrict,port-forwarding,")
	for _, c := range [][4]string{
		{"h1", "", "10.0.0.1:22", "READY"},
		{"h1", "", "10.0.0.2:22", "--replace"},
		{"h2", "::ffff:10.0.0.1", "10.0.0.2:22", "already the address of host sim/h1"},
		{"h2", "10.0.0.2", "10.0.0.1:22", "already host sim/h1"},
		{"Web_1", "", "10.0.0.2:22", "host_id"},
		{"h2", "", "10.0.0.2", "HOST:PORT"},
		{"h2", "0.0.0.0", "10.0.0.2:22", "one IP address"},
		{"h2", "", "h2.test:22", "one IP address"},
		{"h2", "", "192.0.2.1:22", "private network"},
		{"h2", "", "[2001:db8::1]:22", "private network"},
		{"h2&allowPublicAddress=true", "", "192.0.2.1:22", "READY"},
		{"h3", "", "100.64.0.1:22", "READY"},
		{"h4", "", "[fd00::1]:22", "READY"},
	} {
		call(http.MethodPost, "/v1/hosts/sim?hostId="+c[0], fmt.Sprintf(
			`{"address": %q, "ssh": {"address": %q, "user": "u", "hostKey": %q}}`, c[1], c[2], n.View().Cluster().SSHKey.Public), c[3])
	}
	call(http.MethodPost, "/v1/hosts/sim?hostId=h5", "{}", "ssh.host_key")
	call(http.MethodDelete, "/v1/hosts/sim/h1", "", "it is being removed")
	call(http.MethodGet, "/v1/hosts/sim/h1", "", "does not exist")
}

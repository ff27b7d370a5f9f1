package server

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/tier"
)

// startPebble starts an authority for which only shop.test exists, with its port 80 at the address.
func startPebble(ctx context.Context, t *testing.T, plain string) (*builtin.ACME, *lockedBuffer) {
	contracttest.NeedProgram(t, "pebble", "pebble")
	contracttest.NeedProgram(t, "dnsmasq", "dnsmasq-base")
	log := new(lockedBuffer)
	start := func(address, program string, args ...string) {
		cmd := exec.CommandContext(ctx, program, args...)
		cmd.Env, cmd.Stdout = []string{"PEBBLE_VA_NOSLEEP=1"}, log
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { cmd.Wait() })
		await(t, ctx, program+" listens", func() bool {
			conn, err := net.Dial("tcp", address)
			return err == nil && conn.Close() == nil
		})
	}
	dns, config := freeAddress(t), filepath.Join(t.TempDir(), "pebble.json")
	dnsHost, dnsPort, _ := net.SplitHostPort(dns)
	host, port, _ := net.SplitHostPort(plain)
	start(dns, "dnsmasq", "-d", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--bind-interfaces",
		"--listen-address="+dnsHost, "--port="+dnsPort, "--local=/test/", "--host-record=shop.test,"+host)
	cert, key := contracttest.Certificate(t)
	address := freeAddress(t)
	os.WriteFile(config, fmt.Appendf(nil, `{"pebble": {"listenAddress": %q, "certificate": %q, "privateKey": %q,
		"httpPort": %s, "retryAfter": {"authz": 1, "order": 1}}}`, address, cert, key, port), 0o600)
	start(address, "pebble", "-config", config, "-dnsserver", dns)
	return &builtin.ACME{Directory: "https://" + address + "/dir", CAFile: cert, Email: "ops@shop.test"}, log
}

func TestACertificateFromPebbleOutlastsARestoreAndATakeOver(t *testing.T) {
	tier.Real(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	plain := clustertest.FreeAddress(t) // freeAddress would return it again
	authority, log := startPebble(ctx, t, plain)
	t.Setenv("TEST_MASTER_KEY", secret.NewKey())
	start := func() (*Node, func()) {
		c := dev(t)
		c.MasterKey.Env = "TEST_MASTER_KEY"
		changePool(c, func(p *builtin.PoolConfig) { p.TLS, p.RedirectFrom = &builtin.TLS{ACME: authority}, plain })
		n, stop := runNode(t, c)
		waitForReadyz(t, c, func(text string) bool { return strings.HasPrefix(text, "200\n") })
		return n, stop
	}
	n, stop := start()
	defer func() {
		if t.Failed() {
			t.Log(log)
		}
	}()
	serves := func() bool {
		config := &tls.Config{ServerName: "shop.test", InsecureSkipVerify: true}
		conn, err := tls.Dial("tcp", n.outside.edges["edge"].Server.Addr("web"), config)
		return err == nil && conn.Close() == nil && conn.ConnectionState().PeerCertificates[0].VerifyHostname("shop.test") == nil
	}
	empty, conn, header := n.cluster.View(), connect(t, n.config), metadata.MD{}
	_, err := pb.NewGroupServiceClient(conn).CreateGroup(ctx, &pb.CreateGroupRequest{
		Parent: "namespaces/default", GroupId: "web", Group: &pb.Group{MaxSize: new(int32(1)), Balancers: []*pb.Group_Balancer{
			{Provider: "edge", Pool: "web", Port: 80, Hostnames: []string{"shop.test", "typo.test", "*.wild.test"}},
		}},
	}, grpc.Header(&header))
	if got := fmt.Sprint(header[rpc.HeaderWarning]); !strings.Contains(got, "certificate for *.wild.test]") {
		t.Fatalf("warnings: %s, %v", got, err)
	}
	await(t, ctx, "the certificate is served", serves)
	await(t, ctx, "only the other order is reported", func() bool {
		got, _ := pb.NewDecisionServiceClient(conn).ListFindings(ctx, &pb.ListFindingsRequest{Parent: "namespaces/default"})
		return strings.Contains(got.String(), "CERTIFICATE_ORDER_FAILING") && !strings.Contains(got.String(), "shop.test")
	})
	saved, state := n.cluster.View(), new(bytes.Buffer)
	saved.Encode(state)
	if !strings.Contains(state.String(), "BEGIN CERTIFICATE") || strings.Contains(state.String(), "PRIVATE KEY") {
		t.Error("the state lacks the certificate, or shows a key")
	}
	if err := n.cluster.ReplaceState(ctx, upkeep.Restore(empty)); err != nil || n.cluster.View().Certificate("shop.test") == nil {
		t.Errorf("a restore loses the certificate: %v", err)
	}
	stop()
	n, _ = start()
	if err := n.cluster.ReplaceState(ctx, upkeep.TakeOver(saved, nil)); err != nil {
		t.Fatal(err)
	}
	await(t, ctx, "the backup's certificate is served", serves)
	if n.cluster.View().ACMEAccount(authority.Directory) == nil || strings.Count(log.String(), "Issued certificate") != 1 {
		t.Errorf("the account is lost, or not one certificate was issued: %s", log)
	}
}

func TestANodeWithoutALeaderServesItsSavedCertificates(t *testing.T) {
	certFile, keyFile := contracttest.Certificate(t)
	chain, _ := os.ReadFile(certFile)
	key, _ := os.ReadFile(keyFile)
	keys, w, dir := new(secret.Keyring), controltest.New(), t.TempDir()
	keys.Set(secret.NewKey())
	sealed, _ := keys.Seal("certificates/own", key)
	c := &autoscaling.Certificate{ID: "own", Chain: chain, Key: autoscaling.CertificateKey{KeyID: sealed.KeyID, Sealed: sealed.Box}}
	w.Write(func(tx *fsm.Tx) { tx.PutCertificate(c) })
	bubble.Test(t, func(t *testing.T) {
		r := restart(t, dir, cluster.Start{Directory: "d", Number: 1}, w.Machine)
		r.caughtUp.Store(true)
		time.Sleep(time.Second)
		r.stop()
		r = restart(t, dir, cluster.Start{Directory: "d", Number: 2}, fsm.NewMachine())
		time.Sleep(time.Minute)
		r.stop()
		for _, r.certificates.keys = range []*secret.Keyring{keys, nil} { // the master key comes late, and is removed again
			err := r.certificates.publish()
			missing := r.edges["edge"].Server.HostnamesToOrder("web", []string{"127.0.0.1"}, time.Now())
			if len(missing) > 0 || (err != nil) != (r.certificates.keys == nil) {
				t.Errorf("without a certificate: %v, %v", missing, err)
			}
		}
	})
}

package cluster_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// tlsCommand runs asctl tls in a directory with a certificate authority.
func tlsCommand(t *testing.T, dir string, args ...string) {
	t.Helper()
	c := exec.Command(asctl(), append([]string{"tls"}, args...)...)
	c.Args = append(c.Args, "--dir", dir)
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", c, err, out)
	}
}

// trust returns the settings of a client that trusts the authority and has no certificate.
func trust(t *testing.T, dir string) *tls.Config {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(text)
	return &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS13}
}

func TestAClusterWithCertificates(t *testing.T) {
	tier.Real(t)
	dir := filepath.Join(t.TempDir(), "pki")
	tlsCommand(t, dir, "init", "--cluster", "main")
	for _, id := range []string{"n1", "n2", "n3"} {
		tlsCommand(t, dir, "issue", "node", id)
	}
	tlsCommand(t, dir, "issue", "client", "alice", "--grant", "admin@*")
	files := fmt.Sprintf("tls: {cert-file: %[1]s/{{.ID}}.pem, key-file: %[1]s/{{.ID}}-key.pem, ca-file: %[1]s/ca.pem, client-certificates: optional}\n"+
		"audit-file: {{.Data}}/audit.jsonl\n", dir)
	config := trust(t, dir)
	alice, err := tls.LoadX509KeyPair(filepath.Join(dir, "alice.pem"), filepath.Join(dir, "alice-key.pem"))
	if err != nil {
		t.Fatal(err)
	}
	config.Certificates = []tls.Certificate{alice}
	w := start(t, nodes.Options{Providers: files + simProviders(0), TLS: config})
	endSlowCallers := w.beginSlowly(config)
	t.Setenv("AS_CACERT", filepath.Join(dir, "ca.pem"))
	if out, code := w.asctl("group", "list"); code != 5 || !strings.Contains(out, "needs a token or a client certificate") {
		t.Errorf("without credentials: exit code %d: %s", code, out)
	}
	firstSecret := w.useFirstToken(w.Nodes[0])
	w.revokesEverywhere()

	w.expectDone("configuration", "create", "web", "--provider", "sim")
	w.expectDone("group", "create", "web", "--min", "1", "--max", "5", "--configuration", "web", "--wait")
	leader := w.leader()
	for i, n := range w.Followers(leader) { // they forward the call
		w.expectDone("group", "set-desired", "web", fmt.Sprint(i+2), "--wait", "--addr", n.GRPC)
	}
	for _, n := range w.Nodes {
		for port, address := range map[string]string{"gRPC": n.GRPC, "HTTP": n.HTTP, "Raft": n.Raft} {
			refusesOldTLSAndPlainText(t, port, address, config)
		}
	}
	w.expectDone("cluster", "status", "--addr", leader.GRPC, "--tls-server-name", leader.ID+".node.main.as")
	w.eventually("a handshake ends in time, and asctl names the mismatch", func() error {
		out, code := w.asctl("cluster", "status", "--tls-server-name", "other", "--timeout", "300ms")
		if code == 0 {
			t.Fatalf("a server without the expected name is accepted: %s", out)
		}
		return errorIf(!strings.Contains(out, "not other"), out)
	})
	w.keepsSecrets(dir, firstSecret)
	w.replaceCertificates(dir, config)

	endSlowCallers()

	leader.Kill()
	w.expectDone("group", "set-desired", "web", "4", "--wait")
	if out, code := w.command(asserver(), "auth-reset", "--data-dir", leader.Data); code != 0 || !strings.Contains(out, "asctl auth bootstrap") {
		t.Errorf("auth-reset: exit code %d: %s", code, out)
	}
	w.restart()
	w.useFirstToken(leader)
	w.askAlone(leader, trust(t, dir))
}

// beginSlowly begins a TLS handshake with each port, and the headers of a request over HTTP, and never continues them. The
// function that it returns waits until the node has given them up.
func (w *world) beginSlowly(config *tls.Config) (end func()) {
	w.Helper()
	const longest = 12 * time.Second // gRPC and HTTP wait for 10 s
	began, conns := time.Now(), map[string]net.Conn{}
	n := w.Nodes[0]
	for port, address := range map[string]string{"gRPC": n.GRPC, "HTTP": n.HTTP, "Raft": n.Raft} {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			_, err = conn.Write([]byte{22, 3, 1, 2, 0, 1}) // the begin of a ClientHello of 512 bytes
		}
		if err != nil {
			w.Fatal(err)
		}
		conns["a handshake with "+port] = conn
	}
	conn, err := tls.Dial("tcp", n.HTTP, config)
	if err == nil {
		_, err = fmt.Fprint(conn, "GET /livez HTTP/1.1\r\nHost: loc")
	}
	if err != nil {
		w.Fatal(err)
	}
	conns["headers over HTTP"] = conn
	return func() {
		patience := max(longest-time.Since(began), time.Second)
		for what, conn := range conns {
			_ = conn.SetReadDeadline(time.Now().Add(patience))
			if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
				w.Errorf("the node still waits for %s after %s", what, time.Since(began))
			}
			_ = conn.Close()
		}
	}
}

func (w *world) expectDone(args ...string) {
	w.Helper()
	if out, code := w.asctl(args...); code != 0 {
		w.Fatalf("asctl %s: exit code %d: %s", strings.Join(args, " "), code, out)
	}
}

func refusesOldTLSAndPlainText(t *testing.T, port, address string, trusted *tls.Config) {
	t.Helper()
	old := trusted.Clone()
	old.MinVersion, old.MaxVersion = tls.VersionTLS12, tls.VersionTLS12
	old.InsecureSkipVerify = true // the version alone is refused
	if conn, err := tls.Dial("tcp", address, old); err == nil {
		conn.Close()
		t.Errorf("%s speaks TLS 1.2", port)
	} else if !strings.Contains(err.Error(), "protocol version") {
		t.Errorf("%s refuses TLS 1.2 with %v", port, err)
	}
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(patience))
	fmt.Fprint(conn, "GET /v1/cluster HTTP/1.1\r\nHost: localhost\r\n\r\n")
	if answer, _ := io.ReadAll(conn); strings.Contains(string(answer), "200 OK") || strings.Contains(string(answer), "clusterId") {
		t.Errorf("%s responds in the clear: %q", port, answer)
	}
}

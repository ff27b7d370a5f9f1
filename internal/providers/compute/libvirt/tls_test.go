package libvirt

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"os"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/trust/secret"
	"github.com/asctl/as/test/tier"
)

func TestHostsAreReachedWithMutualTLS(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	cert, key := contracttest.Certificate(t)
	other, otherKey := contracttest.Certificate(t)
	address := d.listenTLS(t, cert, key)
	for name, files := range map[string]secret.ClientFiles{
		"known":   {CAFile: cert, CertFile: cert, KeyFile: key},
		"unknown": {CAFile: cert, CertFile: other, KeyFile: otherKey},
	} {
		s := &Settings{Hosts: map[string]Host{testHost: {Zone: "a", URI: "test+tls://" + address + "/default", TLS: files}}}
		s.SetDefaults()
		p, err := s.Open(providers.Dependencies{})
		if err != nil {
			t.Fatal(err)
		}
		l, err := p.List(t.Context(), testHost, "main")
		if name == "known" && (err != nil || l.Store == "") {
			t.Errorf("%+v, error %v", l, err)
		}
		if name == "unknown" {
			contracttest.WantError(t, err, providers.Unavailable, "host v1: connect to libvirt", "refuses the certificate")
		}
		_ = p.(*Provider).Close()
	}
}

// listenTLS accepts connections for the daemon as it would itself, and returns the address.
func (d *simulated) listenTLS(t *testing.T, certFile, keyFile string) string {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		t.Fatal(err)
	}
	authority, err := os.ReadFile(certFile)
	if err != nil {
		t.Fatal(err)
	}
	known := x509.NewCertPool()
	known.AppendCertsFromPEM(authority)
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		Certificates: []tls.Certificate{pair}, ClientCAs: known, ClientAuth: tls.RequireAndVerifyClientCert,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for { // ends when the listener is closed
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go d.forward(conn)
		}
	}()
	return listener.Addr().String()
}

// forward connects a client with the daemon until either of them closes the connection.
func (d *simulated) forward(client net.Conn) {
	defer func() { _ = client.Close() }()
	if _, err := client.Write([]byte{1}); err != nil { // the certificate is good
		return
	}
	daemon, err := net.Dial("unix", d.Path("run/libvirt-sock"))
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(daemon, client) // until the client is gone
		_ = daemon.Close()
	}()
	_, _ = io.Copy(client, daemon) // until the daemon is gone
}

package haproxy_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/providers/contracttest"
)

// The tests of this external package have HAProxy in front of a built-in pool, as a cloud's balancer would be. They are
// here because this package's tests run where HAProxy is installed.

const (
	proxyAddress   = "127.0.0.2"
	visitorAddress = "127.0.0.9"
	readyPath      = "/_as/ready"
	testTimeout    = 20 * time.Second
)

var lastHost atomic.Uint32

func freshHost() string { return fmt.Sprintf("127.83.%d.%d", os.Getpid()%250, lastHost.Add(1)%250+1) }

func soon(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(testTimeout); !holds(); <-time.After(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timeout before %s", what)
		}
	}
}

func startProgram(t *testing.T, handler http.HandlerFunc) *net.TCPAddr {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.Listener.Addr().(*net.TCPAddr)
}

// serveBothPorts runs a pool with HTTPS, whose program responds with what it learns about its client. plain is the address
// that redirects.
func serveBothPorts(t *testing.T, c builtin.PoolConfig) (s *builtin.Server, plain string) {
	t.Helper()
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	program := startProgram(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.Header["X-Forwarded-For"], r.Header["X-Real-Ip"], r.Header["X-Forwarded-Proto"])
	})
	c.Mode = builtin.ModeHTTP
	c.Listen = freshHost() + ":7543"
	c.RedirectFrom = freshHost() + ":7580"
	c.TLS = &builtin.TLS{}
	c.ReadyPath = readyPath
	s, err := builtin.NewServer(builtin.Config{Pools: map[string]builtin.PoolConfig{"web": c}})
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error)
	go func() { ended <- s.Run(t.Context()) }()
	t.Cleanup(func() { <-ended })
	s.SetTargets("web", 1, []providers.Target{{Instance: "i-1", Address: program.IP.String(), Port: int32(program.Port), Weight: 1}})
	s.SetStored(&builtin.Stored{Challenges: map[string]string{"token": "token.proof"}})
	soon(t, "the pool listens", func() bool { return s.Addr("web") != "" })
	return s, c.RedirectFrom
}

// writeCertificate returns a file with a certificate and its key.
func writeCertificate(t *testing.T) string {
	t.Helper()
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	text = append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	file := filepath.Join(t.TempDir(), "site.pem")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func request(line string, headers ...string) string {
	lines := append([]string{line + " HTTP/1.1", "Host: shop.example"}, headers...)
	return strings.Join(lines, "\r\n") + "\r\n\r\n"
}

// ask sends the text as a visitor, with TLS if the address begins with https://. It returns the status and the body of the
// response, or an error's text.
func ask(t *testing.T, address, text string) string {
	t.Helper()
	address, usesTLS := strings.CutPrefix(address, "https://")
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(visitorAddress)}}
	conn, err := dialer.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetDeadline(time.Now().Add(testTimeout))
	if usesTLS {
		conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
	}
	if _, err := io.WriteString(conn, text); err != nil {
		return err.Error()
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return err.Error()
	}
	defer func() { _ = response.Body.Close() }()
	body, _ := io.ReadAll(response.Body)
	return strings.TrimSpace(fmt.Sprint(response.StatusCode, " ", string(body)))
}

// expectAnswer asks again for a while, because a check that is late on a busy machine takes the node out for a moment.
func expectAnswer(t *testing.T, address, text, want string) {
	t.Helper()
	got := ask(t, address, text)
	for end := time.Now().Add(testTimeout); got != want && time.Now().Before(end); {
		<-time.After(50 * time.Millisecond)
		got = ask(t, address, text)
	}
	if got != want {
		t.Errorf("%q: got %q, want %q", text, got, want)
	}
}

package mail

import (
	"bufio"
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
)

const password = "pässword 1"

// server is a running aiosmtpd, with a certificate for 127.0.0.1.
type server struct {
	address   string
	authority string
	lines     *bufio.Reader
}

// received is a message that a server has accepted.
type received struct {
	Hello, From, Content string
	To                   []string
	TLS, LoggedIn        bool
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startServer runs testdata/server.py, which explains the arguments.
func startServer(t *testing.T, mode string, mechanisms ...string) *server {
	t.Helper()
	contracttest.NeedProgram(t, "/usr/bin/aiosmtpd", "python3-aiosmtpd")
	donor := httptest.NewTLSServer(http.NotFoundHandler())
	donor.Close()
	key, err := x509.MarshalPKCS8PrivateKey(donor.TLS.Certificates[0].PrivateKey)
	must(t, err)
	authority := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: donor.Certificate().Raw}))
	file := filepath.Join(t.TempDir(), "server.pem")
	must(t, os.WriteFile(file, append([]byte(authority), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...), 0o600))

	command := exec.Command("/usr/bin/python3", append([]string{"-W", "ignore", "testdata/server.py", mode, file}, mechanisms...)...)
	command.Stderr = os.Stderr
	in, err := command.StdinPipe()
	must(t, err)
	out, err := command.StdoutPipe()
	must(t, err)
	must(t, command.Start())
	t.Cleanup(func() {
		in.Close()
		command.Process.Kill()
		command.Wait()
	})
	lines := bufio.NewReader(out)
	port, err := lines.ReadString('\n')
	must(t, err)
	return &server{address: "127.0.0.1:" + strings.TrimSpace(port), authority: authority, lines: lines}
}

func (s *server) endpoint(scheme string, to ...string) providers.Endpoint {
	return providers.Endpoint{Timeout: time.Minute, Password: password, Mail: &autoscaling.Mail{
		Server: scheme + "://" + s.address, User: "alerts", PasswordSecret: "smtp", CACert: s.authority,
		From: "AS <as@example.com>", To: to,
	}}
}

// anonymous has no login and no authority.
func (s *server) anonymous(to ...string) providers.Endpoint {
	e := s.endpoint("smtp", to...)
	e.Mail.User = ""
	e.Mail.CACert = ""
	return e
}

func (s *server) next(t *testing.T) (r received) {
	t.Helper()
	line, err := s.lines.ReadBytes('\n')
	must(t, err)
	must(t, json.Unmarshal(line, &r))
	return r
}

func dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// distantConn is a connection on loopback that claims to lead to another host.
type distantConn struct{ net.Conn }

func (distantConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)} }

var (
	local   = Client{Dial: dial}
	distant = Client{Dial: func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dial(ctx, address)
		return distantConn{conn}, err
	}}
)

package targetfiles

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

const patience = time.Minute

// nginxConfig serves the pool web on a Unix socket, so that it needs no port.
const nginxConfig = `
daemon off;
pid %[1]s/pid;
error_log %[1]s/error.log;
events {}
http {
  access_log off;
  client_body_temp_path %[1]s/tmp; proxy_temp_path %[1]s/tmp; fastcgi_temp_path %[1]s/tmp;
  uwsgi_temp_path %[1]s/tmp; scgi_temp_path %[1]s/tmp;
  upstream web { include %[1]s/web.conf; }
  server { listen unix:%[1]s/http.sock; location / { proxy_pass http://web; } }
}
`

// caddyConfig does the same.
const caddyConfig = `
{
  admin unix/%[1]s/admin.sock
}
http:// {
  bind unix/%[1]s/http.sock
  reverse_proxy {
    import %[1]s/web.caddy
  }
}
`

// configure writes the configuration of a proxy into a new directory. t.TempDir is too long for the name of a socket.
func configure(t *testing.T, text string) (directory, config string) {
	t.Helper()
	directory, err := os.MkdirTemp("", "proxy")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(directory) })
	if err := os.Chmod(directory, 0o755); err != nil { // nginx's workers are not root
		t.Fatal(err)
	}
	config = filepath.Join(directory, "config")
	if err := os.WriteFile(config, fmt.Appendf(nil, text, directory), 0o600); err != nil {
		t.Fatal(err)
	}
	return directory, config
}

func TestNginxServesTheTargets(t *testing.T) {
	tier.Real(t)
	contracttest.NeedProgram(t, "nginx", "nginx-light")
	directory, config := configure(t, nginxConfig)
	running := filepath.Join(directory, "pid")
	b := open(t, Settings{
		Directory: directory, Format: "nginx",
		ReloadCommand: fmt.Sprintf("test ! -e %s || nginx -c %s -s reload", running, config),
	})
	set(t, b, "web") // nginx must start without targets
	nginx := exec.Command("nginx", "-c", config)
	if err := nginx.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = nginx.Process.Signal(os.Interrupt) // a kill would leave the workers
		_ = nginx.Wait()
	})
	wantServed(t, b, filepath.Join(directory, "http.sock"), "502")
}

func TestCaddyServesTheTargets(t *testing.T) {
	tier.Real(t)
	contracttest.NeedProgram(t, "caddy", "caddy")
	directory, config := configure(t, caddyConfig)
	t.Setenv("HOME", directory) // for what Caddy stores
	admin := filepath.Join(directory, "admin.sock")
	b := open(t, Settings{
		Directory: directory, Format: "caddy",
		ReloadCommand: fmt.Sprintf("test ! -e %s || caddy reload --adapter caddyfile --config %s --address unix/%[1]s", admin, config),
	})
	set(t, b, "web") // Caddy must start without targets
	caddy := exec.Command("caddy", "run", "--adapter", "caddyfile", "--config", config)
	if err := caddy.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = caddy.Process.Kill()
		_ = caddy.Wait()
	})
	wantServed(t, b, filepath.Join(directory, "http.sock"), "503")
}

// wantServed tests that the proxy behind the socket follows the pool. Without targets, it responds with the status.
func wantServed(t *testing.T, b providers.Balancer, socket, without string) {
	t.Helper()
	await(t, socket, without)
	one, two := backend(t, "i-1"), backend(t, "i-2")
	set(t, b, "web", one)
	await(t, socket, "i-1")
	one.Drain = true
	set(t, b, "web", one, two)
	await(t, socket, "i-2")
	set(t, b, "web")
	await(t, socket, without)
}

// backend returns a target that responds with its name.
func backend(t *testing.T, instance string) providers.Target {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, instance) // the client sees what is missing
	}))
	t.Cleanup(s.Close)
	address := s.Listener.Addr().(*net.TCPAddr)
	return providers.Target{Instance: instance, Address: address.IP.String(), Port: int32(address.Port), Weight: 1}
}

// await waits until a series of requests gets only this response, or this status if it is an error.
func await(t *testing.T, socket, want string) {
	t.Helper()
	got := ""
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); <-time.After(10 * time.Millisecond) {
		same := 0
		for range 6 {
			if got = get(socket); got == want {
				same++
			}
		}
		if same == 6 {
			return
		}
	}
	t.Fatalf("not in %s: the response is %q, want %q", patience, got, want)
}

func get(socket string) string {
	client := &http.Client{Timeout: patience, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		},
	}}
	answer, err := client.Get("http://pool/")
	if err != nil {
		return err.Error()
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Sprint(answer.StatusCode)
	}
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

package haproxy

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
)

// quickChecks notices changes soon. "inter" is also the time limit of a check, so a short one fails on a busy computer.
const quickChecks = "inter 1s fastinter 100ms downinter 100ms"

// patience bounds the waits of tests on a busy machine.
const patience = time.Minute

// proxy is a real HAProxy. Its frontends are Unix sockets, so that it needs no ports.
type proxy struct {
	directory string
	command   *exec.Cmd
}

// config has two backends of each mode, and one that cannot have servers at run time. The foreign server is not ours.
const config = `
global
  stats socket %[1]s/admin.sock mode 600 level admin
  stats socket %[1]s/user.sock mode 600 level user
defaults
  timeout connect 5s
  timeout client 60s
  timeout server 60s
listen http
  mode http
  bind unix@%[1]s/http.sock
  option httpchk GET /healthz
  server foreign 127.0.0.1:1 weight 0
listen http-other
  mode http
  bind unix@%[1]s/http-other.sock
  option httpchk GET /healthz
listen tcp
  mode tcp
  bind unix@%[1]s/tcp.sock
listen tcp-other
  mode tcp
  bind unix@%[1]s/tcp-other.sock
backend static
  balance static-rr
`

func startProxy(t testing.TB) *proxy {
	t.Helper()
	p := configure(t, config)
	p.start(t)
	t.Cleanup(p.kill)
	return p
}

// configure writes haproxy.cfg into a new directory, which replaces %[1]s in the text.
func configure(t testing.TB, config string) *proxy {
	t.Helper()
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	directory, err := os.MkdirTemp("", "haproxy") // t.TempDir is too long for the name of a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(directory) })
	text := fmt.Sprintf(config, directory)
	if err := os.WriteFile(filepath.Join(directory, "haproxy.cfg"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return &proxy{directory: directory}
}

func (p *proxy) start(t testing.TB, options ...string) {
	t.Helper()
	p.command = exec.Command("haproxy", append(options, "-db", "-f", filepath.Join(p.directory, "haproxy.cfg"))...)
	if err := p.command.Start(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "haproxy replies", func() bool {
		conn, err := net.Dial("unix", filepath.Join(p.directory, "admin.sock"))
		if err == nil {
			_ = conn.Close()
		}
		return err == nil
	})
}

func (p *proxy) kill() {
	_ = p.command.Process.Kill() // it may have ended
	_ = p.command.Wait()
}

func (p *proxy) signal(t testing.TB, s syscall.Signal) {
	t.Helper()
	if err := p.command.Process.Signal(s); err != nil {
		t.Fatal(err)
	}
}

func (p *proxy) socket() string { return "unix:" + filepath.Join(p.directory, "admin.sock") }

// run runs commands as a person does.
func (p *proxy) run(t testing.TB, commands ...string) string {
	t.Helper()
	path := filepath.Join(p.directory, "admin.sock")
	reply, err := (&process{network: "unix", address: path, log: hclog.NewNullLogger()}).ask(t.Context(), commands...)
	if err != nil {
		t.Fatal(err)
	}
	return reply
}

func (p *proxy) client(frontend string, keepAlive bool) *http.Client {
	return &http.Client{Timeout: patience, Transport: &http.Transport{
		DisableKeepAlives: !keepAlive,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(p.directory, frontend+".sock"))
		},
	}}
}

// get sends a request on a connection of its own and returns the name of the backend that served it, or "".
func (p *proxy) get(t testing.TB, frontend, path string) string {
	t.Helper()
	reply, err := p.client(frontend, false).Get("http://pool" + path)
	if err != nil {
		return "" // in mode tcp
	}
	defer reply.Body.Close()
	return reply.Header.Get("Backend")
}

// traffic returns the instances that serve some of many requests.
func (p *proxy) traffic(t testing.TB, frontend string) []string {
	t.Helper()
	var served []string
	for range 12 {
		if name := p.get(t, frontend, "/"); name != "" {
			served = append(served, name)
		}
	}
	slices.Sort(served)
	return slices.Compact(served)
}

// backend returns a target that responds with its name. The handler may respond first.
func backend(t testing.TB, instance string, handler http.HandlerFunc) providers.Target {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Backend", instance)
		if handler != nil {
			handler(w, r)
		}
	}))
	t.Cleanup(s.Close)
	address := s.Listener.Addr().(*net.TCPAddr)
	return providers.Target{Instance: instance, Address: address.IP.String(), Port: int32(address.Port), Weight: 1}
}

// dead returns a target whose port refuses connections.
func dead(_ *testing.T, instance string) providers.Target {
	return providers.Target{Instance: instance, Address: "127.0.0.1", Port: 1, Weight: 1}
}

// balancerOf returns the balancer of a node for these processes. Each frontend is a pool.
func balancerOf(t testing.TB, processes ...*proxy) *Balancer {
	t.Helper()
	settings := Settings{Pools: map[string]Pool{}}
	for _, p := range processes {
		settings.Sockets = append(settings.Sockets, p.socket())
	}
	for _, name := range []string{"http", "http-other", "tcp", "tcp-other", "static"} {
		settings.Pools[name] = Pool{Backend: name, ServerOptions: quickChecks + " rise 1 fall 1"}
	}
	settings.Pools["missing"] = Pool{Backend: "nowhere"}
	b, err := settings.Open(providers.Dependencies{Logger: hclog.NewNullLogger()})
	if err != nil {
		t.Fatal(err)
	}
	return b.(*Balancer)
}

func term(epoch uint64) providers.Fence {
	return providers.Fence{Cluster: "test", Incarnation: "first", Epoch: epoch}
}

func set(t testing.TB, b *Balancer, epoch uint64, targets ...providers.Target) {
	t.Helper()
	if err := b.SetTargets(t.Context(), term(epoch), "http", providers.TargetSet{Index: 1, Targets: targets}); err != nil {
		t.Fatal(err)
	}
}

func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !holds(); <-time.After(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not in %s: %s", patience, what)
		}
	}
}

func awaitTraffic(t testing.TB, p *proxy, instances ...string) {
	t.Helper()
	eventually(t, fmt.Sprintf("traffic goes to %v", instances), func() bool {
		return slices.Equal(p.traffic(t, "http"), instances)
	})
}

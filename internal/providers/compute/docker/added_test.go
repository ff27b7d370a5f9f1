package docker

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// sshServer runs an sshd for each connection to its port on loopback. Its /run has only the daemon's socket.
type sshServer struct {
	host   providers.Host
	key    ed25519.PrivateKey
	logins atomic.Int32
	last   atomic.Pointer[net.TCPConn]
}

const sshdScript = `mount -t tmpfs tmpfs /run; mkdir -m 755 /run/sshd; ln -s "$1" /run/docker.sock; shift
exec /usr/sbin/sshd -i -f /dev/null -E /dev/null -h "$PWD/pinned" -h "$PWD/other" -o StrictModes=no \
	-o PasswordAuthentication=no -o AuthorizedKeysFile="$PWD/authorized" "$@"`

func orPanic[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func serveSSH(t *testing.T, d *daemon, keyType string, flags ...string) *sshServer {
	contracttest.NeedProgram(t, "sshd", "openssh-server")
	dir, s := t.TempDir(), &sshServer{}
	_, s.key, _ = ed25519.GenerateKey(nil)
	orPanic(exec.Command("ssh-keygen", "-N", "", "-t", keyType, "-b", "2048", "-f", filepath.Join(dir, "pinned")).Output())
	orPanic(exec.Command("ssh-keygen", "-N", "", "-t", "ecdsa", "-f", filepath.Join(dir, "other")).Output())
	if err := os.WriteFile(filepath.Join(dir, "authorized"), []byte(s.clientKey()), 0o600); err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		listener = orPanic(net.Listen("tcp", "127.0.0.1:0"))
	}
	s.host = providers.Host{ID: testHost, Zone: "a", Added: autoscaling.AddedHost{
		SSHAddress: listener.Addr().String(), User: "root", HostKey: string(orPanic(os.ReadFile(filepath.Join(dir, "pinned.pub")))),
	}}
	var servers sync.WaitGroup
	t.Cleanup(func() { listener.Close(); servers.Wait() })
	servers.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			s.logins.Add(1)
			s.last.Store(conn.(*net.TCPConn))
			sshd := exec.Command("unshare", append([]string{"--mount", "sh", "-ec", sshdScript, "sh", d.Path("socket")}, flags...)...)
			sshd.Dir, sshd.Stdin, sshd.Stdout = dir, conn, conn
			servers.Go(func() { _ = sshd.Run(); conn.Close() }) // the client's error tells why it failed
		}
	})
	return s
}

func (s *sshServer) clientKey() string {
	return string(ssh.MarshalAuthorizedKey(orPanic(ssh.NewPublicKey(s.key.Public()))))
}

func (s *sshServer) provider(t *testing.T) *Provider {
	settings := &Settings{}
	settings.SetDefaults()
	settings.Pull = pullNever
	p := orPanic(settings.Open(providers.Dependencies{
		AddedHosts: func(string) []providers.Host { return []providers.Host{s.host} },
		SSHKey:     func() (ed25519.PrivateKey, error) { return s.key, nil },
	})).(*Provider)
	t.Cleanup(func() { p.Close() })
	return p
}

func TestDockerOverSSHKeepsTheComputeContract(t *testing.T) {
	tier.Soak(t, "docker")
	contracttest.Compute(t, func(t *testing.T) contracttest.ComputeFixture {
		d := sharedDaemon(t)
		s := serveSSH(t, d, "ed25519")
		return contracttest.ComputeFixture{
			Provider: s.provider(t), Machines: 10, Invalid: []providers.MachineSpec{{Instance: "i-1"}},
			Spec:    func(instance string) providers.MachineSpec { return specOf(instance) },
			Crash:   func(instance string) { d.crash(t, instance) },
			Reopen:  func() providers.Compute { return s.provider(t) },
			Outside: func() string { return d.outsider(t) },
			Runs:    func(machineID string) bool { return d.runs(t, machineID) },
		}
	})
}

func TestConcurrentCallsShareOneSSHLogin(t *testing.T) {
	tier.Real(t)
	for _, keyType := range []string{"ed25519", "rsa"} {
		s := serveSSH(t, sharedDaemon(t), keyType)
		p := s.provider(t)
		var calls sync.WaitGroup
		for range 50 {
			calls.Go(func() {
				if _, err := p.Inspect(t.Context(), testHost, "none"); providers.ClassOf(err) != providers.NotFound {
					t.Error(err)
				}
			})
		}
		if calls.Wait(); s.logins.Load() != 1 {
			t.Errorf("%s: %d logins", keyType, s.logins.Load())
		}
	}
}

func TestAFailedSSHLoginNamesItsCauseAndIsNotRepeatedSoon(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	tailscale := orPanic(net.Listen("tcp", "127.0.0.1:0"))
	defer tailscale.Close()
	go func() {
		if conn, err := tailscale.Accept(); err == nil {
			defer conn.Close()
			fmt.Fprint(conn, "SSH-2.0-Tailscale\r\n")
			io.Copy(io.Discard, conn)
		}
	}()
	for _, c := range []struct {
		option, want string
		change       func(*sshServer)
	}{
		{option: "AllowTcpForwarding no", want: "AllowTcpForwarding"},
		{option: "DisableForwarding yes", want: "DisableForwarding"},
		{option: "PermitOpen none", want: "PermitOpen in sshd_config allow it"},
		{option: "AllowUsers other", want: "AllowUsers"},
		{option: "HostKeyAlgorithms ecdsa-sha2-nistp256", want: "another host key (none of type ssh-ed25519"},
		{want: "another host key (SHA256:", change: func(s *sshServer) { s.host.Added.HostKey = s.clientKey() }},
		{want: "Tailscale SSH", change: func(s *sshServer) { s.host.Added.SSHAddress = tailscale.Addr().String() }},
	} {
		s := serveSSH(t, d, "ed25519", "-o", cmp.Or(c.option, "UseDNS no"))
		if c.change != nil {
			c.change(s)
		}
		p := s.provider(t)
		for range 3 {
			_, err := p.List(t.Context(), testHost, "c1")
			if providers.ClassOf(err) != providers.Unavailable || !strings.Contains(err.Error(), c.want) || s.logins.Load() > 1 {
				t.Errorf("want %q, got after %d logins: %v", c.want, s.logins.Load(), err)
			}
		}
	}
}

func TestALostSSHLoginIsNoCleanEndAndIsRenewed(t *testing.T) {
	tier.Real(t)
	s := serveSSH(t, sharedDaemon(t), "ed25519")
	p := s.provider(t)
	tunnel := p.engine(testHost).tunnel
	whole, cut := orPanic(tunnel.Dial(t.Context())), orPanic(tunnel.Dial(t.Context()))
	fmt.Fprint(whole, "GET /_ping HTTP/1.0\r\n\r\n")
	if got, err := io.ReadAll(whole); err != nil || !strings.HasSuffix(string(got), "OK") {
		t.Errorf("a whole response: %q, %v", got, err)
	}
	s.last.Load().Close()
	if _, err := io.ReadAll(cut); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a cut stream ends with %v", err)
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		if _, err := p.List(t.Context(), testHost, "c1"); err == nil {
			return
		} else if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

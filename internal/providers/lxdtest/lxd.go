// Package lxdtest runs a real LXD for tests and demos. Neither it nor its machines have a route beyond 198.18.0.0/15.
// On a computer that has Incus and no LXD, it runs Incus.
package lxdtest

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/hosttest"
	"github.com/asctl/as/test/tier"
)

// The aliases of the images.
const (
	// Tiny has only busybox. It serves its name on port 8080, and ignores user data.
	Tiny = "tiny"
	// Debian has systemd, cloud-init and sshd.
	Debian = "debian"
	// Docker is Debian with a running Docker Engine.
	Docker = "docker"
)

var (
	//go:embed serve.sh
	serveScript string
	//go:embed images.sh
	imagesScript string
)

// incusd is where Debian has the server of Incus.
const incusd = "/usr/libexec/incus/incusd"

func isInstalled(program string) bool {
	_, err := exec.LookPath(program)
	return err == nil
}

func usesIncus() bool { return isInstalled(incusd) && !isInstalled("lxd") }

// Server is a host with LXD. Its machines are in 198.18.NUMBER.0/24, on the network br0.
type Server struct {
	*hosttest.Host
	Address string // 198.19.NUMBER.2
}

// Start starts a server and connects it to the network namespace of the calling thread, which must be the caller's own;
// see hosttest.Host.Route. It needs root. Close stops it.
func Start(ctx context.Context, number int) (*Server, error) {
	host, err := hosttest.Start("")
	if err != nil {
		return nil, err
	}
	s := &Server{Host: host, Address: fmt.Sprintf("198.19.%d.2", number)}
	if err = host.Route(number); err == nil {
		argv := s.Command("bash", "-ec", serveScript+imagesScript, "bash", s.Path(""), strconv.Itoa(number)).Args
		if usesIncus() {
			argv = append(argv, incusd)
		}
		_, err = output(exec.CommandContext(ctx, argv[0], argv[1:]...))
	}
	if err != nil {
		host.Close()
		return nil, fmt.Errorf("start LXD: %w", err)
	}
	return s, nil
}

// IsWanted reports whether tests may use LXD, so that TestMain has to call hosttest.EnterOwnNetwork.
func IsWanted() bool {
	hasServer := isInstalled("lxd") || usesIncus()
	return hasServer && !tier.HasOnlyGo()
}

// Need skips the test if no server can start.
func Need(t testing.TB) {
	t.Helper()
	if usesIncus() {
		contracttest.NeedProgram(t, "cloud-init", "cloud-init")
	} else {
		contracttest.NeedProgram(t, "lxd", "lxd")
		contracttest.NeedProgram(t, "/opt/cloud-init/usr/bin/cloud-init", "guest-cloud-init")
	}
	if os.Geteuid() != 0 {
		t.Skip("LXD needs root")
	}
}

// New starts a server for the time of a test, or skips the test.
func New(t testing.TB, number int) *Server {
	t.Helper()
	Need(t)
	s, err := Start(t.Context(), number)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if log, err := os.ReadFile(s.Path("log")); err == nil && t.Failed() {
			t.Logf("the log of LXD begins:\n%.8000s", log)
		}
		s.Close()
	})
	return s
}

// Socket returns the path of the API's socket.
func (s *Server) Socket() string { return s.Path("lxd/unix.socket") }

// URL returns the provider's setting url.
func (s *Server) URL() string { return "unix://" + s.Socket() }

// LXC runs the server's own client, and returns its trimmed output.
func (s *Server) LXC(args ...string) (string, error) {
	client := "lxc"
	if usesIncus() {
		client = "incus"
	}
	command := s.Command(append([]string{client}, args...)...)
	command.Env = append(os.Environ(), "LXD_DIR="+s.Path("lxd"), "LXD_CONF="+s.Path("client"),
		"INCUS_DIR="+s.Path("lxd"), "INCUS_CONF="+s.Path("client"))
	return output(command)
}

// Trust lets the client with the certificate in that file use the server.
func (s *Server) Trust(certificate string) error {
	verb := "add"
	if usesIncus() {
		verb = "add-certificate"
	}
	_, err := s.LXC("config", "trust", verb, certificate)
	return err
}

// Share gives each machine a read-only file.
func (s *Server) Share(path string, content []byte) error {
	name := "shared-" + filepath.Base(path)
	if err := os.WriteFile(s.Path(name), content, 0o644); err != nil {
		return err
	}
	if err := os.Chmod(s.Path(name), 0o644); err != nil { // whatever the umask: a machine's root is not ours
		return err
	}
	_, err := s.LXC("profile", "device", "add", "default", name, "disk",
		"source="+s.Path(name), "path="+path, "readonly=true")
	return err
}

// Names returns the names of the machines of the default project.
func (s *Server) Names() ([]string, error) {
	names, err := s.LXC("list", "--format=csv", "--columns=n")
	return strings.Fields(names), err
}

// Close stops the server and removes its files.
func (s *Server) Close() {
	_, _ = s.LXC("stop", "--all", "--force") // or else their cgroups stay
	s.Host.Close()
}

func output(command *exec.Cmd) (string, error) {
	var stderr strings.Builder
	command.Stderr = &stderr
	stdout, err := command.Output()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, &stderr)
	}
	return strings.TrimSpace(string(stdout)), err
}

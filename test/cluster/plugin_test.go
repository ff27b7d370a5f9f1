package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/plugin"
	"github.com/asctl/as/internal/providers/contracttest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/tier"
)

// shell is the example of a plug-in. Its machines are processes.
type shell struct {
	t         *testing.T
	directory string // with a short path, for the socket
	network   string // of the machines
	process   *exec.Cmd
}

func startShell(t *testing.T) *shell {
	t.Helper()
	directory, err := os.MkdirTemp("", "as-shell-")
	if err != nil {
		t.Fatal(err)
	}
	commands, err := os.ReadFile("../../examples/provider-shell/processes.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const start = "exec sh ./run"
	counted := strings.Replace(string(commands), start, `echo "$AS_MACHINE" >>../started; `+start, 1)
	if counted == string(commands) {
		t.Fatalf("the example does not start machines by %q", start)
	}
	s := &shell{t: t, directory: directory, network: fmt.Sprintf("127.%d", 40+rand.IntN(40))}
	if err := os.WriteFile(s.path("commands.yaml"), []byte(counted), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(s.path("machines"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := s.run(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.end)
	return s
}

func (s *shell) path(name string) string { return filepath.Join(s.directory, name) }

func (s *shell) configure(socket string) (provider string, configuration *pb.Configuration) {
	return fmt.Sprintf("{type: plugin, address: %q, timeout: 3s}", "unix://"+socket),
		&pb.Configuration{Command: []string{"sleep"}, Args: []string{"1d"}, Ports: []int32{8080}}
}

func (s *shell) socket() string { return s.path("sock") }

func (s *shell) follow(ctx context.Context, started func(name string)) error {
	for known := 0; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
		text, err := os.ReadFile(s.path("machines/started"))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		names := strings.Fields(string(text))
		for _, name := range names[known:] {
			started(name)
		}
		known = len(names)
	}
	return ctx.Err()
}

func (s *shell) list() (machines []string, err error) {
	directories, err := filepath.Glob(s.path("machines/as-*"))
	for _, directory := range directories {
		state := " ended"
		if pid := pidIn(directory); pid != 0 {
			// A zombie has ended.
			stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
			if err == nil && !strings.Contains(string(stat), ") Z ") {
				state = " running"
			}
		}
		machines = append(machines, strings.TrimPrefix(filepath.Base(directory), "as-")+state)
	}
	return machines, err
}

// pidIn returns the process of the machine with that directory, or 0 if it was never started.
func pidIn(directory string) int {
	text, _ := os.ReadFile(filepath.Join(directory, "pid"))
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return pid
}

func (s *shell) faults(w *wire) []fault {
	return slices.Concat([]fault{
		{"killed", s.kill, s.run},
		{"frozen", func() error { return s.process.Process.Signal(syscall.SIGSTOP) },
			func() error { return s.process.Process.Signal(syscall.SIGCONT) }},
	}, w.faults())
}

func (s *shell) run() error {
	s.process = exec.Command(filepath.Join(built, "provider-shell"),
		"--commands", s.path("commands.yaml"), "--directory", s.directory, "--address", "unix://"+s.socket())
	s.process.Env = append(os.Environ(), "MACHINES="+s.path("machines"), "NETWORK="+s.network)
	s.process.Stderr = os.Stderr
	return s.process.Start()
}

func (s *shell) kill() error {
	err := s.process.Process.Kill()
	_ = s.process.Wait() // it was killed
	return err
}

func (s *shell) end() {
	_ = s.kill() // it may have ended
	directories, _ := filepath.Glob(s.path("machines/as-*"))
	for _, directory := range directories {
		if pid := pidIn(directory); pid != 0 {
			_ = syscall.Kill(-pid, syscall.SIGKILL)
		}
	}
	_ = os.RemoveAll(s.directory)
}

// TestShellPluginConforms runs the tests that authors of plug-ins run.
func TestShellPluginConforms(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	s := startShell(t)
	for began := time.Now(); time.Since(began) < patience; time.Sleep(20 * time.Millisecond) {
		if _, err := os.Stat(s.socket()); err == nil {
			break
		}
	}
	address := "unix://" + s.socket()
	out, err := exec.Command(asctl(), "provider", "conform", address, "--port", "8080", "--", webapp()).CombinedOutput()
	if err != nil || !strings.Contains(string(out), " 0 failed") {
		t.Errorf("%v:\n%s", err, out)
	}
	if left, err := s.list(); err != nil || len(left) > 0 {
		t.Errorf("machines are left: %v, error %v", left, err)
	}
	p, err := plugin.New(&plugin.Settings{Address: address, Timeout: patience})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	err = p.CheckSpec(t.Context(), providers.MachineSpec{Zone: "default", Ports: []int32{8080}, Command: []string{"no-such-program"}})
	contracttest.WantError(t, err, providers.InvalidConfiguration, "a command that exists here")
}

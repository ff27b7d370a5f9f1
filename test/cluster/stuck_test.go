package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// spinningServer builds an asserver whose CreateScheduledTask never returns.
func spinningServer(t *testing.T) string {
	const source, body = "../../internal/core/control/scheduled_task.go", "return scheduledTasks.create("
	text, err := os.ReadFile(source)
	if err != nil || !strings.Contains(string(text), body) {
		t.Fatalf("%s lacks %q: %v", source, body, err)
	}
	dir := t.TempDir()
	changed, overlay, binary := filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay"), filepath.Join(dir, "asserver")
	if err := errors.Join(
		os.WriteFile(changed, []byte(strings.Replace(string(text), body, `println("spins"); for {}; `+body, 1)), 0o600),
		os.WriteFile(overlay, fmt.Appendf(nil, `{"Replace": {%q: %q}}`, source, changed), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("go", "build", "-overlay", overlay, "-o", binary, "../../cmd/asserver").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return binary
}

func hasLogged(n *nodes.Node, text string) error {
	if log, _ := os.ReadFile(n.LogFile()); !strings.Contains(string(log), text) {
		return fmt.Errorf("the log of %s lacks %q", n.ID, text)
	}
	return nil
}

func TestAStuckWriter(t *testing.T) {
	tier.Soak(t, "crashes")
	binary := spinningServer(t)
	const report = "operation=control.Operations.CreateScheduledTask"
	spinning := func(t *testing.T, size int) (*world, *nodes.Node) {
		t.Parallel()
		w := start(t, nodes.Options{Binary: binary, Size: size, Providers: simProviders(0)})
		leader := w.leader()
		w.broken = append(w.broken, leader)
		out, _ := w.asctl("scheduled-task", "create", "g/t", "--cron", "0 8 * * *", "--min", "2", "--timeout", "3s")
		w.eventually("the operation runs after "+out, func() error { return hasLogged(leader, "spins") })
		return w, leader
	}

	t.Run("is replaced", func(t *testing.T) {
		w, old := spinning(t, 3)
		began := time.Now()
		w.within(55*time.Second, "another node leads", func() error {
			if w.leader() == old {
				return errors.New("the node leads on")
			}
			return hasLogged(old, report)
		})
		w.expectDone("namespace", "create", "later")
		t.Logf("another node has accepted a write %s after the client gave up", time.Since(began))
		if out, _ := w.asctl("doctor"); !strings.Contains(out, "WRITER_STUCK") {
			t.Errorf("doctor: %s", out)
		}
		if err := old.Get(t.Context(), "/readyz", nil); err == nil || !strings.Contains(err.Error(), "has abandoned") {
			t.Errorf("/readyz: %v", err)
		}
		terminate(w, old)
	})

	t.Run("counts no frozen time and ends on SIGTERM", func(t *testing.T) {
		w, node := spinning(t, 1)
		err := node.Signal(syscall.SIGSTOP)
		time.Sleep(35 * time.Second)
		err = errors.Join(err, node.Signal(syscall.SIGCONT))
		time.Sleep(3 * time.Second)
		if hasLogged(node, report) == nil {
			t.Error("the frozen time has counted")
		}
		terminate(w, node)
		if err = errors.Join(err, hasLogged(node, report)); err != nil {
			t.Error(err)
		}
	})
}

func terminate(w *world, n *nodes.Node) {
	if err := n.Signal(syscall.SIGTERM); err != nil {
		w.Fatal(err)
	}
	w.eventually("the node exits with 0", func() error {
		if n.Running() || n.ExitCode() != 0 {
			return errors.New("it runs, or has failed")
		}
		return nil
	})
}

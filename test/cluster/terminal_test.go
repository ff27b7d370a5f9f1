package cluster_test

import (
	"io"
	"net/http"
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

// The directory of a node in memory is removed after the node's instances.
func TestADevNodeSurvivesSIGHUPAndCleansUpWhenItStops(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	ports, err := nodes.FreePorts(4)
	if err != nil {
		t.Fatal(err)
	}
	temporary, config := t.TempDir(), filepath.Join(t.TempDir(), "dev.yaml")
	text := "grpc-addr: " + ports[0] + "\nhttp-addr: " + ports[1] + "\nraft-addr: " + ports[2] +
		"\nproviders: {balancer: {edge: {type: builtin, pools: {web: {listen: \"" + ports[3] + "\", mode: http}}}}}\n"
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), asserver(), "--dev", "--config", config)
	c.Env = append(os.Environ(), "TMPDIR="+temporary)
	var log strings.Builder
	c.Stdout, c.Stderr = t.Output(), io.MultiWriter(t.Output(), &log)
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = c.Process.Kill(), c.Wait() }() // if it has not ended yet
	// The node has read its configuration when its directory exists, and is ready some time later.
	for deadline, ready := time.Now().Add(patience), 0; ready < 10; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the node is not ready")
		}
		if made, _ := os.ReadDir(temporary); len(made) == 0 {
			continue
		}
		if err := c.Process.Signal(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		if response, err := http.Get("http://" + ports[1] + "/readyz"); err == nil {
			_ = response.Body.Close()
			if response.StatusCode == http.StatusOK {
				ready++
			}
		}
	}
	if err := c.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	defer time.AfterFunc(patience, func() { _ = c.Process.Kill() }).Stop()
	if err := c.Wait(); err != nil {
		t.Error(err)
	}
	if url := "http://" + ports[1] + "/ui/"; !strings.Contains(log.String(), url) {
		t.Errorf("the log lacks the address of the console, %s", url)
	}
	if left, err := os.ReadDir(temporary); len(left) > 0 || err != nil {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

package compose

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const (
	registryAddress = "198.19.1.1:5000"
	commandTimeout  = 6 * time.Minute
	providers       = `
providers:
  compute:
    containers:
      type: docker
      hosts:
        h1: {zone: a, endpoint: %q, address: %s}
  balancer:
    edge:
      type: builtin
      pools:
        web: {listen: "{{.Balancer}}", mode: http}
`
)

// world is one Docker host, which both Compose and a cluster of one node use.
type world struct {
	*testing.T
	bin     string
	host    *dockertest.Host
	address string // of the node
}

func start(t *testing.T) *world {
	for program, debian := range map[string]string{
		"dockerd": "docker.io", "iptables": "iptables", "ip": "iproute2", "tini": "tini", "haproxy": "haproxy",
		"busybox": "busybox-static", "docker-registry": "docker-registry",
	} {
		contracttest.NeedProgram(t, program, debian)
	}
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: containers need root")
	}
	tier.NeedNamed(t, "docker-compose")
	if err := exec.Command("docker", "compose", "version").Run(); err != nil {
		contracttest.NeedProgram(t, "docker compose", "docker-compose")
	}
	w := &world{T: t, bin: t.TempDir()}
	w.must(output(exec.Command("ip", "link", "set", "lo", "up")))
	w.must(output(exec.Command("env", "CGO_ENABLED=0", "go", "build", "-ldflags=-s", "-o", w.bin, "./testdata/standin")))
	var err error
	w.host, err = dockertest.StartHost(t.Context(), 1, "--insecure-registry", registryAddress)
	w.must("", err)
	t.Cleanup(w.host.Close)
	w.must("", dockertest.ImportRelay(t.Context(), w.host.Client))
	w.startRegistry()
	w.startNode()
	return w
}

func (w *world) startRegistry() {
	config := filepath.Join(w.bin, "registry.yaml")
	text := fmt.Sprintf("{version: 0.1, http: {addr: %q}, storage: {inmemory: {}}}", registryAddress)
	w.must("", os.WriteFile(config, []byte(text), 0o600))
	registry := exec.CommandContext(w.Context(), "docker-registry", "serve", config)
	w.must("", registry.Start())
	w.Cleanup(func() { _ = registry.Wait() })
}

func (w *world) startNode() {
	cluster, err := nodes.New(nodes.Options{
		Binary: binaries.Path(w, "asserver"), Dir: w.TempDir(), Size: 1,
		Providers: fmt.Sprintf(providers, w.host.Endpoint(), w.host.Address),
	})
	w.must("", err)
	w.Cleanup(func() { cluster.Stop() })
	w.must("", cluster.Start())
	ready, cancel := context.WithTimeout(w.Context(), time.Minute)
	defer cancel()
	w.must("", cluster.WaitReady(ready))
	w.address = cluster.Nodes[0].GRPC
}

func (w *world) must(out string, err error) string {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
	return out
}

// run runs a program in a directory. It gets none of the test's environment variables, which Compose files would read.
func (w *world) run(directory, program string, args ...string) (stdout, stderr string, _ error) {
	ctx, cancel := context.WithTimeout(w.Context(), commandTimeout)
	defer cancel()
	var out, problems bytes.Buffer
	c := exec.CommandContext(ctx, program, args...)
	c.Dir = directory
	c.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + w.bin, "DOCKER_HOST=" + w.host.Endpoint()}
	c.Stdout = &out
	c.Stderr = &problems
	err := c.Run()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", c, err, &out, &problems)
	}
	return out.String(), problems.String(), err
}

func (w *world) docker(args ...string) (string, error) {
	out, _, err := w.run(w.bin, "docker", args...)
	return out, err
}

func output(c *exec.Cmd) (string, error) {
	out, err := c.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", c, err, out)
	}
	return string(out), err
}

package programs

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/cluster/nodes"
)

const providers = `
providers:
  compute:
    local: {type: process, directory: {{.Shared}}/instances, address-pool: 127.%d.0.0/16, cgroups: required}
    containers: {type: docker, pull: %s, hosts: {h1: {zone: a, endpoint: "%s", address: %s}}}
  balancer:
    edge: {type: builtin, pools: {web: {listen: "{{.Balancer}}", mode: http}}}
`

// cluster is three nodes with a Docker host. Tests share it: each has a group with a host name of its own.
type cluster struct {
	*nodes.Cluster
	binaries string
	gateway  string // the address at which containers and processes reach the test
	engine   *client.Client
}

// clusters counts the clusters, so that their addresses differ.
var clusters atomic.Int32

func startCluster(t *testing.T, binaries string) *cluster {
	return startClusterThatPulls(t, binaries, "never")
}

func startClusterThatPulls(t *testing.T, binaries, pull string) *cluster {
	number := int(clusters.Add(1))
	host, err := dockertest.StartHost(t.Context(), number, "--insecure-registry=198.19.0.0/16")
	must(t, err)
	t.Cleanup(host.Close)
	importImage(t, host.Client)

	c := &cluster{binaries: binaries, gateway: fmt.Sprintf("198.19.%d.1", number), engine: host.Client}
	c.startNodes(t, fmt.Sprintf(providers, number, pull, host.Endpoint(), host.Address))
	return c
}

func (c *cluster) startNodes(t *testing.T, providers string) {
	var err error
	c.Cluster, err = nodes.New(nodes.Options{
		Binary:    filepath.Join(c.binaries, "asserver"),
		Dir:       t.TempDir(),
		Providers: providers,
	})
	must(t, err)
	t.Cleanup(func() {
		c.Stop()
		for _, n := range c.Nodes {
			for _, fault := range n.Faults() {
				t.Error(fault)
			}
		}
	})
	must(t, c.Start())
	ready, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must(t, c.WaitReady(ready))
}

// imageScript writes an image with the applications in /app, and this machine's settings of the servers.
const imageScript = `cp -r testdata "$1/app"; cd "$1"; mkdir -m 1777 tmp; mkdir etc run var; chmod -R a+rX .
for name in passwd group alternatives ld.so.cache nginx php; do [ ! -e /etc/$name ] || cp -a /etc/$name etc; done
for name in bin sbin lib lib64; do ln -s usr/$name $name; done
tar -cf "$2" .`

// importImage creates the image "programs". Its containers mount the volume "usr", which is this machine's /usr, so
// that they run the installed servers and nothing is downloaded.
func importImage(t *testing.T, engine *client.Client) {
	path := filepath.Join(t.TempDir(), "image.tar")
	run(t, "sh", "-ec", imageScript, "sh", t.TempDir(), path)
	archive, err := os.Open(path)
	must(t, err)
	defer archive.Close()
	source := client.ImageImportSource{Source: archive, SourceName: "-"}
	response, err := engine.ImageImport(t.Context(), source, "programs", client.ImageImportOptions{})
	must(t, err)
	defer response.Close()
	_, err = io.Copy(io.Discard, response)
	must(t, err)
	_, err = engine.VolumeCreate(t.Context(), client.VolumeCreateOptions{
		Name:       "usr",
		DriverOpts: map[string]string{"type": "none", "o": "bind,ro", "device": "/usr"},
	})
	must(t, err)
}

// try runs asctl with an input, and returns its output.
func (c *cluster) try(input string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	command := exec.CommandContext(ctx, filepath.Join(c.binaries, "asctl"), "--addr", strings.Join(c.GRPCAddresses(), ","))
	command.Args = append(command.Args, args...)
	command.Stdin = strings.NewReader(input)
	var stderr strings.Builder
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		err = fmt.Errorf("asctl %s: %w\n%s%s", strings.Join(args, " "), err, out, &stderr)
	}
	return string(out), err
}

// eventually repeats a check until it passes, and returns its last error if it does not pass in time.
func eventually(timeout time.Duration, check func() error) error {
	deadline := time.Now().Add(timeout)
	for {
		err := check()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(500 * time.Millisecond)
	}
}

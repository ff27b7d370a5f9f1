package month

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
)

// ownAddress is where containers and nodes reach the test, in its own network namespace.
const ownAddress = "198.19.0.1"

const providers = `
providers:
  balancer:
    edge: {type: builtin, pools: {web: {listen: "{{.Balancer}}", mode: http}}}
  compute:
    containers:
      type: docker
      pull: never
      host-lost-after: 5s
      hosts:
`

// world is a cluster, its hosts and the user's computer.
type world struct {
	*transcript
	cluster  *nodes.Cluster
	hosts    []*host
	images   map[image]bool // all that the user has built
	receiver *receiver
	// hasBackups reports that the cluster has a repository.
	hasBackups bool
	// computer is the user's engine. It is nil until the first build.
	computer *dockertest.Host

	home    string // the user's directory
	workDir string // the current one, below home
	login   string // the token with which asctl runs; "": the certificate of the administrator
}

func startWorld(t *testing.T, seed uint64, nodeCount int) *world {
	for program, debian := range map[string]string{
		"dockerd": "docker.io", "iptables": "iptables", "ip": "iproute2", "tini": "tini",
		"haproxy": "haproxy", "busybox": "busybox-static", "restic": "restic", "rclone": "rclone",
	} {
		contracttest.NeedProgram(t, program, debian)
	}
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: containers need root")
	}
	w := &world{transcript: newTranscript(t, seed), home: t.TempDir(), images: map[image]bool{}}
	w.remark("seed %d: a cluster of %d, and the hosts h1, h2 and h3", seed, nodeCount)
	w.run(exec.Command("ip", "link", "set", "lo", "up"))
	w.run(exec.Command("ip", "address", "replace", ownAddress+"/32", "dev", "lo"))
	w.must(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0)) // the hosts reach each other through here
	w.must(startResolver())
	w.hasBackups = w.knowsBackups()
	w.startReceiver()
	w.startHosts("h1", "h2", "h3")
	w.startCluster(nodeCount)
	if w.hasBackups {
		w.mustRun("cluster", "test-backups", "--create")
	}
	w.mustRun("notification-target", "create", "team",
		"--url", w.receiver.url+"/alerts", "--format", "slack", "--findings", "warning")
	return w
}

func (w *world) startCluster(size int) {
	options := nodes.Options{Binary: binaries.Path(w, "asserver"), Dir: w.TempDir(), Size: size, Providers: providers}
	for _, h := range w.hosts {
		options.Providers += fmt.Sprintf("        %s: {zone: default, endpoint: %q, address: %s}\n",
			h.name, "unix://"+h.proxySocket(), h.Address)
	}
	if w.hasBackups {
		options.Providers += w.startRepository()
	}
	w.must(options.UseCertificates()) // the user is an administrator, as after "cluster up"
	var err error
	w.cluster, err = nodes.New(options)
	w.must(err)
	w.Cleanup(w.stopCluster)
	w.startNodes()
	for _, h := range w.hosts {
		w.awaitResponse(h)
	}
}

// startNodes starts the nodes that do not run.
func (w *world) startNodes() {
	w.must(w.cluster.Start())
	ctx, cancel := context.WithTimeout(w.Context(), time.Minute)
	defer cancel()
	w.must(w.cluster.WaitReady(ctx))
}

// editSettings replaces a text in the file of each node, and restarts one at a time.
func (w *world) editSettings(from, to string) {
	for _, n := range w.cluster.Nodes {
		settings, err := os.ReadFile(n.ConfigFile())
		w.must(err)
		if !strings.Contains(string(settings), from) {
			w.Fatalf("the settings of %s lack %q", n.ID, from)
		}
		n.Stop()
		w.must(os.WriteFile(n.ConfigFile(), []byte(strings.Replace(string(settings), from, to, 1)), 0o600))
		w.startNodes()
	}
	for _, h := range w.hosts {
		w.awaitResponse(h)
	}
}

func (w *world) leader() *nodes.Node {
	ctx, cancel := context.WithTimeout(w.Context(), patientWait)
	defer cancel()
	leader, err := w.cluster.Leader(ctx)
	w.must(err)
	return leader
}

func (w *world) stopCluster() {
	for _, n := range w.cluster.Nodes {
		n.Kill()
		for _, fault := range n.Faults("the states of the nodes differ") {
			w.Error(fault)
		}
	}
	if !w.Failed() {
		return
	}
	for _, n := range w.cluster.Nodes {
		w.run(exec.Command("cp", n.LogFile(), w.outputFile("-"+n.ID+".log")))
	}
}

func (w *world) hasSilentHost() bool { return slices.ContainsFunc(w.hosts, (*host).isSilent) }

func (w *world) run(c *exec.Cmd) {
	w.Helper()
	out, err := c.CombinedOutput()
	if err != nil {
		w.Fatalf("%s: %v\n%s", c, err, out)
	}
}

package dialects

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
)

const (
	// timeout is for anything that should take seconds. Machines that run tests are slow.
	timeout = 3 * time.Minute
	// webImage is a configuration of the provider "process" with the example application on port 8080. Any other image
	// gives simulated machines. Their addresses are not on loopback, so they must not be put into a pool.
	webImage = "ami-web"
)

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	if os.Getenv(isolatedMark) != "" {
		return m.Run()
	}
	built, err := binaries.Build()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return runIsolated(built)
}

// settings are those of every node. Each cluster has its own range of loopback addresses for processes.
const settings = `
audit-file: {{.Dir}}/audit.jsonl
providers:
  compute:
    local: {type: process, directory: {{.Shared}}/instances, address-pool: 127.%d.%d.0/24, cgroups: "off"}
    sim: {type: sim, directory: {{.Shared}}/sim, machines: [m-1@a, m-2@a]}
  balancer:
    edge:
      type: builtin
      pools:
        web: {listen: "{{.Balancer}}", mode: http, health-check: {http: /healthz, interval: 500ms, timeout: 10s}}
        api: {listen: "127.0.0.2{{slice .Balancer 9}}", mode: http, health-check: {http: /healthz, interval: 500ms, timeout: 10s}}
  access-list:
    files: {type: file, directory: {{.Shared}}/access}
dialects:
  enabled: [aws, ess, huawei]
  compute: sim
  balancer: edge
  access-list: files
  accept-encrypted: true
  keep-without-effect: [CapacityRebalance, CapacityReservationTarget, ConnectionTrackingSpecification, CpuOptions,
    InstanceMarketOptions, InstancesDistribution]
  aliases:
    us-east-1a: a
    us-east-1b: b
    subnet-0a1b: a
    subnet-0c2d: b
    cn-hangzhou-a: a
    vsw-bp1a: a
    vsw-bp1b: b
    lb-bp15z: web
    rsp-bp1ap: api
    rm-bp1x7: db
    eu-de-01: a
    eu-de-02: b
`

// world is a cluster of three nodes for one test.
type world struct {
	*testing.T
	*nodes.Cluster
	*proxy
	// key is an editor and metrics writer of the namespace "default".
	key accessKey
}

type accessKey struct {
	ID     string `json:"accessKeyId"`
	Secret string `json:"secretAccessKey"`
}

// start runs a cluster until the test ends.
func start(t *testing.T) *world {
	t.Helper()
	o := nodes.Options{
		Binary: binaries.Path(t, "asserver"), Dir: t.TempDir(), Size: 3, LogLevel: "debug",
		Providers: fmt.Sprintf(settings, 80+rand.IntN(160), rand.IntN(256)),
	}
	w := &world{T: t}
	w.must(o.UseCertificates())
	var err error
	w.Cluster, err = nodes.New(o)
	w.must(err)
	t.Cleanup(w.cleanUp)
	w.restart()
	w.proxy = startProxy(w)
	w.key = w.newKey("editor@default", "metrics-writer@default")
	w.asctl("configuration", "create", webImage, "--provider", "local", "--port", "8080", "--", "asserver", "example-app")
	return w
}

func (w *world) cleanUp() {
	beforeKill := w.Describe()
	for _, n := range w.Nodes {
		n.Kill()
	}
	w.killInstances()
	for _, n := range w.Nodes {
		for _, fault := range n.Faults("[ERROR]") {
			w.Error(fault)
		}
	}
	if !w.Failed() {
		return
	}
	w.Log(beforeKill)
	if dir, err := os.MkdirTemp("", "as-failed-"); err == nil {
		for _, n := range w.Nodes {
			text, _ := os.ReadFile(n.LogFile())
			_ = os.WriteFile(filepath.Join(dir, n.ID+".log"), text, 0o600)
		}
		w.Logf("logs are kept in %s", dir)
	}
}

// killInstances kills the processes that work in this cluster's directory of instances.
func (w *world) killInstances() {
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		cwd, _ := os.Readlink(filepath.Join("/proc", entry.Name(), "cwd"))
		if pid, err := strconv.Atoi(entry.Name()); err == nil && strings.HasPrefix(cwd, filepath.Join(w.Dir, "instances")+"/") {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// eventually polls until the check returns no error.
func (w *world) eventually(what string, check func() error) {
	w.Helper()
	for deadline := time.Now().Add(timeout); ; time.Sleep(100 * time.Millisecond) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			w.Fatalf("%s, not within %s: %v", what, timeout, err)
		}
	}
}

// restart starts the nodes that do not run, and waits until all are ready.
func (w *world) restart() {
	w.Helper()
	w.must(w.Start())
	ctx, cancel := context.WithTimeout(w.Context(), timeout)
	defer cancel()
	w.must(w.WaitReady(ctx))
}

func (w *world) leader() *nodes.Node {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.Context(), timeout)
	defer cancel()
	leader, err := w.Leader(ctx)
	w.must(err)
	return leader
}

// caFile has the certificate that clients must trust.
func (w *world) caFile() string { return filepath.Join(w.Dir, "pki", "ca.pem") }

// transport trusts the cluster and has no client certificate.
func (w *world) transport() *http.Transport {
	t := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: w.TLS.RootCAs}}
	w.Cleanup(t.CloseIdleConnections)
	return t
}

// command runs a program in an empty environment, apart from env. It returns the standard output, and an error with the
// standard error.
func (w *world) command(env []string, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(w.Context(), 2*timeout)
	defer cancel()
	c := exec.CommandContext(ctx, program, args...)
	c.Env = append([]string{"HOME=" + w.Dir, "PATH=/usr/bin:/bin", "NO_COLOR=1"}, env...)
	c.WaitDelay = 10 * time.Second
	var stderr bytes.Buffer
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%s%s", filepath.Base(program), strings.Join(args, " "), err, out, &stderr)
	}
	return string(out), err
}

// asctl runs a command as an administrator, and returns its output. It must succeed.
func (w *world) asctl(args ...string) string {
	w.Helper()
	out, err := w.command([]string{
		"AS_ADDR=" + strings.Join(w.GRPCAddresses(), ","), "AS_CACERT=" + w.caFile(),
		"AS_CLIENT_CERT=" + filepath.Join(w.Dir, "pki", "admin.pem"), "AS_CLIENT_KEY=" + filepath.Join(w.Dir, "pki", "admin-key.pem"),
	}, binaries.Path(w, "asctl"), args...)
	w.must(err)
	return out
}

func (w *world) newKey(grants ...string) (key accessKey) {
	w.Helper()
	args := []string{"access-key", "create", "--description", "test", "-o", "json"}
	for _, grant := range grants {
		args = append(args, "--grant", grant)
	}
	out := w.asctl(args...)
	if err := json.Unmarshal([]byte(out), &key); err != nil || key.ID == "" || key.Secret == "" {
		w.Fatalf("no key in %s: %v", out, err)
	}
	return key
}

// get reads a resource of the namespace "default" from the native API, such as "groups/web".
func (w *world) get(path string, into any) (err error) {
	for deadline := time.Now().Add(timeout); ; {
		for _, n := range w.Nodes {
			if err = n.Get(w.Context(), "/v1/namespaces/default/"+path, into); err == nil {
				return nil
			}
		}
		if !os.IsTimeout(err) || time.Now().After(deadline) { // a slow machine is no answer
			return err
		}
	}
}

// desired returns the desired capacity of a group by the native API, or -1 if it cannot be read.
func (w *world) desired(group string) int {
	var g struct{ DesiredCapacity int }
	if w.get("groups/"+group, &g) != nil {
		return -1
	}
	return g.DesiredCapacity
}

// launched returns the instances that ever had a machine, sorted. It reads the providers' files and does not ask the service.
func (w *world) launched() (ids []string) {
	for _, pattern := range []string{"i-*", ".as/removed/i-*"} {
		paths, _ := filepath.Glob(filepath.Join(w.Dir, "instances", pattern))
		for _, path := range paths {
			ids = append(ids, filepath.Base(path))
		}
	}
	journal, _ := os.ReadFile(filepath.Join(w.Dir, "sim", "machines.log"))
	for line := range strings.Lines(string(journal)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == "=" {
			ids = append(ids, fields[1])
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// listed returns the file of an access list: a line for each address.
func (w *world) listed(list string) string {
	text, _ := os.ReadFile(filepath.Join(w.Dir, "access", list+".txt"))
	return string(text)
}

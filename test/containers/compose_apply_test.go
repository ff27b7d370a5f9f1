package containers_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const (
	interruptedProviders = `
providers:
  compute:
    engines:
      type: docker
      hosts:
        h1: {zone: default, endpoint: %q, address: %s}
        h2: {zone: default, endpoint: %q, address: %s}
  balancer:
    edge:
      type: builtin
      pools:
        web: {listen: "{{.Balancer}}", mode: http}
`
	interruptedProject = `
name: shop
services:
  db:
    image: app
    command: [db]
    expose: [5432]
    environment: {PEERS: web blog}
    volumes: [data:/data]
  migrate:
    image: app
    command: [migrate]
    environment: {SCHEMA: "${SCHEMA:?}", URL: "${URL:?}"}
    depends_on: [db]
  web:
    image: app
    command: [web]
    expose: [8080]
    environment: {KEY: "${KEY:?}", PEERS: db}
    depends_on:
      migrate: {condition: service_completed_successfully}
    x-as:
      hostnames: [shop.example.com]
      group: {rollout: {checkpointDelay: 1s, bakeTime: 1s}}
  blog:
    image: keeper
    command: [db]
    expose: [5432]
    x-as: {hostnames: [blog.example.com]}
volumes:
  data:
`
)

// composeProject is a directory with a Compose file.
type composeProject struct {
	*world
	dir string
}

// startProject runs a cluster on two hosts, and writes the Compose file.
func startProject(t *testing.T, providers, file string) composeProject {
	p := prepareProject(t, file)
	h1, h2 := p.hosts["h1"], p.hosts["h2"]
	p.startCluster(fmt.Sprintf(providers, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	p.awaitOutput("h2", "host", "list")
	return p
}

// prepareProject is startProject without the cluster.
func prepareProject(t *testing.T, file string) composeProject {
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	w := startHosts(t, "./testdata/service")
	for _, h := range w.hosts {
		w.must(dockertest.ImportRelay(w.Context(), h.Client))
		w.importImage(h, "keeper", "VOLUME /data")
	}
	// The hosts reach each other through the test's own network.
	w.must(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0))
	p := composeProject{world: w, dir: w.TempDir()}
	w.must(os.WriteFile(filepath.Join(p.dir, "compose.yaml"), []byte(file), 0o600))
	return p
}

// TestAComposeProjectOutlastsInterruptions kills asctl and the leader while a migration runs. The page has a word for
// each run of the migration.
func TestAComposeProjectOutlastsInterruptions(t *testing.T) {
	tier.Soak(t, "projects", "containerd")
	p := startProject(t, interruptedProviders, interruptedProject)
	w := p.world

	p.setVariables("1", "alpha")
	p.killAsctlDuringTheMigration()
	p.applyTwiceAndKillTheLeader(nil)
	p.wantPage("alpha schema-1")
	if failed := w.asctl("activity", "list", "db", "-n", "shop"); strings.Contains(failed, "FAILED") {
		t.Errorf("the database has not started at its first attempt:\n%s", failed)
	}
	p.want(0, "", "diff")
	exclusive := w.asctl("group", "list", "-n", "shop", "--jq", `[.groups[] | select(.exclusive).name] | join(" ")`)
	if !strings.Contains(exclusive, "/blog") || strings.Contains(exclusive, "/web") {
		t.Errorf("only the image of blog keeps data, and these groups are exclusive: %s", exclusive)
	}

	p.setVariables("2", "beta")
	p.applyTwiceAndKillTheLeader(func() { p.awaitOutput("RUNNING", "job", "list", "migrate", "-n", "shop") })
	p.wantPage("beta schema-1 schema-2")
	w.asctl("group", "rollback", "web", "-n", "shop", "--wait")
	p.wantPage("alpha schema-1 schema-2")
	p.want(0, "group/web deployed again", "apply", "--wait")
	p.wantPage("beta schema-1 schema-2")

	p.setVariables("bad", "gamma")
	p.want(1, "| the column exists already in ***", "apply", "--wait")
	p.want(1, "not applied: web", "apply", "--wait")
	p.wantPage("beta schema-1 schema-2 schema-bad schema-bad")

	w.must(os.Remove(filepath.Join(p.dir, ".env")))
	p.want(0, ", shop_data\n", "delete", "--force", "--yes")
	p.setVariables("3", "delta")
	p.want(0, "web is at shop.example.com", "apply", "--wait")
	p.wantPage("delta schema-1 schema-2 schema-bad schema-bad schema-3")
}

func (p composeProject) setVariables(schema, key string) {
	text := fmt.Appendf(nil, "SCHEMA=%s\nKEY=%s\nURL=postgres://shop:hunter2@db\n", schema, key)
	p.must(os.WriteFile(filepath.Join(p.dir, ".env"), text, 0o600))
}

func (p composeProject) command(args ...string) *exec.Cmd {
	args = append(args, "-f", "compose.yaml", "--addr", strings.Join(p.GRPCAddresses(), ","))
	c := exec.CommandContext(p.Context(), p.program("asctl"), args...)
	c.Dir = p.dir
	return c
}

// want runs a command on the project, and checks its exit code and a part of its output.
func (p composeProject) want(code int, text string, args ...string) {
	p.Helper()
	c := p.command(args...)
	out, _ := c.CombinedOutput() // the exit code has the error
	p.Logf("asctl %s\n%s", strings.Join(args, " "), out)
	if c.ProcessState.ExitCode() != code || !strings.Contains(string(out), text) {
		p.Errorf("the exit code is %d; want %d, and %q in the output", c.ProcessState.ExitCode(), code, text)
	}
}

func (p composeProject) killAsctlDuringTheMigration() {
	c := p.command("apply", "--wait")
	c.Stdout = p.Output()
	c.Stderr = c.Stdout
	p.must(c.Start())
	defer func() {
		p.must(c.Process.Kill())
		_ = c.Wait() // it was killed
	}()
	p.awaitOutput("RUNNING", "job", "list", "migrate", "-n", "shop")
}

// applyTwiceAndKillTheLeader kills the leader when await, which may be nil, returns.
func (p composeProject) applyTwiceAndKillTheLeader(await func()) {
	var commands sync.WaitGroup
	defer commands.Wait()
	for range 2 {
		commands.Go(func() { p.want(0, "project shop is ready", "apply", "--wait") })
	}
	if await != nil {
		await()
	}
	p.killLeader()
}

// visitShop gets a page of shop.example.com from the node.
func visitShop(n *nodes.Node, path string) (string, error) {
	toPool := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, n.Balancer)
	}
	transport := &http.Transport{DialContext: toPool, DisableKeepAlives: true}
	return fetch(&http.Client{Timeout: browser.Timeout, Transport: transport}, "http://shop.example.com"+path)
}

func (p composeProject) wantPage(want string) {
	p.Helper()
	p.eventually("the page is "+want, func() error {
		page, err := visitShop(p.Nodes[0], "/")
		if page != want {
			return fmt.Errorf("it is %q (%w)", page, err)
		}
		return nil
	})
}

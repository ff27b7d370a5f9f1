package containers_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// pooledProject has a database that takes 25 connections from the user app. WEB and WORKER are versions.
const pooledProject = `
name: ${PROJECT:-shop}
services:
  db:
    image: postgres:15
    command: -c max_connections=28
    environment: {POSTGRES_PASSWORD: word, POSTGRES_INITDB_ARGS: --no-sync}
    configs: [{source: user, target: /docker-entrypoint-initdb.d/user.sql}]
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 3s, retries: 40}
  web:
    image: app
    expose: [8080]
    environment: {PGAPPNAME: web, LAZY: "yes"}
    command: ["${POOL:-6}", "${WEB:-1}"]
    depends_on: {db: {condition: service_healthy}}
    x-as:
      hostnames: ["${PROJECT:-shop}.example.com"]
      group: {minSize: 2, maxSize: 6, rollout: {checkpointDelay: 20s, bakeTime: 1s}}
  worker:
    image: app
    environment: {PGAPPNAME: worker}
    command: ["${POOL:-4}", "${WORKER:-1}"]
    depends_on: {db: {condition: service_healthy}}
    deploy: {update_config: {order: start-first}}
    x-as:
      group: {rollout: {checkpointDelay: 5s, bakeTime: 1s}}
configs:
  user: {content: CREATE USER app PASSWORD 'word';}
`

const (
	usedUp     = "25 connections that db takes are used up"
	tooFewLeft = "25 connections that db takes, too few are left"
)

// pooledShop is pooledProject on two hosts.
type pooledShop struct{ composeProject }

func TestADatabaseThatRunsOutOfConnectionsIsAnnouncedAndBlamed(t *testing.T) {
	tier.Soak(t, "containers")
	p := startPooledShop(t)
	p.apply(0, "is ready", "PROJECT=neighbor POOL=1")
	p.apply(0, "is ready", "")
	p.want(0, "", "diff")
	failures := p.visit()
	defer func() { t.Log(p.try("doctor", "-n", "shop")) }()

	t.Log("the warning comes while all is well, with the counts of pg_stat_activity")
	p.awaitFinding("db", "CONNECTIONS_MAY_RUN_OUT", "they need 50 connections, and db takes 25")
	p.awaitFinding("db", "CONNECTIONS_MAY_RUN_OUT", fmt.Sprintf("web keeps %g for", p.sessions("web")/2))
	p.awaitFinding("db", "CONNECTIONS_MAY_RUN_OUT", fmt.Sprintf("worker keeps %g for", p.sessions("worker")))
	p.resize(3)
	p.awaitFinding("worker", "CONNECTIONS_LOW", tooFewLeft)
	if failures.Load() > 0 || p.hasRefused() {
		t.Fatalf("a connection was refused before the warnings; %d requests have failed", failures.Load())
	}

	t.Log("a missing image is not put down to the database")
	p.asctl("configuration", "update", "worker", "-n", "shop", "--image", "missing")
	if cause := p.awaitFinding("worker", "NOT_ROLLED_OUT", "missing"); strings.Contains(cause, "connections") {
		t.Errorf("the cause is %s", cause)
	}

	t.Log("the old and the new pool do not fit side by side, and the new worker exits at its start")
	p.apply(1, "25 connections that db takes", "WORKER=2")
	p.awaitFinding("worker", "NOT_ROLLED_OUT", "25 connections that db takes")

	t.Log("the canary of a good version responds with 500")
	p.apply(1, "25 connections that db takes", "WEB=2")
	p.awaitFinding("web", "NOT_ROLLED_OUT", "25 connections that db takes")

	t.Log("a scale-out to the max size fills the database")
	p.resize(6)
	p.awaitFinding("web", "REQUESTS_FAILING", usedUp)
	if open := p.sessions("%"); open < 24 || !p.hasRefused() {
		t.Errorf("PostgreSQL is not full: it has %g sessions", open)
	}
	if seen := p.asctl("doctor", "-n", "neighbor"); strings.Contains(seen, "CONNECTIONS") {
		t.Errorf("another namespace with the same names has:\n%s", seen)
	}

	t.Log("with fewer instances, the same versions deploy")
	p.resize(2)
	p.apply(0, "is ready", "WORKER=2") // both canaries at once would need 26 connections
	p.apply(0, "is ready", "WEB=2 WORKER=2")

	t.Log("a job takes the rest: the pools keep serving, and a deploy fails")
	p.asctl("job", "run", "worker", "-n", "shop", "--detach", "--", "9")
	p.awaitFinding("db", "CONNECTIONS_MAY_RUN_OUT", "other containers keep 9")
	p.apply(1, usedUp, "WEB=2 WORKER=3")
}

func startPooledShop(t *testing.T) pooledShop {
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	w := startHosts(t, "./testdata/pooled")
	for _, h := range w.hosts {
		w.must(dockertest.ImportRelay(w.Context(), h.Client))
		backupWorld{world: w}.importDatabase(h, postgresKind)
	}
	w.must(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0)) // of the test's own network
	h1 := w.hosts["h1"]
	h2 := w.hosts["h2"]
	providers := strings.Replace(interruptedProviders, "type: docker", "type: docker\n      pull: never", 1)
	w.startCluster(fmt.Sprintf(providers, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	w.awaitOutput("h2", "host", "list")
	p := pooledShop{composeProject{world: w, dir: w.TempDir()}}
	w.must(os.WriteFile(filepath.Join(p.dir, "compose.yaml"), []byte(pooledProject), 0o600))
	return p
}

func (p pooledShop) apply(code int, text, variables string) {
	p.Helper()
	p.must(os.WriteFile(filepath.Join(p.dir, ".env"), []byte(strings.ReplaceAll(variables, " ", "\n")), 0o600))
	p.want(code, text, "apply", "--wait")
}

func (p pooledShop) resize(web int) {
	p.asctl("group", "set-desired", "web", strconv.Itoa(web), "-n", "shop", "--wait")
}

// visit sends requests until the test ends, and counts those that fail.
func (p pooledShop) visit() *atomic.Int32 {
	toPool := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, p.Nodes[0].Balancer)
	}
	visitor := &http.Client{Timeout: browser.Timeout, Transport: &http.Transport{DialContext: toPool}}
	var failures atomic.Int32
	var visits sync.WaitGroup
	p.Cleanup(visits.Wait)
	visits.Go(func() {
		for ; p.Context().Err() == nil; time.Sleep(40 * time.Millisecond) {
			if _, err := fetch(visitor, "http://shop.example.com/rows"); err != nil {
				failures.Add(1)
			}
		}
	})
	return &failures
}

// awaitFinding returns the problem and the cause of a group's finding once they have the text.
func (p pooledShop) awaitFinding(group, kind, text string) string {
	p.Helper()
	query := fmt.Sprintf(`.findings[]? | select(.kind == %q and (.resource | endswith(%q))) | .problem, .cause // ""`,
		kind, "/"+group)
	args := []string{"doctor", "-n", "shop", "--jq", query}
	p.awaitOutput(text, args...)
	found, _ := p.try(args...) // doctor fails if it finds an error
	p.Logf("%s of %s: %s", kind, group, found)
	return found
}

// sessions returns how many connections PostgreSQL has from the applications whose names match the pattern.
func (p pooledShop) sessions(pattern string) float64 {
	query := "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app' AND application_name LIKE '" + pattern + "'"
	out := p.onDatabase("exec", "psql", "-U", "postgres", "-Atc", query)
	count, err := strconv.ParseFloat(strings.TrimSpace(out), 64)
	p.must(err)
	p.Logf("pg_stat_activity has %g sessions of %s", count, pattern)
	return count
}

func (p pooledShop) hasRefused() bool {
	return strings.Contains(p.onDatabase("logs"), "remaining connection slots")
}

// onDatabase runs a verb of docker on the database's container.
func (p pooledShop) onDatabase(verb string, args ...string) string {
	container := "as-" + filepath.Base(p.inService("db", ".name"))
	host := p.hosts[p.inService("db", ".host")]
	out, err := dockerOn(host, append([]string{verb, container}, args...)...).CombinedOutput()
	p.must(err)
	return string(out)
}

package containers_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

const sourceReader = `
kind: Rule
metadata: {name: backlog, group: worker}
spec:
  load: {metric: {source: queue, query: LLEN jobs}, perInstance: 1, period: 2s, scaleInWindow: 2s, idleAfter: 2s}
---
kind: MetricSource
metadata: {name: queue}
spec: {redis: {url: "redis://redis:6379", passwordSecret: password}}
---
kind: Configuration
metadata: {name: worker}
spec: {provider: containers, image: cache, command: [sleep, "10000"], stopTimeout: 1s}
---
kind: Group
metadata: {name: worker}
spec: {minSize: 0, maxSize: 3, configuration: worker}
`

const sourceServer = `---
kind: Configuration
metadata: {name: redis}
spec:
  provider: containers
  image: cache
  command: [redis-server, --save, "", --requirepass, hunter2]
  env: {REDISCLI_AUTH: hunter2}
  ports: [6379]
---
kind: Group
metadata: {name: redis}
spec: {minSize: 1, maxSize: 1, configuration: redis, serviceNames: [redis]}
`

func startWithRedisImage(t *testing.T) *world {
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	contracttest.NeedProgram(t, "redis-server", "redis-server")
	w := startHosts(t, "./testdata/app")
	for _, h := range w.hosts {
		w.must(dockertest.ImportRelay(w.Context(), h.Client))
		w.must(dockertest.ImportRestic(w.Context(), h.Client, "cache", "/usr/bin/redis-server", "/usr/bin/redis-cli"))
	}
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	published := strings.ReplaceAll(providers, "# address", "address")
	w.startCluster(fmt.Sprintf(published, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	for name := range w.hosts {
		w.awaitOutput(name, "host", "list")
	}
	return w
}

func TestAGroupScalesOnTheRedisOfItsNamespace(t *testing.T) {
	tier.Soak(t, "projects")
	w := startWithRedisImage(t)
	file := func(text string) string {
		name := filepath.Join(t.TempDir(), "input.yaml")
		w.must(os.WriteFile(name, []byte(text), 0o600))
		return name
	}
	fails := func(want string, args ...string) {
		t.Helper()
		if out, err := w.try(args...); err == nil || !strings.Contains(out, want) {
			t.Errorf("asctl %v: %v, %s; want %q", args, err, out, want)
		}
	}
	w.asctl("namespace", "create", "other")
	for namespace, text := range map[string]string{"default": sourceReader + sourceServer, "other": sourceReader} {
		w.asctl("secret", "set", "password", "--from-file", file("hunter2\n"), "-n", namespace)
		w.asctl("apply", "-f", file(text), "-n", namespace)
	}
	w.serving("redis", 1)
	w.awaitOutput(`missing key "jobs"`, "explain", "group", "worker")
	w.asctl("instance", "exec", "redis", "--", "redis-cli", "rpush", "jobs", "a", "b")
	w.wantText(w.asctl("metric-source", "test", "queue", "--query", "LLEN jobs"), "2\n")
	w.serving("worker", 2)
	w.awaitOutput("no group of namespace other has the service name redis", "explain", "group", "worker", "-n", "other")
	exported := w.asctl("export", "group", "worker")
	w.wantText(exported, "kind: MetricSource")
	w.asctl("diff", "--prune", "-f", file(exported))
	fails("is used by rule backlog", "metric-source", "delete", "queue", "--yes")
	fails(`"DEL" is not one of`, "apply", "-f", file(strings.Replace(sourceReader, "LLEN", "DEL", 1)))
	fails(`key "jobs" is not a sorted set`, "metric-source", "test", "queue", "--query", "ZCARD jobs")

	// With a wrong password, an empty queue scales nothing in.
	w.asctl("secret", "set", "password", "--from-file", file("outdated"))
	w.awaitOutput("WRONGPASS", "explain", "group", "worker")
	w.asctl("instance", "exec", "redis", "--", "redis-cli", "del", "jobs")
	time.Sleep(8 * time.Second) // longer than the rule waits before a scale-in
	w.wantText(w.asctl("group", "get", "worker", "--jq", ".desiredCapacity"), "2")

	// One apply gives the rule a new source.
	w.asctl("secret", "set", "url", "--from-file", file("redis://:hunter2@redis/0"))
	moved := strings.NewReplacer("queue", "broker", `url: "redis://redis:6379", passwordSecret: password`, "urlSecret: url")
	w.asctl("apply", "-f", file(moved.Replace(sourceReader)))
	w.serving("worker", 0)
	w.asctl("metric-source", "delete", "queue", "--yes")
	w.wantText(w.asctl("delete", "-f", file(sourceReader), "-n", "other", "--yes"), "metric-source/queue deleted")
}

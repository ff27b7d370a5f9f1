package cluster_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const queueManifest = `
kind: Configuration
metadata: {name: worker}
spec:
  provider: local
  command: [sh, -c, %q]
  stopTimeout: 10m
  env: {PATH: "/usr/bin:/bin", PYTHONDONTWRITEBYTECODE: "1", PYTHONPATH: %q, RQ_REDIS_URL: %q, CELERY_SETTINGS: %q}
---
kind: Group
metadata: {name: worker}
spec: {minSize: 0, maxSize: 3, configuration: worker}
---
kind: Rule
metadata: {name: queue, group: worker}
spec:
  load: {metric: {source: queues, query: %q}, perInstance: 1, period: 2s, scaleInWindow: 2s, idleAfter: 2s}
`

// TestQueuesLoseNoTask runs real workers with the queries, commands and settings of the manual.
func TestQueuesLoseNoTask(t *testing.T) {
	tier.Real(t, "crashes")
	for program, debian := range map[string]string{"celery": "celery", "redis-server": "redis-server", "rq": "python3-rq", "tini": "tini"} {
		contracttest.NeedProgram(t, program, debian)
	}
	t.Parallel()
	page, err := os.ReadFile("../../docs/guide/workers.md")
	if err != nil {
		t.Fatal(err)
	}
	quote := func(pattern string) string {
		var all []string
		for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(page, -1) {
			all = append(all, string(match[1]))
		}
		if len(all) == 0 {
			t.Fatalf("the page has no match for %s", pattern)
		}
		return strings.Join(all, "\n")
	}
	t.Run("RQ", func(t *testing.T) {
		query := strings.ReplaceAll(quote("\\| RQ \\| `(.*?)`"), ":Q", ":default")
		startQueue(t, "rq").applyWorkers(query, quote("`(rq worker --.*?)`"), "").losesNoTask()
	})
	t.Run("Celery", func(t *testing.T) {
		tier.Soak(t, "crashes")
		command := strings.Replace(quote("`(tini .*?)`"), "APP", "queues", 1) + " --concurrency 1"
		settings := quote("`((?:task|worker)_\\w+ = \\w+)`")
		query := strings.ReplaceAll(quote("\\| Celery \\| `(.*?)`"), "Q", "celery")
		startQueue(t, "celery").applyWorkers(query, command, settings).losesNoTask()
	})
	t.Run("README", func(t *testing.T) {
		tier.Soak(t, "crashes")
		startQueue(t, "rq").followReadme()
	})
}

// taskQueue is a Redis server, and a group of workers that a rule scales by it.
type taskQueue struct {
	*world
	library string
	url     string
	modules string // the directory of the tasks' code
	redis   *redis.Client
}

func startQueue(t *testing.T, library string) *taskQueue {
	t.Parallel()
	addresses, err := nodes.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	host, port, _ := strings.Cut(addresses[0], ":")
	server := exec.CommandContext(t.Context(), "redis-server", "--bind", host, "--port", port, "--save", "")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Wait() })
	q := &taskQueue{library: library, url: "redis://" + addresses[0], redis: redis.NewClient(&redis.Options{Addr: addresses[0]})}
	t.Cleanup(func() { q.redis.Close() })
	source := fmt.Sprintf("  metric-source:\n    queues: {type: redis, url: %q}\n", q.url)
	q.world = start(t, nodes.Options{Size: 1, Providers: processProviders() + source})
	q.eventually("Redis responds", func() error { return q.redis.Ping(t.Context()).Err() })
	q.modules, err = filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	return q
}

// followReadme applies the manifest of workers that the README links to, with processes in place of containers.
func (q *taskQueue) followReadme() {
	manifest := page(q.T, "examples/redis-workers.yaml")
	env := fmt.Sprintf(`env: {PATH: /usr/bin, PYTHONDONTWRITEBYTECODE: "1", PYTHONPATH: %q}`, q.modules)
	asProcesses := strings.NewReplacer("containers", "local", "image: registry.example.com/shop:1", env, "args:", "command:")
	q.expectDone("secret", "set", "redis-url", "--from-file", q.file("url", q.url))
	q.expectDone("apply", "-f", q.file("worker.yaml", asProcesses.Replace(manifest)))
	q.enqueue(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12)
	q.awaitTasks("started", "1 2") // a worker for every ten
	q.redis.Set(q.Context(), "gate", "open", 0)
	q.awaitTasks("done", "1 2 3 4 5 6 7 8 9 10 11 12")
}

func (q *taskQueue) applyWorkers(query, command, settings string) *taskQueue {
	manifest := fmt.Sprintf(queueManifest, "exec "+command, q.modules, q.url, settings, query)
	q.expectDone("apply", "-f", q.file("worker.yaml", manifest))
	return q
}

func (q *taskQueue) losesNoTask() {
	const (
		desired = "group get worker --jq .desiredCapacity//0"
		total   = "group get worker --jq .counts.total//0"
		logs    = "instance logs worker"
	)
	q.enqueue(0, 1, 2, 3)
	q.awaitTasks("started", "1 2 3")
	time.Sleep(10 * time.Second) // longer than the rule waits before a scale-in
	if out, _ := q.asctl(strings.Fields(desired)...); out != "3\n" {
		q.Fatalf("with three running tasks, the desired capacity is %s", out)
	}

	// Two workers are stopped in the middle of their tasks, while other tasks wait.
	q.enqueue(0, 4, 5)
	if q.library == "rq" {
		q.enqueue(0, 6) // a delayed one could be late by over ten minutes, as the manual says
	} else {
		q.enqueue(15, 6)
	}
	q.expectDone("rule", "update", "worker/queue", "--per-instance", "10")
	q.awaitOutput(logs, `(?is)warm shut ?down.*warm shut ?down`)
	q.redis.Set(q.Context(), "gate", "open", 0)
	q.awaitTasks("done", "1 2 3 4 5 6")
	q.awaitOutput(total, "^0\n$")

	q.enqueue(20, 7)
	q.awaitTasks("done", "1 2 3 4 5 6 7")
	q.awaitOutput(total, "^0\n$")
	q.awaitTasks("started", "1 2 3 4 5 6 7") // none twice
}

func (q *taskQueue) enqueue(delaySeconds int, numbers ...int) {
	q.Helper()
	for _, n := range numbers {
		c := exec.Command("/usr/bin/python3", "testdata/queues.py", q.library, strconv.Itoa(n), strconv.Itoa(delaySeconds))
		c.Env = append(os.Environ(), "RQ_REDIS_URL="+q.url)
		if output, err := c.CombinedOutput(); err != nil {
			q.Fatalf("%s: %v\n%s", c, err, output)
		}
	}
}

// awaitTasks waits until a list has exactly the numbers of those tasks.
func (q *taskQueue) awaitTasks(list, want string) {
	q.Helper()
	q.within(3*patience, "the tasks "+want+" are "+list, func() error {
		numbers, err := q.redis.Sort(q.Context(), list, &redis.Sort{}).Result()
		if err == nil && strings.Join(numbers, " ") != want {
			return fmt.Errorf("the list has %s", numbers)
		}
		return err
	})
}

func (q *taskQueue) awaitOutput(command, pattern string) {
	q.Helper()
	q.within(3*patience, "the output of "+command+" matches "+pattern, func() error {
		if out, _ := q.asctl(strings.Fields(command)...); !regexp.MustCompile(pattern).MatchString(out) {
			time.Sleep(time.Second)
			return fmt.Errorf("it is:\n%s", out)
		}
		return nil
	})
}

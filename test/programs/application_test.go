package programs

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// setup is what the owner of the application needy.py writes. All else has its default.
type setup struct {
	command    string
	queue      string // the library of a worker; "" for a site
	tag        string
	port       int
	healthPath string
	password   string
	memoryMib  int
}

var (
	web    = setup{command: "gunicorn --bind 0.0.0.0:8080 needy:app", port: 8080, healthPath: "/up"}
	rq     = setup{command: "rq worker", queue: "rq"}
	celery = setup{command: "celery --app needy:celery worker --concurrency 1", queue: "celery"}
)

const applicationManifest = `
kind: Configuration
metadata: {name: %[1]s}
spec:
  provider: containers
  image: %[2]s
  command: [sh, -c, 'exec %[3]s']
  env: {PYTHONPATH: /app, PYTHONDONTWRITEBYTECODE: "1"}
  secretEnv: {RQ_REDIS_URL: %[1]s}
  memoryMib: %[4]d
  ports: [%[5]s]
  providerConfig: {volumes: ["usr:/usr:ro"]}
---
kind: Group
metadata: {name: %[1]s}
spec: {minSize: 1, maxSize: 2, configuration: %[1]s, balancers: [%[6]s], rollout: {onChange: refresh}}
`

// application is a group that runs needy.py, with a Redis of its own.
type application struct {
	*site
	t     *testing.T
	redis *redisServer
	setup setup
	tasks int // enqueued so far
}

func (c *cluster) newApplication(t *testing.T) *application {
	need(t, gunicorn.needs)
	a := &application{
		site:  &site{cluster: c, name: fmt.Sprintf("shop-%d", sites.Add(1))},
		t:     t,
		redis: startRedis(t, c.gateway),
	}
	t.Cleanup(func() { a.remove(t) })
	return a
}

func (a *application) image(s setup) string { return a.repository() + ":" + cmp.Or(s.tag, "1") }

// apply sets the secret, and writes the manifest.
func (a *application) apply(s setup) {
	a.setup = s
	port := ""
	balancer := ""
	if s.queue == "" {
		port = fmt.Sprint(s.port)
		balancer = fmt.Sprintf("{provider: edge, pool: web, hostnames: [%s], healthPath: %s}", a.name, s.healthPath)
	} else {
		need(a.t, map[string]string{"rq": "python3-rq", "celery": "celery"})
	}
	_, err := a.try(a.redis.url(cmp.Or(s.password, redisPassword)), "secret", "set", a.name)
	must(a.t, err)
	manifest := fmt.Sprintf(applicationManifest, a.name, a.image(s), s.command, cmp.Or(s.memoryMib, 256), port, balancer)
	_, err = a.try(manifest, "apply", "-f", "-")
	must(a.t, err)
}

// use asks for a report, as a visitor or with a task, and returns an error unless it is made.
func (a *application) use() error {
	if a.setup.queue == "" {
		return a.visit(a.Nodes[0].Balancer, patience, get("/report")).err
	}
	a.tasks++
	key := fmt.Sprint("report-", a.tasks)
	enqueue := exec.CommandContext(a.t.Context(), "/usr/bin/python3", "-B", "testdata/needy.py", a.setup.queue, key)
	enqueue.Env = []string{"RQ_REDIS_URL=" + a.redis.url(redisPassword)}
	out, err := enqueue.CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return eventually(patience, func() error { return a.redis.client.Get(a.t.Context(), key).Err() })
}

// explanation is the part of `asctl explain group` that says what to do.
type explanation struct{ Advice, Command string }

// awaitCause waits until the first sentence of `asctl explain group` matches a pattern. It also returns how long that
// took.
func (a *application) awaitCause(pattern string) (explanation, time.Duration) {
	start := time.Now()
	var printed string
	must(a.t, eventually(maxSilence, func() error {
		var err error
		printed, err = a.try("", "explain", "group", a.name)
		first, _, _ := strings.Cut(printed, "\n")
		if !regexp.MustCompile(pattern).MatchString(first) {
			return errors.Join(err, fmt.Errorf("the first sentence has no match for %s: %s", pattern, first))
		}
		return nil
	}))
	took := time.Since(start)
	a.t.Log(printed)
	out, err := a.try("", "explain", "group", a.name, "-o", "json")
	must(a.t, err)
	var e explanation
	must(a.t, json.Unmarshal([]byte(out), &e))
	return e, took
}

// follow runs a command that asctl has printed, and returns its output.
func (a *application) follow(command string) string {
	arguments, isOurs := strings.CutPrefix(command, "asctl ")
	if !isOurs {
		a.t.Fatalf("the advised command is %q", command)
	}
	out, err := a.try("", strings.Fields(arguments)...)
	must(a.t, err)
	return out
}

// checkIsInService is needed beside use, since a pool without a healthy target also tries those that fail their check.
func (a *application) checkIsInService() error {
	all, err := a.instances()
	if !slices.ContainsFunc(all, func(i instance) bool { return i.State == "IN_SERVICE" }) {
		return errors.Join(err, errors.New("no instance is in service"))
	}
	return nil
}

// useInVain asks for a report that must not be made.
func (a *application) useInVain() {
	must(a.t, eventually(maxSilence, a.checkIsInService))
	if a.use() == nil {
		a.t.Fatal("the application works")
	}
}

// awaitWorking returns how long it took until the application was in service and could be used.
func (a *application) awaitWorking() time.Duration {
	start := time.Now()
	must(a.t, eventually(maxRepair, a.checkIsInService))
	must(a.t, eventually(maxRepair-time.Since(start), a.use))
	return time.Since(start)
}

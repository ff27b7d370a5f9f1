package containers_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

var fullWorkers = flag.Bool("workers.full", false, "give each library 300 tasks of up to 5 minutes, with default settings")

// workerFile lacks depends_on, as many files do.
const workerFile = `
name: %s
services:
  redis:
    image: redis
    command: [sh, -c, 'exec redis-server --requirepass "$$PASSWORD"']
    environment: [PASSWORD]
    volumes: [data:/data]
  jobs:
    image: workers
    command: %s
    environment: {%s: "redis://:${PASSWORD}@redis", RELEASE: "%d"}
    volumes: [./app:/app:ro]
    x-as: %s
volumes:
  data:
`

const queuePassword = "hunter2hunter2"

// longestTask is the time of a task that the test does not end.
const longestTask = 5 * time.Minute

type queueLibrary struct {
	name, command, variable, producer string
	concurrency                       int
}

var queueLibraries = []queueLibrary{
	{"rq", "rq worker --with-scheduler mail", "RQ_REDIS_URL", "/usr/bin/python3 -B with_rq.py", 1},
	{"celery", `sh -c "cd /app && celery -A with_celery worker -Q mail -c 2"`, "CELERY_BROKER_URL", "/usr/bin/python3 -B with_celery.py", 2},
	{"sidekiq", "sidekiq -r ./with_sidekiq.rb -q mail -c 2", "REDIS_URL", "/usr/bin/ruby with_sidekiq.rb", 2},
}

// workload is the size of the story.
type workload struct {
	extension string
	deploys   int
	// burst is the number of short tasks before each event. busy is how many workers have long ones at a peak.
	burst, busy int
}

var (
	fullWorkload  = workload{"{queue: {}, group: {minSize: 0, maxSize: 8}}", 2, 58, 5}
	shortWorkload = workload{
		"{queue: {period: 2s, scaleInWindow: 6s, idleAfter: 15s}, " +
			"group: {minSize: 0, maxSize: 2, rollout: {checkpointDelay: 6s, bakeTime: 1s}}}", 1, 2, 2,
	}
)

// TestWorkersFinishEachTaskOnce takes a project of each library through the same events, side by side.
func TestWorkersFinishEachTaskOnce(t *testing.T) {
	tier.Soak(t, "projects")
	load := shortWorkload
	if *fullWorkers {
		load = fullWorkload
	}
	w := startWorkerHosts(t)
	var projects []*workerProject
	for _, library := range queueLibraries {
		projects = append(projects, &workerProject{composeProject: composeProject{dir: t.TempDir()}, queueLibrary: library, workload: load})
	}
	each := func(step string, do func(p *workerProject)) { sideBySide(w, projects, step, do) }

	w.asctl("host", "cordon", "engines/h2") // which keeps Redis from the host that is drained
	each("start", (*workerProject).start)
	w.asctl("host", "uncordon", "engines/h2")
	each("scale", func(p *workerProject) {
		p.recordOutput(w)
		if *fullWorkers {
			p.enqueue(fmt.Sprintf("whole:%.0f:0", longestTask.Seconds()))
		}
		p.occupy(p.busy * p.concurrency)
		peak := p.awaitCount(".counts.inService", func(n int) bool { return n >= p.busy })
		p.endAllBut(1)
		p.awaitCount(".counts.inService", func(n int) bool { return n < peak })
	})
	each("deploy", func(p *workerProject) {
		for n := range p.deploys {
			p.endAllBut(0)
			p.occupy(1)
			p.write(p.queueLibrary.command, n+2)
			p.want(0, "is finishing its task", "apply", "--wait")
		}
	})
	each("load", func(p *workerProject) {
		p.endAllBut(0)
		p.occupy(p.busy * p.concurrency)
	})
	w.asctl("host", "drain", "engines/h2")
	each("drain", func(p *workerProject) {
		p.awaitOutput("true", "instance", "list", "jobs", "-n", p.name, "--jq", `any(.instances[]?; .host == "h2" and .signalTime)`)
	})
	leader, err := w.Leader(t.Context())
	w.must(err)
	leader.Kill()
	time.Sleep(15 * time.Second) // in which the next leader must neither signal again nor kill
	each("end", func(p *workerProject) {
		p.endAllBut(0)
		p.occupy(1)
		p.extension = strings.Replace(p.extension, "checkpointDelay: 6s", "checkpointDelay: 2m", 1) // a program may load for longer
		p.write(strings.Replace(p.queueLibrary.command, "mail", "mail --no-such-option", 1), p.deploys+1)
		p.want(1, "ROLLED_BACK", "apply", "--wait")
		p.endAllBut(0)
		p.awaitTasks()
		p.awaitCount(".counts.total", func(n int) bool { return n == 0 })
		p.deleteDuringATask()
	})
}

// startWorkerHosts runs a cluster whose hosts have the images redis and workers, and further ones.
func startWorkerHosts(t *testing.T, images ...string) *world {
	w := startProject(t, interruptedProviders, "").world
	w.loadWorkerImages(images...)
	return w
}

func (w *world) loadWorkerImages(images ...string) {
	packages := map[string]string{"rq": "python3-rq", "celery": "celery", "sidekiq": "ruby-sidekiq", "redis-server": "redis-server"}
	for program, debian := range packages {
		contracttest.NeedProgram(w.T, program, debian)
	}
	for _, name := range append(images, "redis", "workers") {
		built, err := rig.OfficialImage(w.Context(), name)
		w.must(err)
		for _, h := range w.hosts {
			load := exec.Command("sh", "-ec", rig.LoadImage, built, name+":latest", h.Endpoint())
			load.Dir = w.TempDir()
			w.run(load)
		}
	}
}

// sideBySide takes one step in all projects, and ends the test if it fails in any.
func sideBySide(w *world, projects []*workerProject, step string, do func(p *workerProject)) {
	var all sync.WaitGroup
	for _, p := range projects {
		all.Go(func() {
			w.Run(step+"/"+p.name, func(t *testing.T) {
				p.world = new(*w)
				p.T = t
				defer p.describeFailure()
				do(p)
			})
		})
	}
	all.Wait()
	if w.Failed() {
		w.FailNow()
	}
}

// workerProject is a project whose service jobs takes tasks.
type workerProject struct {
	composeProject
	queueLibrary
	workload
	redis *redis.Client
	// sent has the names of all tasks, and held those of the long ones that the test has yet to end.
	sent, held []string
}

func (p *workerProject) describeFailure() {
	if !p.Failed() {
		return
	}
	for _, command := range []string{"explain group", "instance list", "activity list", "instance logs --tail 10"} {
		out, _ := p.try(append(strings.Fields(command), "jobs", "-n", p.name)...) // the output has the error
		p.Log(out)
	}
	if p.redis == nil {
		return
	}
	started := p.noted("started")
	done := p.noted("done")
	for _, name := range p.sent {
		starts := len(slices.DeleteFunc(slices.Clone(started), func(other string) bool { return other != name }))
		if isDone := slices.Contains(done, name); starts != 1 || !isDone {
			p.Logf("task %s: %d starts, done: %t\n%s", name, starts, isDone, p.searchOutput(name))
		}
	}
	p.Log(p.redis.ZRange(p.Context(), "rq:failed:mail", 0, -1), p.redis.HVals(p.Context(), "unacked"))
	p.Logf("the workers' errors:\n%s", p.searchOutput("Traceback|ERROR|WARN|does not answer"))
}

// recordOutput keeps what the workers write, which would go with their containers.
func (p *workerProject) recordOutput(w *world) {
	file, err := os.Create(filepath.Join(p.dir, "output"))
	p.must(err)
	defer file.Close()
	follow := exec.CommandContext(w.Context(), binaries.Path(w, "asctl"),
		"--addr", strings.Join(w.GRPCAddresses(), ","), "instance", "logs", "jobs", "--follow", "-n", p.name)
	follow.Stdout = file
	follow.Stderr = file
	p.must(follow.Start())
	w.Cleanup(func() { _ = follow.Wait() }) // the context has killed it
}

func (p *workerProject) searchOutput(words string) []byte {
	out, _ := exec.Command("grep", "-Ew", "-m5", "-A20", words, filepath.Join(p.dir, "output")).CombinedOutput() // there may be none
	return out
}

func (p *workerProject) write(command string, release int) {
	p.writeFile("compose.yaml", fmt.Sprintf(workerFile, p.name, command, p.variable, release, p.extension))
}

func (p *workerProject) writeFile(name, text string) {
	p.must(os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600))
}

// start applies the project. A delayed task, which fails once, then has to wake it.
func (p *workerProject) start() {
	p.must(os.CopyFS(filepath.Join(p.dir, "app"), os.DirFS("testdata/workers")))
	p.writeFile(".env", "PASSWORD="+queuePassword)
	p.write(p.queueLibrary.command, 1)
	p.want(0, "is ready", "apply", "--wait")
	p.want(0, "", "diff")
	p.awaitCount(".counts.total", func(n int) bool { return n == 0 }) // the worker that apply has tried
	var i instance
	p.must(json.Unmarshal([]byte(p.asctl("instance", "list", "redis", "-n", p.name, "--jq", ".instances[0]")), &i))
	_, port, err := net.SplitHostPort(i.Endpoints[0].Address)
	p.must(err)
	p.redis = redis.NewClient(&redis.Options{Addr: fmt.Sprint(p.hosts[i.Host].Address, ":", port), Password: queuePassword})
	p.enqueue("retried:1:3")
	p.awaitTasks()
}

// enqueue sends tasks of the form NAME:SECONDS:DELAY with the library's own client.
func (p *workerProject) enqueue(tasks ...string) {
	words := append(strings.Fields(p.producer), tasks...)
	producer := exec.Command(words[0], words[1:]...)
	producer.Dir = "testdata/workers"
	producer.Env = []string{p.variable + "=redis://:" + queuePassword + "@" + p.redis.Options().Addr}
	p.run(producer)
	for _, task := range tasks {
		name, _, _ := strings.Cut(task, ":")
		p.sent = append(p.sent, name)
	}
}

// occupy sends long tasks and a burst of short ones, and waits until the long ones run.
func (p *workerProject) occupy(long int) {
	var tasks []string
	for n := range long {
		name := fmt.Sprint("long-", len(p.sent)+n)
		p.held = append(p.held, name)
		tasks = append(tasks, fmt.Sprintf("%s:%.0f:0", name, longestTask.Seconds()))
	}
	for n := range p.burst {
		tasks = append(tasks, fmt.Sprintf("short-%d:%d:0", len(p.sent)+n, 1+n%4))
	}
	p.enqueue(tasks...)
	p.awaitNoted("started", p.held)
}

// endAllBut lets the long tasks end, apart from the oldest n.
func (p *workerProject) endAllBut(n int) {
	for _, name := range p.held[n:] {
		p.must(p.redis.RPush(p.Context(), "end-"+name, 1).Err())
	}
	p.held = p.held[:n]
}

func (p *workerProject) noted(list string) []string {
	names, err := p.redis.LRange(p.Context(), list, 0, -1).Result()
	p.must(err)
	return slices.Sorted(slices.Values(names))
}

// await outlasts the longest task, and the rule's wait for size 0.
func (p *workerProject) await(check func() error) {
	p.Helper()
	deadline := time.Now().Add(longestTask + 2*time.Minute)
	for err := check(); err != nil; err = check() {
		if time.Now().After(deadline) {
			p.Fatal(err)
		}
		time.Sleep(time.Second)
	}
}

func (p *workerProject) awaitNoted(list string, tasks []string) {
	p.await(func() error {
		noted := p.noted(list)
		open := slices.DeleteFunc(slices.Clone(tasks), func(name string) bool { return slices.Contains(noted, name) })
		if len(open) > 0 {
			return fmt.Errorf("the tasks %v are not %s", open, list)
		}
		return nil
	})
}

// awaitTasks waits until each task has ended, and checks that it has started once.
func (p *workerProject) awaitTasks() {
	p.awaitNoted("done", p.sent)
	if started := p.noted("started"); len(started) != len(p.sent) {
		p.Fatalf("%d tasks have started %d times: %v", len(p.sent), len(started), started)
	}
	p.Logf("%d tasks have each run once", len(p.sent))
}

func (p *workerProject) count(field string) int {
	n, err := strconv.Atoi(strings.TrimSpace(p.asctl("group", "get", "jobs", "-n", p.name, "--jq", field+"//0")))
	p.must(err)
	return n
}

func (p *workerProject) awaitCount(field string, isWanted func(int) bool) (n int) {
	p.Helper()
	p.await(func() error {
		n = p.count(field)
		if !isWanted(n) {
			return fmt.Errorf("%s stays %d", field, n)
		}
		return nil
	})
	return n
}

// deleteDuringATask checks that Redis outlasts the worker.
func (p *workerProject) deleteDuringATask() {
	p.Cleanup(func() { _ = p.redis.Close() }) // describeFailure needs it until then
	p.awaitTasks()
	p.Log(p.asctl("activity", "list", "jobs", "-n", p.name))
	p.must(p.redis.Del(p.Context(), "started", "done").Err())
	p.sent = nil
	p.enqueue("last:6:0")
	p.must(p.redis.BLPop(p.Context(), time.Minute, "started").Err())
	ended := make(chan error, 1)
	go func() { ended <- p.redis.BLPop(p.Context(), time.Minute, "done").Err() }()
	p.want(0, "metric-source/jobs-queue deleted", "delete", "--force", "--yes")
	p.must(<-ended)
}

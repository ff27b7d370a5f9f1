package month

import (
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/rig"
)

//go:embed testdata/tasks.py
var tasksProgram string

// queueFile has the guide's worker and Redis, and a service that queues short tasks.
const queueFile = `name: %s
x-app: &app
  image: workers
  environment: {REDIS_URL: "redis://redis", REPORTS: %q}
  volumes: [./tasks.py:/app/tasks.py:ro]
  depends_on: [redis]
services:
  web: {<<: *app, command: python3 tasks.py, init: true}
  worker: {<<: *app, command: "rq worker --url redis://redis", x-as: {queue: {}}}
  redis:
    image: redis
    command: %s
    volumes: [queue:/data]
    x-as: {group: {backup: {cron: %s}}}
volumes:
  queue:
`

// redisCommands end with one whose login the file does not show.
var redisCommands = []string{"redis-server", "redis-server --appendonly yes", "redis-server /dev/null"}

// backUpQueue saves the Redis of a project of its own, while tasks arrive.
func backUpQueue(m *month) bool {
	if m.hasSilentHost() {
		return false
	}
	m.loadQueueImages()
	name := m.fresh("notes")
	m.writeQueueProject(name)
	defer m.enter(m.project)
	applied := m.asctl("apply", "-f", firstFile, "--wait", "--timeout", backupWait.String())
	if applied.failed() {
		m.broken(isReady, "the project with a queue does not start in step %d", m.step)
	} else {
		m.awaitQueued(name)
		for range 3 {
			m.succeeds("a backup", m.asctl("volume", "backup", name+"_queue", "-n", name, "--timeout", backupWait.String()))
			m.awaitQueued(name)
		}
		m.checkTasks(name, applied)
	}
	m.asctl("delete", "-f", firstFile, "--force", "--yes", "--wait", "--timeout", backupWait.String())
	m.check()
	return true
}

func (m *month) loadQueueImages() {
	contracttest.NeedProgram(m.T, "rq", "python3-rq")
	contracttest.NeedProgram(m.T, "celery", "celery")
	contracttest.NeedProgram(m.T, "sidekiq", "ruby-sidekiq")
	contracttest.NeedProgram(m.T, "redis-server", "redis-server")
	for _, name := range []string{"redis", "workers"} {
		built, err := rig.OfficialImage(m.Context(), name)
		m.must(err)
		for _, h := range m.hosts {
			load := exec.Command("sh", "-ec", rig.LoadImage, built, name+":latest", h.Endpoint())
			load.Dir = m.TempDir()
			m.run(load)
		}
	}
}

func (m *month) writeQueueProject(name string) {
	file := fmt.Sprintf(queueFile, name, m.receiver.url+"/"+name, pick(m, redisCommands...), m.distantSchedule())
	m.workDir = name
	dir := filepath.Join(m.home, name)
	m.must(os.Mkdir(dir, 0o700))
	m.must(os.WriteFile(filepath.Join(dir, "tasks.py"), []byte(tasksProgram), 0o644))
	m.must(os.WriteFile(filepath.Join(dir, firstFile), []byte(file), 0o600))
	m.print("%s$ cat > %s <<'END'\n%sEND", name, firstFile, file)
}

// awaitQueued waits until the project has queued some further tasks.
func (m *month) awaitQueued(name string) {
	count := func() int { return len(m.receiver.received("/" + name + "/queued")) }
	wanted := count() + 5
	if !within(patientWait, func() bool { return count() >= wanted }) {
		m.broken(runsTasks, "%s can queue no tasks in step %d", name, m.step)
	}
}

// checkTasks checks that each task that was queued until now runs once, unless the apply has warned.
func (m *month) checkTasks(name string, applied result) {
	if applied.says("which can lose tasks") {
		return
	}
	queued := m.receiver.received("/" + name + "/queued")
	var wrong []string
	within(patientWait, func() bool {
		runs := map[string]int{}
		for _, task := range m.receiver.received("/" + name + "/ran") {
			runs[task]++
		}
		wrong = slices.DeleteFunc(slices.Clone(queued), func(task string) bool { return runs[task] == 1 })
		return len(wrong) == 0
	})
	m.remark("%d tasks were queued", len(queued))
	if len(wrong) > 0 {
		m.broken(runsTasks, "%d of %d tasks have not run once in step %d: %v", len(wrong), len(queued), m.step, wrong)
	}
}

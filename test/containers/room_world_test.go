package containers_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers/dockertest"
)

var provesRoom = flag.Bool("prove-room", false, "run all cases on hosts of 1 GiB")

// reportOneGiB lets an engine report 1 GiB. $0 is a file that it may write.
const reportOneGiB = `sed -E 's/^(MemTotal:).*/\1 1048576 kB/' /proc/meminfo >"$0"; mount --bind "$0" /proc/meminfo`

// limitContainers makes a cgroup of 1 GiB, and returns the flags with which an engine puts its containers there.
func (w *world) limitContainers(host int) []string {
	name := fmt.Sprintf("as-small-%d-%d", os.Getpid(), host)
	directory := filepath.Join("/sys/fs/cgroup/memory", name)
	if err := os.Mkdir(directory, 0o755); err != nil {
		w.Skipf("NOT TESTED: a small host needs cgroup v1: %v", err)
	}
	w.Cleanup(func() {
		for _, pattern := range []string{name + "/*/", name} {
			groups, _ := filepath.Glob(filepath.Join("/sys/fs/cgroup/*", pattern)) // the pattern is valid
			for _, group := range groups {
				_ = os.Remove(group) // some are a cgroup's files
			}
		}
	})
	w.must(os.WriteFile(filepath.Join(directory, "memory.limit_in_bytes"), []byte("1G"), 0))
	w.must(os.WriteFile(filepath.Join(directory, "memory.swappiness"), []byte("0"), 0))
	return []string{"--cgroup-parent", "/" + name, "--exec-opt", "native.cgroupdriver=cgroupfs"}
}

// smallShop is the project shop on hosts of 1 GiB, with Redis on h1. The test fails unless Redis keeps its process.
type smallShop struct {
	*workerProject
	// redisKeys are further lines of the service redis.
	redisKeys string
	// kills counts the engines' oom events.
	kills atomic.Int32
}

const smallShopFile = `
name: shop
volumes: {queue: null, uploads: null}
services:
  redis:
    image: redis
    command: [redis-server, --save, "3600 1", --requirepass, ` + queuePassword + `]
    volumes: [queue:/data]
    x-as: {group: {backup: {cron: 0 0 29 2 *}}}
`

const quickRollout = "checkpointDelay: 6s, bakeTime: 1s"

// rqWorkers returns the service jobs. It follows its queue from size 0.
func rqWorkers(most, release int) string {
	return fmt.Sprintf(`  jobs:
    image: workers
    command: rq worker mail
    environment: {RQ_REDIS_URL: "redis://:%s@redis", RELEASE: "%d"}
    x-as:
      queue: {period: 2s, scaleInWindow: 6s, idleAfter: 15s}
      group: {minSize: 0, maxSize: %d, rollout: {%s}}
    volumes:
      - ./app:/app:ro
`, queuePassword, release, most, quickRollout)
}

// holder returns a service whose instances hold the memory. extension is its x-as.
func holder(name string, mib int, extension string) string {
	return fmt.Sprintf(`  %s:
    image: workers
    command: python3 holder.py
    expose: [8080]
    environment: {MIB: "%d"}
    x-as: {%s}
    volumes:
      - ./app:/app:ro
`, name, mib, extension)
}

// withUploads follows the text of rqWorkers or holder.
const withUploads = "      - uploads:/uploads\n"

// asSite is an extension for holder.
const asSite = "hostnames: [shop.example.com], group: {rollout: {" + quickRollout + "}}"

func needProofOfRoom(t *testing.T) {
	t.Helper()
	if !*provesRoom {
		t.Skip("needs -prove-room")
	}
}

// startSmallShop runs Redis.
func startSmallShop(t *testing.T, o backupOptions, redisKeys string) *smallShop {
	o.isSmall = true
	w := startBackups(t, o).world
	w.must(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0)) // between the hosts
	w.loadWorkerImages()
	library := queueLibrary{name: "shop", variable: "RQ_REDIS_URL", producer: "/usr/bin/python3 -B heavy.py"}
	s := &smallShop{redisKeys: redisKeys}
	s.workerProject = &workerProject{composeProject: composeProject{world: w, dir: t.TempDir()}, queueLibrary: library}
	for _, h := range w.hosts {
		go s.countKills(h)
	}
	s.must(os.CopyFS(filepath.Join(s.dir, "app"), os.DirFS("testdata/workers")))
	if w.hosts["h2"] != nil {
		s.asctl("host", "cordon", "engines/h2")
		defer s.asctl("host", "uncordon", "engines/h2")
	}
	s.apply("")
	return s
}

// prove runs the case, and checks that Redis has kept its process.
func (s *smallShop) prove(steps func()) {
	process := s.connectToRedis()
	defer s.describe()
	steps()
	if now := s.connectToRedis(); now != process {
		s.Errorf("Redis was the process %s, and is %s", process, now)
	}
}

// proveWithoutKills also checks that no host has run out of memory.
func (s *smallShop) proveWithoutKills(steps func()) {
	s.prove(steps)
	if n := s.kills.Load(); n > 0 {
		s.Errorf("the engines have reported %d oom events", n)
	}
}

func (s *smallShop) countKills(h *dockertest.Host) {
	stream := h.Client.Events(s.Context(), client.EventsListOptions{Filters: client.Filters{}.Add("event", "oom")})
	for {
		select {
		case <-stream.Messages:
			s.kills.Add(1)
		case <-stream.Err:
			return
		}
	}
}

func (s *smallShop) describe() {
	commands := []string{"host list", "group list", "doctor"}
	if s.Failed() {
		groups, _ := s.try("group", "list", "-n", "shop", "--jq", `.groups[].name | split("/") | last`) // there may be no node
		for group := range strings.FieldsSeq(groups) {
			commands = append(commands, "explain group "+group, "instance list --all -o wide "+group, "activity list "+group)
		}
	}
	for _, command := range commands {
		out, _ := s.try(append(strings.Fields(command), "-n", "shop")...) // the output has the error
		s.Logf("asctl %s\n%s", command, out)
	}
}

// apply deploys Redis and the services.
func (s *smallShop) apply(services string) {
	s.Helper()
	s.applyFile(smallShopFile + s.redisKeys + services)
}

// applyOther deploys another project.
func (s *smallShop) applyOther(project, services string) {
	s.Helper()
	s.applyFile("name: " + project + "\nvolumes: {uploads: null}\nservices:\n" + services)
}

func (s *smallShop) applyFile(text string) {
	s.Helper()
	s.writeFile("compose.yaml", text)
	s.want(0, "is ready", "apply", "--wait", "--timeout", "4m")
	if s.Failed() {
		s.FailNow()
	}
}

// applySleeping returns when the worker that apply has tried is gone. Its group's need is that of an idle worker.
func (s *smallShop) applySleeping(services string) {
	s.apply(services)
	s.awaitCount(".counts.total", func(n int) bool { return n == 0 })
}

// fillRedis returns when Redis holds the memory, in keys of a page each, and the host's use has it.
func (s *smallShop) fillRedis(mib int) {
	const fill = `for n = 1, 250 do redis.call("set", ARGV[1] .. ":" .. n, string.rep("x", 4000)) end return 0`
	for n := range mib {
		s.must(s.redis.Eval(s.Context(), fill, nil, n).Err())
	}
	s.awaitUse(mib, 1024)
}

// awaitUse waits until the use of h1 is in the range.
func (s *smallShop) awaitUse(least, most int) {
	s.Helper()
	s.awaitNumber(least, most, "host", "get", "engines/h1", "--jq", ".usedMemoryMib//0")
}

func (s *smallShop) awaitNeed(project, group string, least, most int) {
	s.Helper()
	s.awaitNumber(least, most, "group", "get", group, "-n", project, "--jq", ".memoryNeed.memoryMib//0")
}

func (s *smallShop) awaitServing(project, group string, least, most int) {
	s.Helper()
	s.awaitNumber(least, most, "group", "get", group, "-n", project, "--jq", ".counts.inService//0")
}

func (s *smallShop) awaitNumber(least, most int, args ...string) {
	s.Helper()
	s.await(func() error {
		n, err := strconv.Atoi(strings.TrimSpace(s.asctl(args...)))
		s.must(err)
		if n < least || n > most {
			return fmt.Errorf("asctl %s prints %d, want %d to %d", strings.Join(args, " "), n, least, most)
		}
		return nil
	})
}

// backlog sends tasks that each hold the memory for eight seconds.
func (s *smallShop) backlog(count, mib int) {
	var tasks []string
	for n := range count {
		tasks = append(tasks, fmt.Sprintf("task-%d:8:%d", len(s.sent)+n, mib))
	}
	s.enqueue(tasks...)
}

// awaitUncut is awaitTasks, but ends at the first task that RQ sees fail.
func (s *smallShop) awaitUncut() {
	s.Helper()
	s.await(func() error {
		failed, err := s.redis.ZRange(s.Context(), "rq:failed:mail", 0, -1).Result()
		if err != nil || len(failed) > 0 {
			s.Fatalf("the tasks %v are cut: %v", failed, err)
		}
		if done := s.noted("done"); len(done) < len(s.sent) {
			return fmt.Errorf("%d of %d tasks are done", len(done), len(s.sent))
		}
		return nil
	})
	s.awaitTasks()
}

// visit fails the test unless the site responds.
func (s *smallShop) visit(path string) {
	s.Helper()
	_, err := visitShop(s.Nodes[0], path)
	s.must(err)
}

// letRoomBeTaken waits until the first minute of new instances is over, after which their use may let further ones start.
func letRoomBeTaken() { time.Sleep(80 * time.Second) }

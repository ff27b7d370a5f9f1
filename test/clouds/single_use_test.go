package clouds

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/tier"
)

// queue has tasks that are all alike. A machine does one with a request for /task.
type queue struct {
	url                string
	added, asked, done atomic.Int32
}

// serve runs the handler where the machines of the host with that number reach it, and returns its URL.
func serve(t *testing.T, number int, handler http.HandlerFunc) string {
	listener, err := net.Listen("tcp", fmt.Sprintf("198.19.%d.1:0", number))
	check(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() { _ = http.Serve(listener, handler) }()
	return "http://" + listener.Addr().String()
}

// newQueue returns an empty queue, and makes it the fixture's metric source.
func newQueue(t *testing.T, number int, f *fixture) *queue {
	q := &queue{}
	q.url = serve(t, number, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/task" {
			_, _ = fmt.Fprintf(w, `{"tasks": %d}`, q.added.Load()-q.done.Load())
			return
		}
		select {
		case <-time.After(time.Duration(6+q.asked.Add(1)%5) * time.Second):
			q.done.Add(1)
		case <-r.Context().Done():
		}
	})
	f.Others = fmt.Sprintf("  metric-source:\n    queue: {type: http-json, url: %q, jq: .tasks}", q.url)
	return q
}

// applySingleUse sets up a group that follows the queue.
func (r *rig) applySingleUse(group, fields string) (string, error) {
	return r.try(fmt.Sprintf(`kind: Configuration
metadata: {name: %[1]s}
spec: {provider: cloud, %[2]s}
---
kind: Group
metadata: {name: %[1]s}
spec: {configuration: %[1]s, minSize: 0, singleUse: true, maxInstanceLifetime: 1h, %[3]s}
---
kind: Rule
metadata: {name: tasks, group: %[1]s}
spec: {load: {metric: {source: queue}, perInstance: 1, period: 5s}}
`, group, r.Configuration, fields), "apply", "-f", "-")
}

// awaitFinished waits until the group is empty, and checks that it has had just so many instances, which all finished.
func (r *rig) awaitFinished(group string, want int) {
	r.Helper()
	r.eventually("the rule has seen the empty queue", func() (any, bool) {
		out := r.asctl("explain", "group", group)
		return out, strings.Contains(out, " is at 0,")
	})
	r.inService(group, 0)
	all := r.asctl("instance", "list", group, "--all", "-o", "json")
	if launched, finished := strings.Count(all, `"statusCode"`), strings.Count(all, `"TASK_DONE"`); launched != want || finished != want {
		r.Errorf("%d instances were launched and %d finished, want %d", launched, finished, want)
	}
	if findings, _ := r.try("", "doctor"); strings.Contains(findings, group) {
		r.Errorf("doctor finds:\n%s", findings)
	}
}

// doTwentyTasks has a group of at most 12 do them, and kills the leader meanwhile.
func (r *rig) doTwentyTasks(q *queue, furtherFiles ...string) {
	_, err := r.applySingleUse("runner", "maxSize: 12")
	check(r.T, err)
	for _, file := range furtherFiles {
		_, err = r.try(file, "apply", "-f", "-")
		check(r.T, err)
	}
	q.added.Store(20)
	r.eventually("some tasks are done", func() (any, bool) { return q.asked.Load(), q.done.Load() >= 3 })
	r.leader().Kill()
	r.eventually("all tasks are done", func() (any, bool) { return q.done.Load(), q.done.Load() >= 20 })
	r.awaitFinished("runner", 20)
	if asked := q.asked.Load(); asked != 20 {
		r.Errorf("%d machines asked for a task", asked)
	}
}

func newDocker(t *testing.T, number int) fixture {
	t.Parallel()
	lxdtest.Need(t) // or the tests have no network of their own
	contracttest.NeedProgram(t, "dockerd", "docker.io")
	h, err := dockertest.StartHost(t.Context(), number)
	check(t, err)
	t.Cleanup(h.Close)
	busybox, err := exec.LookPath("busybox")
	check(t, err)
	archive, err := dockertest.Archive(busybox)
	check(t, err)
	source := client.ImageImportSource{Source: bytes.NewReader(archive), SourceName: "-"}
	response, err := h.Client.ImageImport(t.Context(), source, "tiny", client.ImageImportOptions{})
	check(t, err)
	_, err = io.Copy(io.Discard, response)
	check(t, err)
	check(t, response.Close())
	return fixture{Provider: fmt.Sprintf("{type: docker, hosts: {h1: {zone: a, endpoint: %q}}}", h.Endpoint())}
}

// runAtBoot lets the machines of the image tiny run a command once they have an address, and then power off.
func runAtBoot(t *testing.T, s *lxdtest.Server, command string) {
	check(t, s.Share("/etc/boot", []byte("busybox udhcpc -q -T 1 -t 60 -s /etc/lease\n"+command+"\nbusybox poweroff -f\n")))
	check(t, s.Share("/etc/inittab", []byte("::once:/bin/sh /etc/boot\n")))
}

func TestSingleUseOnDocker(t *testing.T) {
	tier.Soak(t, "clouds")
	network := newNetwork()
	f := newDocker(t, network)
	q := newQueue(t, network, &f)
	f.Configuration = fmt.Sprintf(`image: tiny, command: [/busybox, wget, -qO-, "%s/task"]`, q.url)
	start(t, f).doTwentyTasks(q)
}

// withProcesses adds the compute provider "local", for the jobs of hooks.
func (f fixture) withProcesses() fixture {
	f.Others = `    local: {type: process, directory: {{.Shared}}/jobs, address-pool: 127.93.0.0/24, cgroups: "off"}` + "\n" + f.Others
	return f
}

// signOffFiles is a format for a file, to which a job in another group adds a line for each runner that leaves.
const signOffFiles = `kind: Configuration
metadata: {name: tools}
spec: {provider: local, command: ["true"]}
---
kind: Group
metadata: {name: tools}
spec: {configuration: tools, minSize: 0, maxSize: 0}
---
kind: LifecycleHook
metadata: {name: sign-off, group: runner}
spec: {transition: TERMINATING, jobGroup: tools, job: {command: [sh, -c, 'echo $AS_HOOK_INSTANCE:$AS_HOOK_CAUSE >>%s']}}
`

func TestSingleUseOnIncus(t *testing.T) {
	tier.Soak(t, "clouds")
	network := newNetwork()
	s, f := newLXD(t, network)
	q := newQueue(t, network, &f)
	runAtBoot(t, s, "busybox wget -qO- "+q.url+"/task")
	r := start(t, f.withProcesses())
	file := filepath.Join(t.TempDir(), "signed-off")
	r.doTwentyTasks(q, fmt.Sprintf(signOffFiles, file))
	r.awaitMachines(nil)
	var want []string
	for name := range strings.FieldsSeq(r.asctl("instance", "list", "runner", "--all", "-o", "name")) {
		want = append(want, filepath.Base(name)+":FINISHED")
	}
	slices.Sort(want)
	if got := slices.Sorted(strings.FieldsSeq(readFile(t, file))); !slices.Equal(got, want) {
		t.Errorf("jobs have run for %v, want %v", got, want)
	}
}

// The machines of one group power off at once. Those of the other enter service first, so only the backlog tells.
func TestSingleUseMachinesThatPowerOffStayWithinTheLimit(t *testing.T) {
	tier.Soak(t, "clouds")
	network := newNetwork()
	s, f := newLXD(t, network)
	f.Provider = strings.TrimSuffix(f.Provider, "}") + ", prices: {default: 0.01}, currency: EUR, billing-period: 1h}"
	q := newQueue(t, network, &f)
	var boots atomic.Int32
	booted := serve(t, network, func(_ http.ResponseWriter, r *http.Request) {
		boots.Add(1)
		if group, _ := s.LXC("config", "get", r.URL.Path[1:], "user.label.as.group"); group == "futile" {
			time.Sleep(10 * time.Second)
		}
	})
	runAtBoot(t, s, "busybox wget -qO- "+booted+"/$(busybox hostname)")
	r := start(t, f)
	r.eventually("apply tells the cost", func() (any, bool) {
		out, err := r.applySingleUse("early", "maxSize: 2, maxLaunchesPerHour: 3, minUptime: 30s")
		check(t, err)
		out += r.asctl("group", "update", "early", "--max", "2")
		return out, strings.Contains(out, "it can cost 0.05 EUR an hour")
	})
	if out, err := r.applySingleUse("futile", "maxSize: 2"); err == nil || !strings.Contains(out, "bills for machines") {
		t.Fatalf("without a limit: %s", out)
	}
	_, err := r.applySingleUse("futile", "maxSize: 2, maxLaunchesPerHour: 3")
	check(t, err)
	q.added.Store(20)
	r.eventually("machines have booted", func() (any, bool) { return boots.Load(), boots.Load() >= 4 })
	r.leader().Kill()
	r.eventually("doctor names the limit and the causes", func() (any, bool) {
		out, _ := r.try("", "doctor")
		words := strings.Join(strings.Fields(out), " ")
		isOver := boots.Load() >= 6 && len(r.Machines()) == 0 && strings.Count(words, "maxLaunchesPerHour of 3") >= 2
		return out, isOver && strings.Contains(words, "ended before it entered service") && strings.Contains(words, "no task leaves")
	})
	findings, _ := r.try("", "doctor")
	t.Log(findings, r.asctl("explain", "group", "futile"))
	for _, group := range []string{"early", "futile"} {
		r.asctl("group", "resume", group) // it ends backoffs, but not the limit
		r.asctl("group", "set-desired", group, "0")
		r.asctl("group", "set-desired", group, "2") // its instances would be on record when it returns
	}
	launched := strings.Count(r.asctl("instance", "list", "--all", "-o", "json"), `/instances/i-`)
	if launched != 6 || boots.Load() != 6 {
		t.Errorf("%d launches and %d boots, want 6", launched, boots.Load())
	}
}

func readFile(t *testing.T, name string) string {
	content, err := os.ReadFile(name)
	check(t, err)
	return string(content)
}

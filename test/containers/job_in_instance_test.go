package containers_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

func TestJobsRunInTheInstanceOfAnExclusiveGroup(t *testing.T) {
	tier.Soak(t, "containers")
	w := start(t)
	w.startDatabaseBox()
	w.jobsHaveCodeAndOutput()
	w.commandsAreStopped()
	w.taskSurvivesItsLeader()
	w.deployWaitsForTheCommand()
}

// startDatabaseBox starts the exclusive group db, whose container has the programs of BusyBox.
func (w *world) startDatabaseBox() {
	contracttest.NeedProgram(w.T, "busybox", "busybox-static")
	program, err := exec.LookPath("busybox")
	w.must(err)
	for name, h := range w.hosts {
		w.must(dockertest.Import(w.Context(), h.Client, program, "box"))
		w.awaitOutput(name, "host", "list")
	}
	w.asctl("configuration", "create", "db", "--provider", "containers", "--image", "box", "--stop-timeout", "1s",
		"--command", "/busybox", "--arg", "sleep", "--arg", "1000")
	w.asctl("group", "create", "db", "--configuration", "db", "--min", "1", "--max", "1", "--exclusive", "--wait")
	w.asctl("job", "run", "db", "--in-instance", "--", "/busybox", "sh", "-c",
		"/busybox mkdir -p /bin && /busybox --install -s /bin")
}

type job struct {
	Name, State, Reason, Instance string
	ExitCode                      *int
}

func (j job) name() string { return "db/" + filepath.Base(j.Name) }

// awaitJob waits until the newest job is in the state.
func (w *world) awaitJob(state string) job {
	w.Helper()
	var list struct{ Jobs []job }
	w.eventually("the newest job is "+state, func() error {
		out, _ := w.try("job", "list", "db", "-o", "json")
		list.Jobs = nil
		if json.Unmarshal([]byte(out), &list) != nil || len(list.Jobs) == 0 || list.Jobs[0].State != state {
			return errors.New(out)
		}
		return nil
	})
	return list.Jobs[0]
}

func (w *world) wantJob(code int, text string, args ...string) string {
	w.Helper()
	out, err := w.try(append([]string{"job", "run", "db", "--in-instance"}, args...)...)
	got := 0
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		got = exit.ExitCode()
	}
	if got != code || !strings.Contains(out, text) {
		w.Errorf("%q: %v: %.500s; want %d and %q", args, err, out, code, text)
	}
	return out
}

func (w *world) jobsHaveCodeAndOutput() {
	w.wantJob(3, "oops", "--", "sh", "-c", "echo $AS_JOB; echo oops >&2; exit 3")
	failed := w.awaitJob("FAILED")
	if failed.Instance != w.serving("db", 1)[0].id() || !strings.Contains(failed.Reason, "code 3") {
		w.Errorf("the job is %+v", failed)
	}
	for _, n := range w.Nodes {
		w.awaitOutput(filepath.Base(failed.Name), "--addr", n.GRPC, "job", "logs", failed.name())
	}
	w.wantJob(125, `cannot start: "missing"`, "--", "missing")
	w.wantJob(0, "", "--", "cat") // it has no input
	out := w.wantJob(0, "\n2000000\n", "--", "seq", "2000000")
	if len(out) > 65<<10 || !strings.Contains(out, "[AS: only the last 64 KiB") {
		w.Errorf("%d bytes of output were kept, from %.80q on", len(out), out)
	}
}

func (w *world) commandsAreStopped() {
	awaitNoSleep := func() {
		w.eventually("the command has ended", func() error {
			if out, err := w.try("instance", "exec", "db", "--", "ps"); err != nil || strings.Contains(out, "sleep 777") {
				return errors.New(out)
			}
			return nil
		})
	}
	w.wantJob(125, "is UNKNOWN: it did not end within", "--job-timeout", "1s", "--", "sh", "-c", "trap '' TERM; sleep 777")
	awaitNoSleep()
	w.asctl("job", "run", "db", "--in-instance", "--detach", "--", "sh", "-c", "echo begun; sleep 777; true")
	running := w.awaitJob("RUNNING")
	w.awaitOutput("begun\n[AS: the output may be incomplete]", "job", "logs", running.name())
	w.asctl("job", "cancel", running.name())
	w.awaitJob("CANCELLED")
	awaitNoSleep()
}

func (w *world) taskSurvivesItsLeader() {
	const script = "echo run >>/runs; until test -e /finish; do echo working; sleep 1; done; exit 4"
	manifest := filepath.Join(w.TempDir(), "task.yaml")
	w.must(os.WriteFile(manifest, fmt.Appendf(nil, "kind: ScheduledTask\nmetadata: {name: dump, group: db}\n"+
		"spec: {cron: '* * * * *', job: {inInstance: true, command: [sh, -c, %q]}}\n", script), 0o600))
	w.asctl("apply", "-f", manifest)
	first := w.awaitJob("RUNNING")
	w.awaitOutput("working", "job", "logs", first.name())
	w.killLeader()
	w.awaitOutput("previous job", "scheduled-task", "list", "db", "-o", "wide")
	w.asctl("scheduled-task", "delete", "db/dump", "--yes")

	if runs := w.asctl("instance", "exec", "db", "--", "sh", "-c", "cat /runs; touch /finish"); runs != "run\n" {
		w.Errorf("the command's runs are %q, want one", runs)
	}
	w.awaitJob("UNKNOWN") // the engine loses the exit code of a command whose output it could not deliver
	w.awaitOutput("working\n[AS: the output may be incomplete]", "job", "logs", first.name())
}

func (w *world) deployWaitsForTheCommand() {
	w.asctl("job", "run", "db", "--in-instance", "--detach", "--", "sleep", "777")
	running := w.awaitJob("RUNNING")
	w.asctl("group", "refresh", "db", "--all")
	w.awaitOutput("it runs job "+filepath.Base(running.Name), "explain", "group", "db")
	w.asctl("instance", "unprotect", "db/"+running.Instance)
	w.awaitOutput("left service while the command ran", "job", "get", running.name())
	w.wantJob(0, "anew", "--", "/busybox", "echo", "anew")
	w.asctl("group", "delete", "db", "--force", "--yes", "--wait")
}

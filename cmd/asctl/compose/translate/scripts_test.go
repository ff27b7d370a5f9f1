package translate

import (
	"cmp"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// checksAndStops prints the checks' exit codes without a worker and with an idle one, and then what each stop loses.
// Last come the refusals of another worker class, of a shim, and of a shell above the worker.
const checksAndStops = `
	busybox ip link set lo up
	redis-server --save '' >/dev/null &
	check() { busybox sh -c "$@" >&2; printf '%s ' $?; }
	check "$RQ"
	check "$SIDEKIQ"
	check "$ANSWER" sh -c 'import missing'
	until redis-cli ping >&2; do sleep 0.1; done
	busybox sh -c "$LAUNCHER" sh "$RQ_STOP" python3 -u -m rq.cli "$VERB" >&2 &
	until redis-cli info | grep -q blocked_clients:1; do sleep 0.1; done
	check "$RQ"
	kill $!
	wait $!
	echo exit $?
	python3 stops.py rq 1 busybox sh -c "$LAUNCHER" sh "$RQ_STOP" rq "$VERB" --with-scheduler
	python3 stops.py celery 1 busybox sh -c "$LAUNCHER" sh "$CELERY_STOP" celery -A stops "$VERB" -c 2
	python3 stops.py celery 1 busybox sh -c "$LAUNCHER" sh "$CELERY_STOP" python3 -m celery -A stops "$VERB" -c 2 -P threads
	check "$LAUNCHER" sh "$RQ_STOP" rq "$VERB" --burst -w rq.SimpleWorker
	check "$LAUNCHER" sh "$RQ_STOP" ldd --version
	check "$PARENTS"`

func TestChecksNeedAWorkerAndStopsLoseNoTask(t *testing.T) {
	tier.Soak(t, "projects", "newest")
	expectOutput(t, checksAndStops, "2 2 2 1 exit 0\nlost 0 twice 0\nlost 0 twice 0\nlost 0 twice 0\n1 1 2 ")
}

func TestRQKeepsItsTaskWhileRedisRestarts(t *testing.T) {
	tier.Soak(t, "projects", "newest")
	const script = `
		busybox ip link set lo up
		python3 outage.py busybox sh -c "$LAUNCHER" sh "$RQ_STOP" rq "$VERB" --with-scheduler --job-monitoring-interval 1`
	expectOutput(t, script, "started 1 done 1\n")
}

func TestCeleryStopsAfterAFlushAndWithPickledTasks(t *testing.T) {
	tier.Soak(t, "projects", "newest")
	const script = `
		busybox ip link set lo up
		redis-server --save '' >/dev/null &
		until redis-cli ping >&2; do sleep 0.1; done
		timeout 100 python3 stops.py celery 1 busybox sh -c "$LAUNCHER" sh "$CELERY_STOP" celery -A stops "$VERB" -c 1 -P "$POOL"`
	for name, variables := range map[string]string{
		"flush":  "POOL=prefork FLUSH=1 TASK_SECONDS=0",
		"pickle": "POOL=threads PICKLE=1 C_FORCE_ROOT=1 TASK_SECONDS=6 BACKLOG=4",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			expectOutput(t, "export "+variables+script, "lost 0 twice 0\n")
		})
	}
}

func TestAWorkerProvesItself(t *testing.T) {
	tier.Soak(t, "projects", "newest")
	const (
		life        = "idle: 1 Q\nstopped: 2\nempty Redis: 1 Q\ntask: 0 Q\nlong task: 0 Q\n"
		silence     = "idle: 1 Q\nshort outage: 1 Q\nlong outage: 2\n"
		elsewhere   = "another database: 2\n"
		certificate = "unknown certificate: 2\nhas the password: False\nknown certificate: 1 Q\n"
	)
	for story, want := range map[string]string{
		"life rq":             life,
		"life celery":         life,
		"life sidekiq":        life,
		"silence rq":          silence,
		"silence sidekiq":     silence,
		"elsewhere rq":        elsewhere,
		"elsewhere celery":    elsewhere,
		"elsewhere sidekiq":   elsewhere,
		"certificate celery":  certificate,
		"certificate sidekiq": certificate,
		"capsules sidekiq":    "idle: 1 Q\nonly capsules: 1 Q\n",
		"unwrapped rq":        "idle: 1\ntask: 0\n",
		"pool rq":             "idle: 1 Q\ncrashing children: 2\n",
		"scheduler rq":        "idle: 1 Q\nthe delayed task has started: True\n",
		"schedulers rq":       "queued: 5000\n",
	} {
		t.Run(story, func(t *testing.T) {
			if story == "pool rq" && os.Getenv(newestWorkers) == "" {
				t.Skipf("%s: newest", tier.Elsewhere) // the RQ of Debian 12 has no pool
			}
			t.Parallel()
			queues := "as-queues: mail exports"
			if strings.HasSuffix(story, "celery") {
				queues = "as-queues: mail"
			}
			expectOutput(t, "busybox ip link set lo up; AS_QUEUE_URL=redis://127.0.0.1/1 python3 checks.py "+story,
				strings.ReplaceAll(want, "Q", queues))
		})
	}
}

// newestWorkers is the variable with a directory of programs that replace Debian's.
const newestWorkers = "AS_TEST_WORKERS"

// expectOutput runs a script with a network and processes of its own.
func expectOutput(t *testing.T, script, want string) {
	t.Helper()
	packages := map[string]string{"rq": "python3-rq", "celery": "celery", "redis-server": "redis-server", "busybox": "busybox-static"}
	packages["sidekiq"] = "ruby-sidekiq"
	for program, debian := range packages {
		contracttest.NeedProgram(t, program, debian)
	}
	c := exec.Command("timeout", "-sKILL", "3m", "unshare", "--net", "--uts", "--pid", "--kill-child", "--mount-proc",
		"sh", "-c", "mount -t tmpfs shm /dev/shm || exit\n"+script)
	c.Dir = "testdata"
	c.Env = []string{
		"PATH=" + cmp.Or(os.Getenv(newestWorkers), "/usr/bin") + ":/usr/bin:/bin", "LANG=C.UTF-8",
		"PYTHONDONTWRITEBYTECODE=1", "AS_QUEUE_URL=redis://127.0.0.1", "VERB=worker",
		"RQ=" + rqCheck, "SIDEKIQ=" + sidekiqCheck, "ANSWER=" + byAnswer,
		"LAUNCHER=" + pythonLauncher, "RQ_STOP=" + rqStop, "CELERY_STOP=" + celeryStopOf("celery@%h"),
		"RQ_CHECK=" + ShellWords("busybox", "sh", "-c", rqCheck),
		"CELERY_CHECK=busybox " + ShellWords("sh", "-c", byAnswer, "sh", "-c", celeryCheck, "celery@%h"),
		"SIDEKIQ_CHECK=busybox " + ShellWords("sh", "-c", sidekiqCheck, "sh", sidekiqHeartbeat),
		"PARENTS=" + parentsCheck + "check_parents $$",
	}
	var log strings.Builder
	c.Stderr = &log
	out, err := c.Output()
	if err != nil || string(out) != want {
		t.Errorf("got %q, %v; want %q\n%s", out, err, want, &log)
	}
}

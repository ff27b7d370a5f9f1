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
		"deaf celery":         "idle: 1 Q\na task waits: 1 as-queues:\nagain: 1 as-queues:\nlater: 2\nit consumes again: 0 Q\n",
		"limited celery":      "tasks wait: 1 Q\nlater: 1 Q\n",
		"unwrapped celery":    "idle: 1 Q\ntask: 0 Q\n",
		"unwrapped sidekiq":   "idle: 1 Q\ntask: 0 Q\n",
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

func TestAWorkerCountsItsTasks(t *testing.T) {
	tier.Soak(t, "projects", "newest")
	const (
		common = "nothing: 0 0\nsuccess: 1 0\nerror: 2 1\nretry: 3 2\nunknown: 4 3\n"
		celery = common + "ignore, success: 5 3\npostpone, success: 6 3\n"
		paced  = "at most a quarter has failed in a minute: True\nit still takes tasks: True\nthe check agrees: True\n" +
			"a success ends the pace: True\n"
	)
	for story, want := range map[string]string{
		"outcomes rq":                         common + "kill: 5 4\n",
		"outcomes celery":                     celery + "kill: 7 4\nhang: 8 5\n",
		"outcomes celery -P threads":          celery,
		"outcomes sidekiq":                    common + "skip, success: 5 3\nshutdown, success: 6 3\n",
		"uncounted rq":                        "the task has run; counts: None\n",
		"uncounted celery":                    "the task has run; counts: None\n",
		"uncounted sidekiq":                   "the task has run; counts: None\n",
		"backlog rq error":                    paced,
		"backlog rq error worker-pool":        paced,
		"backlog celery error":                paced,
		"backlog celery unknown":              paced,
		"backlog celery slow -c 8":            paced,
		"backlog celery slow -c 8 -P threads": paced,
		"backlog sidekiq unknown":             paced,
	} {
		t.Run(story, func(t *testing.T) {
			if strings.HasSuffix(story, "worker-pool") && os.Getenv(newestWorkers) == "" {
				t.Skipf("%s: newest", tier.Elsewhere) // the RQ of Debian 12 has no pool
			}
			t.Parallel()
			expectOutput(t, "busybox ip link set lo up; AS_QUEUE_URL=redis://127.0.0.1/1 python3 counts.py "+story, want)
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
		"LAUNCHER=" + pythonLauncher, "RQ_STOP=" + rqStop, "CELERY_STOP=" + pythonRunsVariable,
		wrapperVariable + "=" + celeryStopOf("celery@%h"),
		"RQ_CHECK=" + ShellWords("busybox", "sh", "-c", rqCheck),
		"CELERY_CHECK=busybox " + ShellWords("sh", "-c", byAnswer, "sh", "-c", celeryCheck, "celery@%h", "mail"),
		"SIDEKIQ_CHECK=busybox " + ShellWords("sh", "-c", sidekiqCheck, "sh", sidekiqHeartbeat),
		"RUBY_LAUNCHER=" + rubyLauncher, "SIDEKIQ_COUNTING=" + sidekiqCounting,
		"PARENTS=" + parentsCheck + "check_parents $$",
	}
	var log strings.Builder
	c.Stderr = &log
	out, err := c.Output()
	if err != nil || string(out) != want {
		t.Errorf("got %q, %v; want %q\n%s", out, err, want, &log)
	}
	for line := range strings.Lines(log.String()) {
		if figure, ok := strings.CutPrefix(line, "measured: "); ok {
			t.Log(figure)
		}
	}
}

package translate

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// stopOfRQ prints the checks' exit codes without a worker and with an idle one. It then sends a task just after the signal.
const stopOfRQ = `
	busybox ip link set lo up
	redis-server --save '' >/dev/null &
	check() { busybox sh -c "$@" >/dev/null 2>&1; printf '%s ' $?; }
	check "$RQ"
	check "$SIDEKIQ"
	check "$ANSWER" sh /usr/bin/python3 -c 'import missing'
	until redis-cli ping >/dev/null 2>&1; do sleep 0.1; done
	busybox sh -c "$STOP" sh rq "$VERB" --with-scheduler >/dev/null 2>&1 &
	until redis-cli info | grep -q blocked_clients:1; do sleep 0.1; done
	check "$RQ"
	/usr/bin/python3 -c "
import os, redis, rq, time
os.kill($!, 15)
time.sleep(0.05)
rq.Queue(connection=redis.Redis()).enqueue(time.time)"
	wait $!
	echo exit $? kept $(($(redis-cli llen rq:queue:default) + $(redis-cli zcard rq:finished:default)))`

func TestChecksNeedAWorkerAndRQStopsWithoutALoss(t *testing.T) {
	tier.Soak(t, "projects")
	for program, debian := range map[string]string{"rq": "python3-rq", "redis-server": "redis-server", "busybox": "busybox-static"} {
		contracttest.NeedProgram(t, program, debian)
	}
	c := exec.Command("timeout", "-sKILL", "2m", "unshare", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-c", stopOfRQ)
	c.Dir = t.TempDir()
	c.Env = append(c.Environ(), "RQ="+rqCheck, "SIDEKIQ="+sidekiqCheck, "ANSWER="+byAnswer, "STOP="+rqStop, "VERB=worker")
	out, err := c.CombinedOutput()
	if want := "2 2 2 1 exit 0 kept 1"; err != nil || strings.TrimSpace(string(out)) != want {
		t.Errorf("got %q, %v; want %q", out, err, want)
	}
}

package cluster_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// Each worker is in one task until the file in GATE exists, and finishes it after a signal.
const workersManifest = `
kind: Configuration
metadata: {name: worker}
spec:
  provider: local
  command: [sh, -c, 'trap "stop=1" TERM; until [ "$stop" ] && [ -e "$GATE" ]; do sleep 0.5; done']
  stopTimeout: 30m
  env: {PATH: "/usr/bin:/bin", GATE: %q, VERSION: %q}
---
kind: Group
metadata: {name: worker}
spec: {configuration: worker, %s}
`

// workers is a cluster with a group of processes whose tasks last until openGate.
type workers struct {
	*world
	gate string
}

func startWorkers(t *testing.T, group string) workers {
	t.Parallel()
	gate := filepath.Join(t.TempDir(), "gate")
	w := workers{start(t, nodes.Options{Size: 1, Providers: processProviders()}), gate}
	t.Cleanup(w.openGate)
	w.manifestCommand(w.manifest("v1", group), "apply --wait", 0)
	return w
}

func (w workers) manifest(version, group string) string {
	return fmt.Sprintf(workersManifest, w.gate, version, group)
}

func (w workers) openGate() {
	if err := os.WriteFile(w.gate, nil, 0o600); err != nil {
		w.Error(err)
	}
}

// await waits until exactly that many instances meet a condition of jq, and returns their names.
func (w workers) await(count int, condition string) (names []string) {
	w.Helper()
	w.eventually(fmt.Sprintf("%d instances have %s", count, condition), func() error {
		out, code := w.asctl("instance", "list", "worker", "--jq", ".instances[] | select("+condition+") | .name")
		names = strings.Fields(out)
		if code != 0 || len(names) != count {
			return fmt.Errorf("these do: %s", out)
		}
		return nil
	})
	return names
}

func TestAlarmAddsWorkersWhileARemovedOneEndsItsTask(t *testing.T) {
	tier.Real(t)
	const group = "minSize: 2, maxSize: 4, desiredCapacity: 3, defaultCooldown: 1s"
	const alarm = `
kind: Rule
metadata: {name: %[1]s, group: worker}
spec: {simple: {adjustmentType: CHANGE_IN_CAPACITY, adjustment: %[2]d}}
---
kind: AlarmTask
metadata: {name: %[1]s, group: worker}
spec:
  metric: {source: push, name: backlog}
  comparison: %[3]s
  threshold: 5
  period: 1s
  evaluationPeriods: 1
  rules: [%[1]s]
`
	w := startWorkers(t, group)
	w.manifestCommand(fmt.Sprintf(alarm, "low", -1, "LESS_THAN")+"---"+fmt.Sprintf(alarm, "high", 2, "GREATER_THAN"), "apply", 0)
	for _, step := range []struct{ backlog, desired string }{{"0", "2\n"}, {"100", "4\n"}} {
		w.within(3*patience, "an alarm sets the desired capacity "+step.desired, func() error {
			w.expectDone("metric", "put", "worker", "backlog="+step.backlog)
			if out, _ := w.asctl("group", "get", "worker", "--jq", ".desiredCapacity"); out != step.desired {
				return fmt.Errorf("it is %s", out)
			}
			return nil
		})
	}
	w.await(4, `.state == "IN_SERVICE"`)
	w.await(1, `.state == "TERMINATING_PROCEED"`)
}

func TestProtectedCanaryOutlastsTheNextDeploy(t *testing.T) {
	tier.Real(t)
	const group = "minSize: 1, maxSize: 1, rollout: {onChange: REFRESH, bakeTime: 0s, checkpointDelay: %s}"
	w := startWorkers(t, fmt.Sprintf(group, "1h"))
	w.openGate()
	w.manifestCommand(w.manifest("v2", fmt.Sprintf(group, "1h")), "apply", 0)
	canary := w.await(1, `.canary and .state == "IN_SERVICE"`)[0]
	w.expectDone("instance", "protect", canary, "--for", "30m")

	w.manifestCommand(w.manifest("v3", fmt.Sprintf(group, "1s")), "apply --wait", 0)
	isCanary := fmt.Sprintf(".name == %q", canary)
	w.await(1, isCanary+` and .state == "STANDBY"`)
	w.expectDone("instance", "unprotect", canary)
	w.await(0, isCanary+` and .state != "TERMINATED"`)
}

func TestInstancesPassTheHookOfTheFileThatRemovesThem(t *testing.T) {
	tier.Real(t)
	const hook = "---\nkind: LifecycleHook\nmetadata: {name: save, group: worker}\nspec: {transition: TERMINATING}\n"
	w := startWorkers(t, "minSize: 6, maxSize: 6")
	w.openGate()
	w.manifestCommand(w.manifest("v1", "minSize: 2, maxSize: 2")+hook, "apply", 0)
	w.await(4, `.state == "TERMINATING_WAIT"`)
}

func TestRQWithMaxJobsIsDeployedUnderABacklog(t *testing.T) {
	tier.Soak(t, "crashes")
	contracttest.NeedProgram(t, "redis-server", "redis-server")
	contracttest.NeedProgram(t, "rq", "python3-rq")
	const manifest = `
kind: Configuration
metadata: {name: worker}
spec:
  provider: local
  command: [%s]
  env: {PATH: "/usr/bin:/bin", RQ_REDIS_URL: %q}
---
kind: Group
metadata: {name: worker}
spec: {minSize: 0, maxSize: 3, configuration: worker, rollout: {onChange: REFRESH}}
`
	const fill = `
import sys, redis, rq
queue = rq.Queue(connection=redis.Redis.from_url(sys.argv[1]))
for _ in range(3000):
    queue.enqueue("time.sleep", 0.5)
`
	q := startQueue(t, "rq").applyWorkers("LLEN rq:queue:default", "rq worker --max-jobs 10", "")
	if out, err := exec.Command("/usr/bin/python3", "-c", fill, q.url).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	q.awaitOutput("activity list worker", "REPLACE")
	const state = "group get worker --jq .refresh.state"
	q.manifestCommand(fmt.Sprintf(manifest, `rq, worker, --quiet, --max-jobs, "10"`, q.url), "apply", 0)
	q.awaitOutput(state, "SUCCESSFUL")
	q.manifestCommand(fmt.Sprintf(manifest, `"true"`, q.url), "apply", 0)
	q.awaitOutput(state, "ROLLED_BACK")
	if failed := q.redis.ZCard(t.Context(), "rq:failed:default").Val(); failed > 0 {
		t.Errorf("%d tasks have failed", failed)
	}
}

package clouds

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

// A tenth of a core is what a busy loop gets on a crowded host, too.
const cpuManifest = `kind: Configuration
metadata: {name: web}
spec: {provider: cloud, image: tiny, stopTimeout: 1s, cpuMillis: 100}
---
kind: Group
metadata: {name: web}
spec: {configuration: web, minSize: 1, maxSize: 2, defaultWarmup: 1s}
---
kind: Rule
metadata: {name: cpu, group: web}
spec:
  targetTracking: {metric: {source: provider, name: cpu_utilization}, target: 60, predictive: false, scaleInWindow: 15s}
`

func TestIncusGroupFollowsABusyLoop(t *testing.T) {
	tier.Soak(t, "clouds")
	s, f := newLXD(t, newNetwork())
	r := start(t, f)
	out, err := r.try(cpuManifest, "apply", "-f", "-")
	if err != nil || strings.Contains(out, "no data") {
		t.Fatalf("%s, error %v", out, err)
	}
	busy := r.inService("web", 1)[0]
	_, err = s.LXC("exec", busy, "--", "busybox", "start-stop-daemon", "-S", "-b", "-x", "/usr/bin/yes")
	check(t, err)
	began := time.Now()
	machines := r.inService("web", 2)
	t.Logf("scaled out after %s", time.Since(began))

	r.leader().Kill()
	time.Sleep(time.Minute) // the new leader may scale in by then
	r.awaitMachines(machines)

	lxc(t, s, "restart --force "+busy) // ends the loop, and resets the counter
	began = time.Now()
	r.awaitMachines(r.inService("web", 1))
	t.Logf("scaled in after %s", time.Since(began))
	t.Log(r.asctl("metric", "query", "web", "cpu_utilization", "--source=provider", "--period=10s", "--since=5m"))
	t.Log(r.asctl("activity", "list", "web"))
}

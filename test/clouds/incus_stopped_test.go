package clouds

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

// awaitOutput waits until asctl prints the words.
func (r *rig) awaitOutput(words string, args ...string) {
	r.Helper()
	r.eventually("asctl prints "+words, func() (any, bool) {
		out, _ := r.try("", args...)
		return out, strings.Contains(out, words)
	})
}

func TestIncusKeepsAMachineThatIsStopped(t *testing.T) {
	tier.Soak(t, "clouds")
	s, f := newLXD(t, newNetwork())
	f.Provider = strings.Replace(f.Provider, "{", "{attach: {names: [web-*]}, ", 1)
	f.Others = fmt.Sprintf("  balancer:\n    edge: {type: target-files, directory: %s, format: nginx, pools: {web: {port: 8080}}}", s.Path("pools"))
	f.Group = "balancers: [{provider: edge, pool: web}]"
	lxc(t, s, "launch tiny web-1")
	r := start(t, f)
	r.emptyGroup()
	r.asctl("instance", "attach", "web", "web-1", "--entrusted", "--wait")
	instance := "web/" + r.onlyInstance("web-1")
	wantRefusal := func() {
		t.Helper()
		if out, err := r.try("", "instance", "exit-standby", instance); err == nil || !strings.Contains(out, "asctl instance remove "+instance) {
			t.Fatalf("exit-standby returns %v:\n%s", err, out)
		}
	}

	r.asctl("instance", "enter-standby", instance, "--decrement", "--wait")
	lxc(t, s, "stop --force web-1")
	wantRefusal()
	r.awaitOutput("UNHEALTHY", "instance", "list", "web")
	r.leader().Kill()
	r.leader()
	wantRefusal()
	lxc(t, s, "start web-1")
	r.asctl("instance", "exit-standby", instance, "--wait")
	r.onlyInstance("web-1")
	r.eventually("it is in the pool, at the pool's port", func() (any, bool) {
		address, _, _ := strings.Cut(lxc(t, s, "list web-1 --format=csv --columns=4"), " ")
		pool, _ := os.ReadFile(s.Path("pools/web.conf"))
		return string(pool), strings.Contains(string(pool), "server "+address+":8080")
	})

	_, err := r.try("kind: LifecycleHook\nmetadata: {name: keep, group: web}\nspec: {transition: TERMINATING, causes: [UNHEALTHY]}\n", "apply", "-f", "-")
	check(t, err)
	lxc(t, s, "stop --force web-1")
	r.awaitOutput("TERMINATING_WAIT", "instance", "list", "web")
	r.awaitOutput("IN_SERVICE", "instance", "list", "web")
	t.Log(r.asctl("explain", "instance", instance))
	if names, _ := s.Names(); len(names) != 2 || !slices.Contains(names, "web-1") {
		t.Fatalf("the machines are %v", names)
	}
	r.asctl("group", "delete", "web", "--force", "--yes", "--wait")
	if left := lxc(t, s, "list --format=csv"); left != "" {
		t.Errorf("left: %s", left)
	}
}

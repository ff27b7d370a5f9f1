package cluster_test

import (
	"fmt"
	"regexp"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

func TestTopPrintsAFrameWithAndWithoutALeader(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	w := start(t, nodes.Options{Providers: simProviders(0)})
	w.env = append(w.env, "LC_ALL=C")
	w.createConfiguration(&pb.Configuration{Provider: "sim"})
	w.createGroup("web", simGroup(2))
	shows := func(pattern string, args ...string) {
		t.Helper()
		w.eventually("the frame", func() error {
			if out, code := w.asctl(args...); code != 0 || !regexp.MustCompile("(?s)"+pattern).MatchString(out) {
				return fmt.Errorf("exit code %d, want %s in\n%s", code, pattern, out)
			}
			return nil
		})
	}
	// The history has a lower mark first if a new interval began during the launch.
	shows(`^The group is as wanted.*web +2 of 2 +##\|\.+ +\S?[=#] .*web +scale out 0->2 +successful`, "top", "-A")
	shows(`^web is ACTIVE.*(i-\w+ +in service.*){2}scale out 0->2 +successful`, "top", "web")
	w.Nodes[0].Kill()
	w.Nodes[1].Kill()
	shows(`The data is \w+ old: the cluster has no leader.*web +2 of 2`, "top")
}

package programs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// TestGrowthIsUndoneAlthoughTheLeaderDies has a dependency that admits two instances. The benchmark of surges has the
// same with PostgreSQL, beside groups of a fixed size.
func TestGrowthIsUndoneAlthoughTheLeaderDies(t *testing.T) {
	tier.Soak(t, "growth")
	t.Parallel()
	needMachine(t)
	c := startCluster(t, binaries.Dir(t))
	s := c.deployGrowing(t, sized(withEnv(gunicorn, "SEATS", t.TempDir()), 1, 4), "")
	first, err := s.instances()
	must(t, err)
	visitors := s.crowd(patience, get("/"))
	surgeUntil := func(text string) {
		must(t, eventually(5*time.Minute, func() error {
			visitors.arriveAt(16, 5*time.Second)
			if out, _ := s.try("", "explain", "group", s.name, "--verbose"); !strings.Contains(out, text) {
				return fmt.Errorf("%q is not in:\n%s", text, out)
			}
			return nil
		}))
	}
	surgeUntil("the newest are removed")
	leader, err := c.Leader(t.Context())
	must(t, err)
	leader.Kill()
	must(t, c.Start())
	surgeUntil("the rules ask for at most 2")
	t.Log(s.asctl(t, "explain", "group", s.name))
	visitors.wait()

	calm := s.crowd(patience, get("/"))
	calm.arriveAt(3, 10*time.Second)
	wantAllServed(t, calm.wait())
	if !strings.Contains(s.asctl(t, "instance", "list", s.name), first[0].id()) {
		t.Error("the oldest instance was removed")
	}
	s.asctl(t, "rule", "reset", s.name+"/cpu")
	surgeUntil("desired size is 4")
}

package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestAVictimWithOpenConnectionsIsNotFrozen(t *testing.T) {
	tier.Long(t)
	for mode, want := range map[autoscaling.ParkMode]autoscaling.InstanceState{
		autoscaling.ParkPaused: autoscaling.Terminated, autoscaling.ParkStopped: autoscaling.Warmed,
	} {
		bubble.Test(t, func(t *testing.T) {
			f := newFixture(t, options{})
			f.configure()
			f.lead()
			defer f.resign()
			g := f.group("web", 1, func(s *autoscaling.GroupSpec) { reusedOnly(s); s.WarmPool.Mode = mode })
			f.waitForPool(g, 1, 0)
			id := f.instances(g)[0].ID
			f.balancer.set(func() { f.balancer.open[string(id)] = 1 })
			ruled{f, g}.changeGroup(func(g *autoscaling.Group) { // a launch for the pool would be probed
				g.Suspended = []autoscaling.Process{autoscaling.ProcessLaunch}
			})
			f.setDesired("web", 0)
			time.Sleep(autoscaling.DefaultDrainTimeout + 5*time.Second)
			running := assess.HasRunningActivity(f.View().Reader, g)
			if got := f.View().Instance(g, id).State; got != want || running || f.View().Group(g).WarmFailures > 0 {
				t.Errorf("mode %s: it is %s, want %s\n%s", mode, got, want, f.dump())
			}
		})
	}
}

package scheduler

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestPausedGroupWithoutInstancesGetsNoPasses(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 0, nil)
		setState := func(state autoscaling.GroupState) {
			f.must(func(tx *fsm.Tx) error {
				tx.ChangeGroup(g, func(g *autoscaling.Group) bool { g.State = state; return true })
				return nil
			})
		}
		setState(autoscaling.GroupPaused)
		time.Sleep(5 * time.Second)
		synctest.Wait()
		passes := f.passes()
		for n := range int32(10) {
			f.setDesired("web", n%5+1)
			f.must(func(tx *fsm.Tx) error {
				tx.ChangeGroup(g, func(g *autoscaling.Group) bool { g.Labels = map[string]string{"n": fmt.Sprint(n)}; return true })
				return nil
			})
			time.Sleep(time.Second)
		}
		synctest.Wait()
		if now := f.passes(); now != passes {
			t.Errorf("%v passes", now-passes)
		}
		setState(autoscaling.GroupActive)
		f.eventually(10*time.Second, "five in service", func() bool { return f.inState(g, autoscaling.InService) == 5 })
	})
}

package scheduler

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// A pass over a large group takes long. The work on an instance that changes does not wait for it.
func TestLargeGroupNeedsNoPassForItsChangedInstances(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{quick: true})
		f.configure()
		f.lead()
		g := f.group("web", largeGroup, func(s *autoscaling.GroupSpec) { s.Max += 10 })
		f.eventually(time.Minute, "all in service", func() bool { return f.inState(g, autoscaling.InService) == largeGroup })
		f.resign()

		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		term := newTerm(f.scheduler, providers.Fence{})
		term.glanced = f.View().LastEvent()
		term.group(g).took = time.Minute
		victim := f.instances(g)[7]
		f.must(func(tx *fsm.Tx) error {
			c := *victim
			lifecycle.EnterState(tx, &c, autoscaling.Terminating, "")
			return nil
		})
		term.markChanged(ctx, []autoscaling.UID{g})
		if _, busy := term.busy[victim.ID]; !busy || len(term.busy) != 1 {
			t.Errorf("there is work for %d instances, want the one that is being removed", len(term.busy))
		}
		if wake := term.group(g).wake.Sub(f.Now()); len(term.dirty) > 0 || wake != passShare*time.Minute {
			t.Errorf("the next pass is in %s", wake)
		}

		f.setDesired("web", largeGroup+5)
		term.markChanged(ctx, []autoscaling.UID{g})
		f.eventually(time.Second, "the launches to begin", func() bool { return f.inState(g, autoscaling.Initial) == 0 })
		term.markChanged(ctx, []autoscaling.UID{g})
		if launching := f.inState(g, autoscaling.Pending); launching == 0 || len(term.busy) != 1+launching {
			t.Errorf("there is work for %d instances of which %d are PENDING", len(term.busy), launching)
		}
		term.calls.Wait()
	})
}

// The writes that glances lead to must not keep those of passes from being made.
func TestDeadlineInALargeGroupThatAlwaysChangesIsKept(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{quick: true})
		f.configure()
		f.lead()
		g := f.group("web", largeGroup, func(s *autoscaling.GroupSpec) { s.Max += 100 })
		f.eventually(time.Minute, "all in service", func() bool { return f.inState(g, autoscaling.InService) == largeGroup })
		f.resign()

		late, deadline := f.instances(g)[7].ID, f.Now()
		f.must(func(tx *fsm.Tx) error {
			c := *tx.Instance(g, late)
			lifecycle.EnterState(tx, &c, autoscaling.Terminating, "")
			tx.ChangeInstance(g, late, func(i *autoscaling.Instance) bool { i.Deadline = deadline; return true })
			return nil
		})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		term := newTerm(f.scheduler, providers.Fence{})
		term.glanced = f.View().LastEvent()
		for n := range int32(5) {
			f.setDesired("web", largeGroup+n+1)
			term.markChanged(ctx, []autoscaling.UID{g})
			term.pass(ctx, term.group(g)) // while the launch that the glance found is written
			synctest.Wait()
			for _, fn := range term.inbox.take() {
				fn(ctx)
			}
		}
		if i := f.View().Instance(g, late); i.Deadline == deadline {
			t.Errorf("nothing was done at the deadline of an instance that is %s", i.State)
		}
		if n := f.inState(g, autoscaling.Initial); n > 0 {
			t.Errorf("%d launches have not begun", n)
		}
		term.calls.Wait()
	})
}

func TestPanicOfAGlanceDegradesTheGroup(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		term := newTerm(newFixture(t, options{}).scheduler, providers.Fence{})
		g := term.group("web")
		term.glanceAt(t.Context(), fsm.Reader{}, g, nil) // there is no state to read
		if held := time.Until(g.hold); !g.degraded || held != quarantine {
			t.Errorf("degraded: %t, held for %s", g.degraded, held)
		}
	})
}

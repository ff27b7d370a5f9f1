package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// A machine that was stopped is removed without waiting until that is recorded, and both are one
// fact. If the removal takes long, the instance shows meanwhile how far it is.
func TestStoppedMachineIsRemovedAtOnce(t *testing.T) {
	tier.Long(t)
	for _, c := range []struct {
		takes time.Duration
		steps int // that are recorded one by one
	}{{0, 1}, {time.Second, 2}} {
		bubble.Test(t, func(t *testing.T) {
			cloud := newCloud(t)
			f := newFixture(t, options{cloud: cloud})
			f.configure()
			f.lead()
			defer f.resign()
			g := f.group("web", 1, nil)
			f.eventually(time.Minute, "one in service", func() bool { return f.inState(g, autoscaling.InService) == 1 })
			cloud.SetFault(func(op simtest.Op, _, _ string) error {
				if op == simtest.OpRemove {
					time.Sleep(c.takes)
				}
				return nil
			})
			before := f.commits
			f.setDesired("web", 0)
			if c.takes > 0 {
				time.Sleep(c.takes / 2)
				if i := f.instances(g)[0]; !i.Stopped || i.Step != autoscaling.StepDelete {
					t.Errorf("while the machine is removed, the instance is at %s", i.Step)
				}
			}
			f.eventually(time.Minute, "none", func() bool { return f.View().Counts(g).Live == 0 })
			if steps := f.commits - before - 1; steps != c.steps {
				t.Errorf("the removal took %d entries after the request, want %d", steps, c.steps)
			}
		})
	}
}

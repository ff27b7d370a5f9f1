package scheduler

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

// allocating is a cloud whose running machines use memory.
type allocating struct {
	providers.Compute
	mib atomic.Int64
}

func (*allocating) HostMemory(context.Context, string, string) (providers.HostMemory, error) {
	return providers.HostMemory{}, nil
}

func (a *allocating) Usage(ctx context.Context, host, cluster string) ([]providers.Usage, error) {
	usages, err := a.Compute.(providers.UsageReporter).Usage(ctx, host, cluster)
	for n := range usages {
		usages[n].MemoryBytes = a.mib.Load() << 20
	}
	return usages, err
}

func (f *fixture) need(group autoscaling.UID) (mib int32, isUnmeasured bool) {
	r := f.scheduler.State.View().Reader
	g := r.Group(group)
	return admission.MemoryNeedOf(r, g, assess.ConfigurationOf(r, g))
}

func TestANeedIsMeasuredDuringTheWarmupAndOutlastsItsLeader(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		cloud := &allocating{Compute: newCloud(t)}
		cloud.mib.Store(100)
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.DefaultWarmup = time.Hour })
		needs := func(want int32) func() bool {
			return func() bool {
				mib, _ := f.need(g)
				return mib == want
			}
		}
		f.eventually(10*time.Second, "in service", func() bool { return f.inState(g, autoscaling.InService) == 1 })
		if _, isUnmeasured := f.need(g); !isUnmeasured {
			t.Error("a group that has just started counts as measured")
		}
		f.eventually(10*time.Second, "a first need", needs(115))
		cloud.mib.Store(200)
		f.eventually(3*time.Second, "a higher need", needs(230))

		stored := f.scheduler.State.View().Group(g).MemoryNeed
		cloud.mib.Store(50)
		f.resign()
		f.lead()
		time.Sleep(10 * time.Minute)
		if got := f.scheduler.State.View().Group(g).MemoryNeed; got != stored {
			t.Errorf("the new leader has written %+v over %+v", got, stored)
		}
	})
}

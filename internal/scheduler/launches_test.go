package scheduler

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// batches is a cloud that notes the sizes of batches. While it hangs, starts work, but their
// results never come.
type batches struct {
	*simtest.Cloud
	hangs atomic.Bool

	mu    sync.Mutex
	sizes []int
}

func (b *batches) EnsureAll(ctx context.Context, fence providers.Fence, specs []providers.MachineSpec) []providers.Result {
	b.mu.Lock()
	b.sizes = append(b.sizes, len(specs))
	b.mu.Unlock()
	return b.Cloud.EnsureAll(ctx, fence, specs)
}

func (b *batches) StartAll(ctx context.Context, fence providers.Fence, host string, instances []string) []providers.Result {
	results := b.Cloud.StartAll(ctx, fence, host, instances)
	if b.hangs.Load() {
		<-ctx.Done()
	}
	return results
}

func newBatches(t *testing.T) *batches { return &batches{Cloud: newCloud(t)} }

func TestMachinesAreMadeInBatches(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := newBatches(t)
		f := newFixture(t, options{cloud: cloud, quick: true})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 450, nil)
		f.eventually(time.Minute, "all in service", func() bool { return f.inState(g, autoscaling.InService) == 450 })
		if len(cloud.sizes) > 10 || slices.Max(cloud.sizes) > maxLaunches {
			t.Errorf("450 machines were made in batches of %v", cloud.sizes)
		}
	})
}

// A leader dies when machines run and their instances are not recorded as started. The next
// one continues with the same machines.
func TestNewLeaderFindsStartedMachines(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := newBatches(t)
		cloud.hangs.Store(true)
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 3, nil)
		running := func() (n int) {
			listing, err := cloud.List(t.Context(), "", string(f.View().Cluster().ID))
			for _, m := range listing.Machines {
				if err == nil && m.State == providers.MachineRunning {
					n++
				}
			}
			return n
		}
		f.eventually(time.Minute, "three running machines", func() bool { return running() == 3 })
		if f.inState(g, autoscaling.Pending) != 3 {
			t.Fatalf("%d instances are PENDING", f.inState(g, autoscaling.Pending))
		}
		f.resign()
		cloud.hangs.Store(false)
		f.lead()
		f.eventually(time.Minute, "three in service", func() bool { return f.inState(g, autoscaling.InService) == 3 })
		if all := f.instances(g); len(all) != 3 || running() != 3 {
			t.Errorf("%d instances with %d machines", len(all), running())
		}
	})
}

func TestMachinesStartWhenAccessListsHaveThem(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := newCloud(t)
		f := newFixture(t, options{cloud: cloud})
		cloud.SetFault(func(op simtest.Op, instance, _ string) error {
			if op == simtest.OpStart && !slices.Contains(f.lists.members("db"), instance) {
				t.Errorf("%s starts before the list has it", instance)
			}
			return nil
		})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 3, withPoolAndList)
		f.eventually(time.Minute, "three in service", func() bool { return f.inState(g, autoscaling.InService) == 3 })
	})
}

func TestRemovalsThatHangDoNotKeepMachinesFromBeingMade(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := newCloud(t)
		f := newFixture(t, options{cloud: cloud, limits: Limits{Workers: 2}})
		f.configure()
		f.lead()
		defer f.resign()
		old := f.group("old", 20, nil)
		f.eventually(time.Minute, "in service", func() bool { return f.inState(old, autoscaling.InService) == 20 })
		cloud.SetFault(func(op simtest.Op, _, _ string) error {
			if op != simtest.OpRemove {
				return nil
			}
			time.Sleep(20 * time.Second)
			return providers.Errorf(providers.Failed, "the disk is busy")
		})
		f.setDesired("old", 0)
		time.Sleep(time.Minute)
		g := f.group("web", 2, nil)
		f.eventually(15*time.Minute, "in service beside the removals", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		cloud.SetFault(nil)
		time.Sleep(time.Minute) // the last calls end
	})
}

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

// keepingCloud notes whose volumes it has kept before it removed the machine.
type keepingCloud struct {
	*simtest.Cloud
	isFull atomic.Bool

	mu      sync.Mutex
	kept    map[string]string // groups by instance
	removed []string          // the groups whose volumes were kept; "" for other machines
}

func (c *keepingCloud) KeepVolumes(_ context.Context, _, instance, group string) error {
	if c.isFull.Load() {
		return providers.Errorf(providers.Failed, "no space left on device")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.kept[instance] = group
	return nil
}

func (c *keepingCloud) Remove(ctx context.Context, f providers.Fence, host, instance string) error {
	c.mu.Lock()
	c.removed = append(c.removed, c.kept[instance])
	c.mu.Unlock()
	return c.Cloud.Remove(ctx, f, host, instance)
}

func (c *keepingCloud) wantRemoved(t *testing.T, want ...string) {
	t.Helper()
	time.Sleep(10 * time.Minute)
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.Sort(c.removed); !slices.Equal(c.removed, want) {
		t.Errorf("removed %q, want %q", c.removed, want)
	}
	c.removed = nil
}

func TestTheVolumesOfExclusiveGroupsAreKeptBeforeARemoval(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &keepingCloud{Cloud: newCloud(t), kept: map[string]string{}}
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.lead()
		defer f.resign()
		f.group("web", 1, nil)
		f.group("db", 1, func(s *autoscaling.GroupSpec) { s.Max, s.Exclusive = 1, true })
		time.Sleep(time.Minute)
		db := autoscaling.GroupResource("default", "db")

		cloud.isFull.Store(true)
		f.setDesired("web", 0)
		f.setDesired("db", 0)
		cloud.wantRemoved(t, "")
		cloud.isFull.Store(false)
		cloud.wantRemoved(t, db)

		cluster, gone := f.View().Cluster(), autoscaling.GroupResource("default", "gone")
		fence := providers.Fence{Cluster: string(cluster.ID), Incarnation: string(cluster.Incarnation), Epoch: f.epoch}
		for id, group := range map[string]string{
			"i-000000000000000aa": db, "i-000000000000000bb": gone, "i-000000000000000cc": autoscaling.GroupResource("default", "web"),
		} {
			if _, err := cloud.Ensure(t.Context(), fence, providers.MachineSpec{Instance: id, Group: group, Zone: "default"}); err != nil {
				t.Fatal(err)
			}
		}
		cloud.wantRemoved(t, "", db, gone)
	})
}

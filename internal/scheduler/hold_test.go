package scheduler

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// counted counts the calls for listings, with which every term begins.
type counted struct {
	providers.Compute
	listings atomic.Int32
}

func (c *counted) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	c.listings.Add(1)
	return c.Compute.List(ctx, host, cluster)
}

func TestAHeldStateHasNoEffect(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &counted{Compute: newCloud(t)}
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.group("web", 3, withPoolAndList)
		f.must(func(tx *fsm.Tx) error {
			upkeep.HoldCluster(tx, autoscaling.Hold{})
			return nil
		})
		f.lead()
		defer func() { f.resign() }()
		time.Sleep(time.Hour)
		synctest.Wait()
		if n := cloud.listings.Load(); n > 0 || f.passes() > 0 || len(f.lists.members("db")) > 0 {
			t.Errorf("%d listings and %v passes", n, f.passes())
		}
	})
}

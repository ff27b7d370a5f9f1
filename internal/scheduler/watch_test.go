package scheduler

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestMachineThatEndsIsNoticedBeforeTheNextListing(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "default"}})
		f := newFixture(t, options{cloud: cloud, limits: Limits{ObserveInterval: 5 * time.Second}})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 3, nil)
		f.eventually(time.Minute, "three in service", func() bool { return f.inState(g, autoscaling.InService) == 3 })
		time.Sleep(f.scheduler.Limits.TakeoverGrace + 11*time.Millisecond)
		victim := f.instances(g)[0].ID
		kill(t, cloud, victim)
		f.eventually(600*time.Millisecond, "it is replaced", func() bool {
			return f.View().Instance(g, victim).State == autoscaling.Terminated && f.inState(g, autoscaling.InService) == 3
		})
	})
}

// countingCloud counts listings.
type countingCloud struct {
	*simtest.Cloud
	listings atomic.Int64
}

func (c *countingCloud) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	c.listings.Add(1)
	return c.Cloud.List(ctx, host, cluster)
}

func TestWatchedHostAtRestIsListedRarely(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &countingCloud{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "default"}})}
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, nil)
		f.eventually(time.Minute, "one in service", func() bool { return f.inState(g, autoscaling.InService) == 1 })
		time.Sleep(5 * time.Second)
		before := cloud.listings.Load()
		time.Sleep(time.Minute)
		if n := cloud.listings.Load() - before; n < 9 || n > 13 {
			t.Errorf("%d listings in a minute at rest, want one every 5 s", n)
		}
	})
}

// stormyHost is a cloud that tells of changes all the time.
type stormyHost struct{ countingCloud }

func (c *stormyHost) Watch(ctx context.Context, _ string, changed func()) error {
	for providers.Pause(ctx, time.Millisecond) == nil {
		changed()
	}
	return ctx.Err()
}

func TestStormOfChangesLeadsToFewListings(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &stormyHost{countingCloud{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "default"}})}}
		f := newFixture(t, options{cloud: cloud})
		f.lead()
		defer f.resign()
		time.Sleep(10 * time.Second)
		if n := cloud.listings.Load(); n < 20 || n > 40 {
			t.Errorf("%d listings in 10 s, want 20 to 40", n)
		}
	})
}

func TestParkedMachineThatTheServiceDidNotParkIsReplaced(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := newCloud(t)
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 2, nil)
		f.eventually(10*time.Second, "two in service", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		time.Sleep(15 * time.Second) // the new leader's grace
		listing, err := cloud.List(t.Context(), "", string(f.View().Cluster().ID))
		if err != nil {
			t.Fatal(err)
		}
		m := listing.Machines[0]
		fence := providers.Fence{Cluster: m.Cluster, Incarnation: m.Incarnation, Epoch: f.epoch}
		if _, err := cloud.Park(t.Context(), fence, "", m.Instance, providers.ParkPaused, time.Second); err != nil {
			t.Fatal(err)
		}
		f.eventually(10*time.Second, "replaced", func() bool {
			i := f.View().Instance(g, autoscaling.InstanceID(m.Instance))
			return i.State == autoscaling.Terminated && f.inState(g, autoscaling.InService) == 2
		})
	})
}

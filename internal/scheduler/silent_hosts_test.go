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

// hangingHost is a cloud with a host whose listings hang while it is set.
type hangingHost struct {
	*simtest.Cloud
	id atomic.Pointer[string]
}

func (c *hangingHost) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	if id := c.id.Load(); id != nil && *id == host {
		<-ctx.Done()
		return providers.Listing{}, ctx.Err()
	}
	return c.Cloud.List(ctx, host, cluster)
}

func TestHostThatHangsDelaysNoOther(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &hangingHost{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}, "h2": {Zone: "default", Instances: 9}})}
		f := hostedBy(t, cloud)
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 4, nil)
		f.eventually(20*time.Second, "four in service", func() bool { return f.inState(g, autoscaling.InService) == 4 })
		time.Sleep(f.scheduler.Limits.TakeoverGrace)

		h1 := "h1"
		cloud.id.Store(&h1)
		time.Sleep(5 * time.Second)
		for _, i := range f.instances(g) {
			if i.Host == "h2" {
				kill(t, cloud.Cloud, i.ID)
			}
		}
		f.eventually(6*time.Second, "those on h2 are replaced", func() bool {
			return f.inState(g, autoscaling.InService) == 4 && f.View().Counts(g).Live == 4
		})
		f.setDesired("web", 6)
		f.eventually(6*time.Second, "six in service", func() bool { return f.inState(g, autoscaling.InService) == 6 })
	})
}

// A new leader does not know the machines of a host that does not respond, and must not take them for lost.
func TestSilentHostSaysNothingAboutItsMachines(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}, "h2": {Zone: "default", Instances: 9}})
		f := hostedBy(t, cloud)
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 4, nil)
		f.eventually(20*time.Second, "four in service", func() bool { return f.inState(g, autoscaling.InService) == 4 })
		before := f.instances(g)
		cloud.SwitchOff("h1", true)
		f.lead()
		time.Sleep(4 * time.Minute)
		for _, i := range before {
			if now := f.View().Instance(g, i.ID); now.State != autoscaling.InService || now.Health == autoscaling.HealthUnhealthy {
				t.Errorf("%s on %s is %s", i.ID, i.Host, now.State)
			}
		}
		cloud.SwitchOff("h1", false)
		f.setDesired("web", 0)
		f.eventually(5*time.Minute, "all are gone", func() bool { return f.View().Counts(g).Live == 0 && f.onHosts() == "map[]" })
	})
}

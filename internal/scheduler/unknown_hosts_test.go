package scheduler

import (
	"context"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestInstancesFromBeforeTheFirstListingGetAHost(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "default", MemoryMiB: 4000}, "h2": {Zone: "default", MemoryMiB: 4000}})
		cloud.Outage(true)
		f := hostedBy(t, cloud)
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 2, nil)
		time.Sleep(time.Minute)
		cloud.Outage(false)
		f.eventually(2*time.Minute, "in service", func() bool { return f.inState(g, autoscaling.InService) == 2 })
	})
}

// slowHost is a cloud with a host whose listings take long.
type slowHost struct {
	*simtest.Cloud
	id    string
	delay time.Duration
}

func (c *slowHost) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	if host == c.id {
		time.Sleep(c.delay)
	}
	return c.Cloud.List(ctx, host, cluster)
}

// Otherwise the first host to respond would get all of them.
func TestFirstInstancesWaitForTheListingsOfAllHosts(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}, "h2": {Zone: "default", Instances: 9}})
		f := hostedBy(t, &slowHost{Cloud: cloud, id: "h2", delay: 3 * time.Second})
		g := f.group("web", 4, nil)
		f.lead()
		defer func() { f.resign() }()
		f.eventually(20*time.Second, "in service", func() bool { return f.inState(g, autoscaling.InService) == 4 })
		if got := f.onHosts(); got != "map[h1:2 h2:2]" {
			t.Errorf("they are on %s", got)
		}
	})
}

func TestLaunchesLeaveAHostThatTheSettingsNoLongerHave(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}, "h2": {Zone: "default", Instances: 9}})
		f := hostedBy(t, cloud)
		f.lead()
		defer func() { f.resign() }()
		f.eventually(10*time.Second, "both hosts", func() bool { return f.hostIs("h2") != nil })
		cloud.SetFault(func(op simtest.Op, _, _ string) error {
			if op == simtest.OpEnsure {
				return providers.Errorf(providers.Failed, "no image")
			}
			return nil
		})
		g := f.group("web", 1, nil)
		f.eventually(time.Minute, "launches wait", func() bool { return len(f.View().Group(g).Backoffs) == 1 })
		f.setDesired("web", 4)
		f.resign()
		before := f.View().LastEvent()
		f.scheduler.Compute["sim"] = cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}})
		f.lead()
		f.eventually(time.Minute, "in service", func() bool { return f.inState(g, autoscaling.InService) == 4 })
		for e := range f.View().Events(before) {
			if e.Type == autoscaling.EventLaunchFailed {
				t.Errorf("%s", line(e))
			}
		}
	})
}

func TestProviderWithHostsMayReturnAfterItsMachinesWereForgotten(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{"h1": {Zone: "default", MemoryMiB: 4000}})
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 2, nil)
		f.eventually(time.Minute, "in service", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		platform, cloud := f.ops.Platform.(*controltest.Platform), f.scheduler.Compute["sim"]
		configured := platform.Compute["sim"]
		f.resign()
		delete(f.scheduler.Compute, "sim")
		delete(platform.Compute, "sim")
		f.lead()
		if n := f.forgetMachines(); n.Configured || n.Instances != 2 {
			t.Errorf("forgotten: %+v", n)
		}
		time.Sleep(time.Minute) // the instances end
		f.resign()
		f.scheduler.Compute["sim"], platform.Compute["sim"] = cloud, configured
		f.lead()
		f.eventually(10*time.Minute, "in service again", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		before := f.instances(g)
		time.Sleep(10 * time.Minute)
		for n, i := range f.instances(g) {
			if i.ID != before[n].ID {
				t.Fatalf("%s was replaced by %s", before[n].ID, i.ID)
			}
		}
	})
}

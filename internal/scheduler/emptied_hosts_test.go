package scheduler

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// emptiedHost is a cloud whose host h1 lost its data while emptied is set.
type emptiedHost struct {
	*simtest.Cloud
	emptied atomic.Bool
}

func (c *emptiedHost) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	l, err := c.Cloud.List(ctx, host, cluster)
	if host == "h1" && c.emptied.Load() {
		l.Store, l.Machines = "empty", nil
	}
	return l, err
}

// An engine that is installed again does not respond at first, and then has no machines.
func TestHostThatLostItsDataIsUsedAgainWhenItsMachinesAreForgotten(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &emptiedHost{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}, "h2": {Zone: "default", Instances: 9}})}
		f := hostedBy(t, cloud)
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 4, nil)
		f.eventually(20*time.Second, "four in service", func() bool { return f.inState(g, autoscaling.InService) == 4 })
		time.Sleep(f.scheduler.Limits.TakeoverGrace)
		kept := f.on(g, "h2")
		cloud.SwitchOff("h1", true)
		f.eventually(time.Minute, "h1 is silent", func() bool { return f.hostIs("h1").IsSilent() })
		cloud.emptied.Store(true)
		cloud.SwitchOff("h1", false)
		found := func() (found explain.Finding) {
			for _, is := range explain.Findings(f.View().Reader, "", f.Now()) {
				if is.Kind == explain.KindHostSilent {
					found = is
				}
			}
			return found
		}
		f.eventually(time.Minute, "doctor knows why", func() bool { return found().Command == "asctl provider forget-machines sim" })
		if why := found().Cause; !strings.HasPrefix(why, "Host h1 answers from another or empty store (empty, not store)") {
			t.Error(why)
		}
		time.Sleep(10 * time.Minute)
		if len(f.on(g, "h1")) != 2 || f.View().Counts(g).Live != 4 {
			t.Errorf("instances were replaced although the data may come back: %s", f.dump())
		}
		f.forgetMachines()
		f.eventually(time.Minute, "they are replaced", func() bool {
			return f.hostIs("h1").IsOpen() && f.inState(g, autoscaling.InService) == 4 && f.View().Counts(g).Live == 4
		})
		for _, i := range kept {
			if f.View().Instance(g, i.ID).State != autoscaling.InService {
				t.Errorf("%s on h2 was replaced", i.ID)
			}
		}
	})
}

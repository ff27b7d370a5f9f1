package scheduler

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// reconnected is a cloud in which others have given a machine another address.
type reconnected struct {
	*simtest.Cloud
	instance atomic.Pointer[string]
}

const otherAddress = "10.9.9.9"

func (c *reconnected) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	l, err := c.Cloud.List(ctx, host, cluster)
	if moved := c.instance.Load(); moved != nil {
		l.Machines = slices.Clone(l.Machines)
		for n := range l.Machines {
			if l.Machines[n].Instance == *moved {
				l.Machines[n].Addresses = []string{otherAddress}
			}
		}
	}
	return l, err
}

func TestListsAndPoolsFollowAMachineWithANewAddress(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &reconnected{Cloud: newCloud(t)}
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 2, func(s *autoscaling.GroupSpec) {
			withPoolAndList(s)
			s.Balancers[0].Port = 8080
		})
		f.eventually(20*time.Second, "two in service", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		moved := string(f.instances(g)[0].ID)
		cloud.instance.Store(&moved)
		f.eventually(time.Minute, "pool and list have the new address", func() bool {
			f.balancer.mu.Lock()
			defer f.balancer.mu.Unlock()
			f.lists.mu.Lock()
			defer f.lists.mu.Unlock()
			return slices.ContainsFunc(f.balancer.targets["web"], func(t providers.Target) bool { return t.Address == otherAddress }) &&
				slices.ContainsFunc(f.lists.entries["db"], func(e providers.Entry) bool { return e.Address == otherAddress })
		})
		if i := f.View().FindInstance(autoscaling.InstanceID(moved)); i.State != autoscaling.InService || !slices.Equal(i.Addresses, []string{otherAddress}) {
			t.Errorf("%s %v", i.State, i.Addresses)
		}
	})
}

package scheduler

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// faultyCloud is a cloud whose host h1 has a fault until it is repaired.
type faultyCloud struct {
	*simtest.Cloud
	needed   atomic.Value // the images of the last PruneImages
	repaired atomic.Bool
}

func (c *faultyCloud) CheckHost(context.Context, string) error {
	if c.repaired.Load() {
		return nil
	}
	return providers.ErrHostBroken
}

func (*faultyCloud) CheckPublishing(context.Context, string) error { return nil }

func withFaultyHost(t *testing.T, hosts simHosts, at simtest.Op, fault error) (*fixture, *faultyCloud) {
	cloud := &faultyCloud{Cloud: cloudWithHosts(t, hosts)}
	f := hostedBy(t, cloud.Cloud)
	f.scheduler.Compute["sim"] = cloud
	cloud.SetFault(func(op simtest.Op, instance, _ string) error {
		i := f.View().FindInstance(autoscaling.InstanceID(instance))
		if !cloud.repaired.Load() && op == at && i != nil && i.Host == "h1" {
			return fault
		}
		return nil
	})
	f.lead()
	return f, cloud
}

func fullDisk(class providers.Class) error {
	return &providers.Error{Class: class, Message: "no space left on device", Err: providers.ErrHostBroken}
}

func TestLaunchesLeaveAHostWithALastingError(t *testing.T) {
	tier.Long(t)
	for name, c := range map[string]struct {
		at    simtest.Op
		fault error
		size  int32
	}{
		"full at creation": {simtest.OpEnsure, fullDisk(providers.OutOfCapacity), 24},
		"full at start":    {simtest.OpStart, fullDisk(providers.Failed), 24},
		"another error":    {simtest.OpEnsure, &providers.Error{Class: providers.UnknownOutcome, Answered: true}, 6},
	} {
		bubble.Test(t, func(t *testing.T) {
			hosts := simHosts{"h1": {Zone: "default", Instances: 99}, "h2": {Zone: "default", Instances: 99}}
			f, _ := withFaultyHost(t, hosts, c.at, c.fault)
			defer f.resign()
			g := f.group("web", c.size, func(s *autoscaling.GroupSpec) { s.Max = c.size })
			f.eventually(30*time.Second, name, func() bool { return f.inState(g, autoscaling.InService) == int(c.size) })
			if got := f.onHosts(); strings.Contains(got, "h1") || !f.hostIs("h1").IsDegraded() {
				t.Errorf("%s: they are on %s; %+v", name, got, f.hostIs("h1"))
			}
		})
	}
}

func TestTheOnlyHostRecoversUnderAnotherLeader(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		hosts := simHosts{"h1": {Zone: "default", Instances: 99}}
		f, cloud := withFaultyHost(t, hosts, simtest.OpEnsure, fullDisk(providers.OutOfCapacity))
		defer func() { f.resign() }()
		g := f.group("web", 2, nil)
		time.Sleep(time.Minute)
		f.resign()
		f.lead()
		time.Sleep(20 * time.Minute)
		if got := f.condition(g, autoscaling.ConditionNoCapacity); !strings.Contains(got, "no space left") {
			t.Errorf("the group says %q", got)
		}
		if n := f.View().Group(g).LaunchFailures; n != 0 {
			t.Errorf("the group is blamed for %d launches", n)
		}
		cloud.repaired.Store(true)
		f.eventually(30*time.Second, "it serves", func() bool { return f.inState(g, autoscaling.InService) == 2 })
	})
}

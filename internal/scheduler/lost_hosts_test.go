package scheduler

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// threeHosts has a group of six behind a pool, two on each host.
func threeHosts(t *testing.T) (f *fixture, cloud *simtest.Cloud, g autoscaling.UID) {
	room := simHosts{}
	for _, id := range []string{"h1", "h2", "h3"} {
		room[id] = sim.HostSettings{Zone: "default", Instances: 9}
	}
	cloud = cloudWithHosts(t, room)
	f = hostedBy(t, cloud)
	f.lead()
	g = f.group("web", 6, func(s *autoscaling.GroupSpec) {
		withPoolAndList(s)
		s.Balancers[0].Port = 8080
	})
	f.eventually(20*time.Second, "six in service", func() bool { return f.inState(g, autoscaling.InService) == 6 })
	time.Sleep(f.scheduler.Limits.TakeoverGrace)
	return f, cloud, g
}

// on returns the group's instances in service on the host.
func (f *fixture) on(g autoscaling.UID, host string) (found []*autoscaling.Instance) {
	for _, i := range f.instances(g) {
		if i.Host == host && i.State == autoscaling.InService {
			found = append(found, i)
		}
	}
	return found
}

// checksFail makes the balancer find the host's instances unhealthy.
func (f *fixture) checksFail(g autoscaling.UID, host string) {
	ids := f.on(g, host)
	f.balancer.set(func() {
		for _, i := range ids {
			f.balancer.health[string(i.ID)] = providers.TargetUnhealthy
		}
	})
}

func (f *fixture) loseHost(id string, fenced bool) {
	f.t.Helper()
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.LoseHost(tx, control.LoseHostRequest{HostRequest: control.HostRequest{Name: control.HostName{Provider: "sim", ID: id}}, Fenced: fenced})
		return err
	})
}

func (f *fixture) hostIs(id string) *autoscaling.Host { return f.View().Host("sim", id) }

func TestInstancesOfALostHostAreReplacedAndRemovedWhenItReturns(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, cloud, g := threeHosts(t)
		defer func() { f.resign() }()
		lost := f.on(g, "h1")
		f.checksFail(g, "h1")
		cloud.SwitchOff("h1", true)
		time.Sleep(4 * time.Minute)
		if h := f.hostIs("h1"); h.UnreachableSince == 0 || h.LostSince != 0 || len(f.on(g, "h1")) != 2 {
			t.Errorf("after 4 minutes: %+v", h)
		}
		f.eventually(2*time.Minute, "six elsewhere", func() bool { return len(f.on(g, "h2"))+len(f.on(g, "h3")) == 6 })
		for _, i := range lost {
			if now := f.View().Instance(g, i.ID); !now.State.LeavingForGood() {
				t.Errorf("%s is %s", i.ID, now.State)
			}
			f.eventually(time.Minute, "it is in neither pool nor list", func() bool {
				return !slices.Contains(append(f.balancer.members("web"), f.lists.members("db")...), string(i.ID))
			})
		}
		cloud.SwitchOff("h1", false)
		f.eventually(30*time.Second, "h1 is empty", func() bool { return f.onHosts() == "map[h2:3 h3:3]" && f.View().Counts(g).Live == 6 })
		f.eventually(10*time.Second, "it takes new instances", func() bool { return f.hostIs("h1").IsOpen() })
	})
}

func TestHostWhoseInstancesAreHealthyIsNotLost(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, cloud, g := threeHosts(t)
		defer func() { f.resign() }()
		cloud.SwitchOff("h1", true)
		time.Sleep(time.Hour)
		if h := f.hostIs("h1"); h.LostSince != 0 || h.Doubt.String() != "2 instances on it pass their health checks: only its engine is down" {
			t.Errorf("%+v", h)
		}
		if got := len(f.on(g, "h1")); got != 2 || f.View().Counts(g).Live != 6 {
			t.Errorf("%d are on h1", got)
		}
	})
}

func TestManySilentHostsAreNotLostWithoutAPerson(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, cloud, g := threeHosts(t)
		defer func() { f.resign() }()
		for _, id := range []string{"h1", "h2"} {
			f.checksFail(g, id)
			cloud.SwitchOff(id, true)
		}
		time.Sleep(time.Hour)
		if h := f.hostIs("h1"); h.LostSince != 0 || h.Doubt == "" {
			t.Errorf("%+v", h)
		}
		f.loseHost("h1", false)
		f.eventually(time.Minute, "h1's are replaced", func() bool { return len(f.on(g, "h3")) == 4 })
	})
}

func TestInstancesOfAHostThatReturnsInTimeStay(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, cloud, g := threeHosts(t)
		defer func() { f.resign() }()
		lost := f.on(g, "h1")
		cloud.SwitchOff("h1", true)
		f.eventually(time.Minute, "h1 is silent", func() bool { return f.hostIs("h1").IsSilent() })
		cloud.SetFault(func(op simtest.Op, _, _ string) error { // replacements take long
			if op == simtest.OpStart {
				return providers.Errorf(providers.Throttled, "slow down")
			}
			return nil
		})
		f.loseHost("h1", false)
		f.eventually(time.Minute, "two replacements start", func() bool { return f.View().Counts(g).Replacing == 2 })
		cloud.SwitchOff("h1", false)
		f.eventually(time.Minute, "they are cancelled", func() bool { return f.View().Counts(g).Live == 6 })
		cloud.SetFault(nil)
		time.Sleep(5 * time.Minute)
		for _, i := range lost {
			if now := f.View().Instance(g, i.ID); now.State != autoscaling.InService || now.Health != autoscaling.HealthHealthy {
				t.Errorf("%s is %s", i.ID, now.State)
			}
		}
	})
}

// Without power nothing runs on the host, so that its instances need not wait for it.
func TestInstancesOfAFencedHostEnd(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, cloud, g := threeHosts(t)
		defer func() { f.resign() }()
		cloud.SwitchOff("h1", true)
		f.eventually(time.Minute, "h1 is silent", func() bool { return f.hostIs("h1").IsSilent() })
		f.loseHost("h1", true)
		f.eventually(time.Minute, "only six are left", func() bool {
			return f.View().Counts(g).Live == 6 && len(f.on(g, "h2"))+len(f.on(g, "h3")) == 6
		})
	})
}

func TestLaunchesOnASilentHostAreMovedWithoutAFailure(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, cloud, g := threeHosts(t)
		defer func() { f.resign() }()
		cloud.SwitchOff("h1", true) // before the service knows
		f.setDesired("web", 9)
		f.eventually(time.Minute, "nine in service", func() bool { return f.inState(g, autoscaling.InService) == 9 })
		if now := f.View().Group(g); now.LaunchFailures != 0 || len(now.Backoffs) != 0 {
			t.Errorf("%d failures, %v", now.LaunchFailures, now.Backoffs)
		}
	})
}

func TestHostThatIsLostAgainAndAgainStaysCordoned(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, cloud, _ := threeHosts(t)
		defer func() { f.resign() }()
		for range 2 {
			cloud.SwitchOff("h1", true)
			f.eventually(time.Minute, "h1 is silent", func() bool { return f.hostIs("h1").IsSilent() })
			f.loseHost("h1", false)
			time.Sleep(time.Minute)
			cloud.SwitchOff("h1", false)
			f.eventually(time.Minute, "h1 responds", func() bool { return !f.hostIs("h1").IsSilent() })
		}
		if !f.hostIs("h1").Cordoned {
			t.Error("it takes new instances")
		}
	})
}

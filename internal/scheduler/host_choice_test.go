package scheduler

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func (f *fixture) updateHost(id string, to autoscaling.HostSettings) {
	f.t.Helper()
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.UpdateHost(tx, control.UpdateHostRequest{
			HostRequest: control.HostRequest{Name: control.HostName{Provider: "sim", ID: id}}, Settings: to,
		})
		return err
	})
}

// threeRooms has hosts with room for three instances each.
func threeRooms(t *testing.T) *fixture {
	f := hosted(t, simHosts{
		"h1": {Zone: "default", MemoryMiB: 3000}, "h2": {Zone: "default", MemoryMiB: 3000}, "h3": {Zone: "default", MemoryMiB: 3000},
	})
	f.lead()
	f.eventually(10*time.Second, "the hosts are known", func() bool { return f.hostIs("h3") != nil })
	return f
}

func TestInstancesGoToHostsWithTheLabelsOfTheirConfiguration(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := threeRooms(t)
		defer func() { f.resign() }()
		f.must(func(tx *fsm.Tx) error {
			_, _, err := f.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "fast"},
				Template: autoscaling.Template{Provider: "sim", MemoryMiB: 1000, HostSelector: map[string]string{"disk": "ssd"}}})
			return err
		})
		g := f.group("web", 4, func(s *autoscaling.GroupSpec) { s.Configuration.ID = "fast" })
		f.eventually(10*time.Second, "no host has the label", func() bool { return f.condition(g, autoscaling.ConditionNoCapacity) != "" })
		f.updateHost("h2", autoscaling.HostSettings{Labels: map[string]string{"disk": "ssd"}})
		f.eventually(time.Minute, "three in service", func() bool { return f.inState(g, autoscaling.InService) == 3 })
		want := "1 missing: host h1 does not have the labels of host_selector; host h2 has 0 MiB of memory free; " +
			"host h3 does not have the labels of host_selector; the configuration asks for 1000 MiB of memory"
		f.eventually(10*time.Second, "the fourth has no room", func() bool { return f.condition(g, autoscaling.ConditionNoCapacity) == want })
		if got := f.onHosts(); got != "map[h2:3]" {
			t.Errorf("they are on %s", got)
		}
	})
}

func TestGroupPacksItsInstancesOrKeepsThemApart(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := threeRooms(t)
		defer func() { f.resign() }()
		packed := f.group("packed", 4, func(s *autoscaling.GroupSpec) { s.Pack = true })
		f.eventually(time.Minute, "four in service", func() bool { return f.inState(packed, autoscaling.InService) == 4 })
		if got := f.onHosts(); got != "map[h1:3 h2:1]" {
			t.Errorf("packed ones are on %s", got)
		}
		apart := f.group("apart", 3, func(s *autoscaling.GroupSpec) { s.OnePerHost = true })
		f.eventually(time.Minute, "two in service", func() bool { return f.inState(apart, autoscaling.InService) == 2 })
		want := "1 missing: host h1 has 0 MiB of memory free; host h2 has an instance of the group, and anti_affinity allows no other; " +
			"host h3 has an instance of the group, and anti_affinity allows no other; the configuration asks for 1000 MiB of memory"
		f.eventually(10*time.Second, "the third has no host", func() bool { return f.condition(apart, autoscaling.ConditionNoCapacity) == want })
	})
}

// Where each host has one, no replacement can serve before the old one leaves.
func TestInstancesThatAreKeptApartLeaveBeforeTheirReplacementsStart(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := threeRooms(t)
		defer func() { f.resign() }()
		g := f.group("web", 3, func(s *autoscaling.GroupSpec) {
			s.OnePerHost = true
			s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 150}
		})
		f.eventually(time.Minute, "three in service", func() bool { return f.inState(g, autoscaling.InService) == 3 })
		time.Sleep(f.scheduler.Limits.TakeoverGrace)
		sick := f.instances(g)[0].ID
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.SetInstanceHealth(tx, control.SetInstanceHealthRequest{
				Group: control.GroupName{Namespace: "default", ID: "web"}, Instance: string(sick), Health: autoscaling.HealthUnhealthy,
			})
			return err
		})
		f.eventually(time.Minute, "it is replaced", func() bool {
			return f.View().Instance(g, sick).State.Final() && f.inState(g, autoscaling.InService) == 3
		})
		if got := f.onHosts(); got != "map[h1:1 h2:1 h3:1]" {
			t.Errorf("they are on %s", got)
		}
	})
}

func TestHostThatShrinksKeepsItsInstancesAndGetsNoMore(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := threeRooms(t)
		defer func() { f.resign() }()
		g := f.group("web", 6, nil)
		f.eventually(time.Minute, "six in service", func() bool { return f.inState(g, autoscaling.InService) == 6 })
		f.updateHost("h1", autoscaling.HostSettings{Reserved: autoscaling.Reserved{MemoryMiB: 1500}})
		f.updateHost("h2", autoscaling.HostSettings{Overcommit: autoscaling.Overcommit{Memory: 1.4}})
		if c := admission.HostConditions(f.View().Reader, f.hostIs("h1")); len(c) != 1 || c[0].Type != autoscaling.HostOvercommitted {
			t.Errorf("%+v", c)
		}
		f.setDesired("web", 9)
		f.eventually(time.Minute, "nine in service", func() bool { return f.inState(g, autoscaling.InService) == 9 })
		if got := f.onHosts(); got != "map[h1:2 h2:4 h3:3]" {
			t.Errorf("they are on %s", got)
		}
	})
}

// A broken host is the emptiest one, and would get every launch.
func TestHostOnWhichLaunchesFailGetsOneAtATime(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 99}, "h2": {Zone: "default", Instances: 99}})
		f := hostedBy(t, cloud)
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 2, func(s *autoscaling.GroupSpec) { s.Max, s.LaunchFailureLimit = 20, 100 })
		f.eventually(time.Minute, "two in service", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		var broken atomic.Bool
		broken.Store(true)
		cloud.SetFault(func(op simtest.Op, instance, _ string) error {
			if i := f.View().FindInstance(autoscaling.InstanceID(instance)); broken.Load() && op == simtest.OpEnsure && i != nil && i.Host == "h1" {
				return providers.Errorf(providers.Failed, "read-only file system")
			}
			return nil
		})
		f.setDesired("web", 12)
		f.eventually(time.Minute, "twelve in service", func() bool { return f.inState(g, autoscaling.InService) == 12 })
		h := f.hostIs("h1")
		if got := f.onHosts(); got != "map[h1:1 h2:11]" || !h.IsDegraded() || len(f.View().Group(g).Backoffs) != 0 {
			t.Errorf("they are on %s; %+v", got, h)
		}
		broken.Store(false)
		f.eventually(30*time.Minute, "h1 works again", func() bool {
			f.setDesired("web", 13)
			time.Sleep(time.Minute)
			f.setDesired("web", 12)
			time.Sleep(time.Minute)
			return !f.hostIs("h1").IsDegraded()
		})
	})
}

// Nothing shows that the host is at fault while no instance of the group serves elsewhere.
func TestFirstInstanceOfAGroupLeavesBrokenHosts(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		hosts := simHosts{}
		for _, id := range []string{"h1", "h2", "h3", "h4"} {
			hosts[id] = sim.HostSettings{Zone: "default", Instances: 99}
		}
		cloud := cloudWithHosts(t, hosts)
		f := hostedBy(t, cloud)
		f.lead()
		defer func() { f.resign() }()
		cloud.SetFault(func(op simtest.Op, instance, _ string) error {
			if i := f.View().FindInstance(autoscaling.InstanceID(instance)); op == simtest.OpEnsure && i != nil && i.Host != "h4" {
				return providers.Errorf(providers.Failed, "read-only file system")
			}
			return nil
		})
		g := f.group("web", 1, nil)
		f.eventually(10*time.Minute, "one in service", func() bool { return f.inState(g, autoscaling.InService) == 1 })
	})
}

func TestDrainMovesAsManyInstancesAtATimeAsItIsTold(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud, err := simtest.New(sim.Settings{
			Seed: 1, Store: "store", LaunchDelay: time.Second, Hosts: simHosts{"h1": {Zone: "default", Instances: 99}, "h2": {Zone: "default", Instances: 99}},
		})
		if err != nil {
			t.Fatal(err)
		}
		f := hostedBy(t, cloud)
		f.lead()
		defer func() { f.resign() }()
		groups := []autoscaling.UID{}
		for _, id := range []string{"a", "b"} {
			groups = append(groups, f.group(id, 10, func(s *autoscaling.GroupSpec) {
				s.Max = 20
				s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 200}
			}))
		}
		f.eventually(time.Minute, "all in service", func() bool {
			return f.inState(groups[0], autoscaling.InService)+f.inState(groups[1], autoscaling.InService) == 20
		})
		time.Sleep(f.scheduler.Limits.TakeoverGrace)
		f.drain("h1", func(r *control.DrainHostRequest) { r.Parallel = 2 })
		most := int32(0)
		f.eventually(20*time.Minute, "h1 is empty", func() bool {
			v := f.View()
			most = max(most, v.Counts(groups[0]).Replacing+v.Counts(groups[1]).Replacing)
			taken, _ := v.HostUse("", "sim", "h1")
			return taken.Instances == 0
		})
		if most != 2 {
			t.Errorf("%d were replaced at a time", most)
		}
	})
}

func TestGroupThatDoesNotReplaceUnknownInstancesWaitsForTheFence(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, cloud, g := threeHosts(t)
		defer func() { f.resign() }()
		f.must(func(tx *fsm.Tx) error {
			tx.ChangeGroup(g, func(g *autoscaling.Group) bool { g.KeepUnknown = true; return true })
			return nil
		})
		cloud.SwitchOff("h1", true)
		f.eventually(time.Minute, "h1 is silent", func() bool { return f.hostIs("h1").IsSilent() })
		f.loseHost("h1", false)
		time.Sleep(time.Hour)
		if len(f.on(g, "h1")) != 2 || f.View().Counts(g).Live != 6 {
			t.Errorf("%s", f.dump())
		}
		f.loseHost("h1", true)
		f.eventually(time.Minute, "they are replaced", func() bool { return len(f.on(g, "h2"))+len(f.on(g, "h3")) == 6 })
	})
}

// fencingCloud can switch off the power of its hosts.
type fencingCloud struct {
	*simtest.Cloud
	calls atomic.Int32
}

func (c *fencingCloud) FencesHosts() bool { return true }

func (c *fencingCloud) FenceHost(_ context.Context, _ providers.Fence, host string) error {
	if c.calls.Add(1) == 1 {
		return providers.Errorf(providers.Unavailable, "host %s: its power switch does not respond", host)
	}
	return nil
}

func TestLostHostIsFencedByAProviderThatCan(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &fencingCloud{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}, "h2": {Zone: "default", Instances: 9}})}
		f := hostedBy(t, cloud)
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 4, func(s *autoscaling.GroupSpec) { s.KeepUnknown = true })
		f.eventually(time.Minute, "four in service", func() bool { return f.inState(g, autoscaling.InService) == 4 })
		time.Sleep(f.scheduler.Limits.TakeoverGrace)
		cloud.SwitchOff("h1", true)
		time.Sleep(time.Hour)
		if n := cloud.calls.Load(); n != 0 || len(f.on(g, "h1")) != 2 {
			t.Errorf("a silent host was fenced %d times, although it may not be lost", n)
		}
		f.loseHost("h1", false)
		f.eventually(2*time.Minute, "they are replaced", func() bool { return len(f.on(g, "h2")) == 4 && f.View().Counts(g).Live == 4 })
		time.Sleep(time.Hour)
		if n := cloud.calls.Load(); n != 2 {
			t.Errorf("it was fenced %d times", n)
		}
	})
}

func TestZonesAreLeftAloneWhileHostsComeBack(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{"h1": {Zone: "a", Instances: 9}, "h2": {Zone: "b", Instances: 9}})
		f.lead()
		defer func() { f.resign() }()
		f.eventually(10*time.Second, "the hosts are known", func() bool { return f.hostIs("h2") != nil })
		f.drain("h2", nil)
		g := f.group("web", 4, func(s *autoscaling.GroupSpec) { inZones("a b")(s); s.ZoneRebalance = true })
		quick := f.group("quick", 2, func(s *autoscaling.GroupSpec) {
			inZones("a b")(s)
			s.ZoneRebalance, s.RebalanceDelay = true, new(time.Minute)
		})
		f.eventually(time.Minute, "all on h1", func() bool { return f.inState(g, autoscaling.InService)+f.inState(quick, autoscaling.InService) == 6 })
		time.Sleep(time.Minute)
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.UncordonHost(tx, control.HostRequest{Name: control.HostName{Provider: "sim", ID: "h2"}})
			return err
		})
		time.Sleep(4 * time.Minute)
		if len(f.on(g, "h1")) != 4 || len(f.on(quick, "h2")) != 1 {
			t.Errorf("after 4 minutes they are on %s", f.onHosts())
		}
		f.eventually(3*time.Minute, "half on each", func() bool { return f.onHosts() == "map[h1:3 h2:3]" })
	})
}

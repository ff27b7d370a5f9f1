package scheduler

import (
	"fmt"
	"maps"
	"strings"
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

type simHosts = map[string]sim.HostSettings

// hosted is a fixture whose cloud has hosts. Its configuration asks for 1000 MiB.
func hosted(t *testing.T, hosts simHosts) *fixture { return hostedBy(t, cloudWithHosts(t, hosts)) }

func hostedBy(t *testing.T, cloud providers.Compute) *fixture {
	f := newFixture(t, options{cloud: cloud})
	f.must(func(tx *fsm.Tx) error {
		_, _, err := f.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: "app"}, Template: autoscaling.Template{Provider: "sim", MemoryMiB: 1000},
		})
		return err
	})
	return f
}

func cloudWithHosts(t *testing.T, hosts simHosts) *simtest.Cloud {
	cloud, err := simtest.New(sim.Settings{Seed: 1, Store: "store", Hosts: hosts})
	if err != nil {
		t.Fatal(err)
	}
	return cloud
}

// onHosts returns how many live instances are on each host, as the provider has them.
func (f *fixture) onHosts() string {
	hosts, err := providers.HostsOf(f.t.Context(), f.cloud)
	if err != nil {
		f.t.Fatal(err)
	}
	found := map[string]int{}
	for _, h := range hosts {
		listing, err := f.cloud.List(f.t.Context(), h.ID, string(f.View().Cluster().ID))
		if err != nil {
			f.t.Fatal(err)
		}
		for _, m := range listing.Machines {
			found[m.Host]++
		}
	}
	return fmt.Sprint(found)
}

func (f *fixture) condition(g autoscaling.UID, kind autoscaling.ConditionType) string {
	for _, c := range f.View().Group(g).Conditions {
		if c.Type == kind {
			return c.Message.String()
		}
	}
	return ""
}

func inZones(names string) func(*autoscaling.GroupSpec) {
	return func(s *autoscaling.GroupSpec) {
		s.Zones = nil
		for _, z := range strings.Fields(names) {
			s.Zones = append(s.Zones, autoscaling.Zone{Name: z})
		}
	}
}

func TestInstancesSpreadOverHostsUntilTheseAreFull(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		hosts := simHosts{"h1": {Zone: "a", MemoryMiB: 2500}, "h2": {Zone: "a", MemoryMiB: 1500}, "h3": {Zone: "b", MemoryMiB: 1000}, "h4": {Zone: "c", MemoryMiB: 9000}}
		f := hosted(t, hosts)
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 3, inZones("a b"))
		f.eventually(10*time.Second, "three in service", func() bool { return f.inState(g, autoscaling.InService) == 3 })
		if got := f.onHosts(); got != "map[h1:1 h2:1 h3:1]" {
			t.Errorf("three are on %s", got)
		}
		f.setDesired("web", 6)
		f.eventually(10*time.Second, "the hosts are full", func() bool { return f.condition(g, autoscaling.ConditionNoCapacity) != "" })
		want := "2 missing: host h1 has 500 MiB of memory free; host h2 has 500 MiB of memory free; host h3 has 0 MiB of memory free; " +
			"the configuration asks for 1000 MiB of memory"
		if got := f.condition(g, autoscaling.ConditionNoCapacity); got != want || f.onHosts() != "map[h1:2 h2:1 h3:1]" {
			t.Errorf("%s: %q, want %q", f.onHosts(), got, want)
		}
		// More capacity at the provider is used without a request.
		f.resign()
		larger := maps.Clone(hosts)
		larger["h2"] = sim.HostSettings{Zone: "a", MemoryMiB: 3500}
		f.scheduler.Compute["sim"] = cloudWithHosts(t, larger)
		f.lead()
		f.eventually(3*time.Minute, "six in service", func() bool { return f.inState(g, autoscaling.InService) == 6 })
		if f.condition(g, autoscaling.ConditionNoCapacity) != "" {
			t.Error("the condition stays")
		}
	})
}

func TestRoomThatAnotherGroupFreesIsUsed(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{"h1": {Zone: "default", Instances: 3}})
		f.lead()
		defer func() { f.resign() }()
		first := f.group("first", 2, nil)
		f.eventually(10*time.Second, "two in service", func() bool { return f.inState(first, autoscaling.InService) == 2 })
		second := f.group("second", 2, nil)
		f.eventually(10*time.Second, "one in service", func() bool { return f.inState(second, autoscaling.InService) == 1 })
		f.setDesired("first", 1)
		f.eventually(time.Minute, "both in service", func() bool { return f.inState(second, autoscaling.InService) == 2 })
	})
}

func TestHostThatIsNoLongerReportedTakesNothingNew(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{"h1": {Zone: "default", Instances: 3}, "h2": {Zone: "default", Instances: 3}})
		f.lead()
		defer func() { f.resign() }()
		f.eventually(10*time.Second, "both hosts", func() bool { return f.View().Host("sim", "h2") != nil })
		f.resign()
		f.scheduler.Compute["sim"] = cloudWithHosts(t, simHosts{"h2": {Zone: "default", Instances: 3}})
		f.lead()
		f.eventually(10*time.Second, "one is missing", func() bool { return f.View().Host("sim", "h1").Missing })
		g := f.group("web", 4, nil)
		f.eventually(20*time.Second, "three in service", func() bool { return f.inState(g, autoscaling.InService) == 3 })
		want := "1 missing: the provider no longer reports host h1; host h2 has 3 instances, as many as it may; the configuration asks for 1000 MiB of memory"
		f.eventually(10*time.Second, "the hosts are full", func() bool { return f.condition(g, autoscaling.ConditionNoCapacity) == want })
	})
}

// An unhealthy instance must not stay because its replacement has no room beside it.
func TestGroupThatLaunchesFirstRemovesFirstOnFullHosts(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{"h1": {Zone: "default", Instances: 2}})
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 2, func(s *autoscaling.GroupSpec) {
			s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 150}
		})
		f.eventually(20*time.Second, "two in service", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		time.Sleep(11 * time.Second) // no replacements before
		sick := f.instances(g)[0].ID
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.SetInstanceHealth(tx, control.SetInstanceHealthRequest{
				Group: control.GroupName{Namespace: "default", ID: "web"}, Instance: string(sick), Health: autoscaling.HealthUnhealthy,
			})
			return err
		})
		f.eventually(time.Minute, "it is replaced", func() bool {
			i := f.View().Instance(g, sick)
			return i.State.Final() && f.inState(g, autoscaling.InService) == 2
		})
	})
}

// Then it chooses the places itself, as if it had never had hosts.
func TestProviderMayHaveNoHostsAnyMore(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{"h1": {Zone: "default", Instances: 2}})
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 2, nil)
		f.eventually(20*time.Second, "two in service", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		f.resign()
		f.scheduler.Compute["sim"] = cloudWithHosts(t, nil)
		f.lead()
		f.setDesired("web", 3)
		f.eventually(5*time.Minute, "three in service", func() bool { return f.inState(g, autoscaling.InService) == 3 })
	})
}

func TestZonesBecomeEvenWhenAnotherGroupFreesRoom(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{"h1": {Zone: "a", Instances: 9}, "h2": {Zone: "b", Instances: 2}})
		f.lead()
		defer func() { f.resign() }()
		other := f.group("other", 2, inZones("b"))
		f.eventually(20*time.Second, "h2 is full", func() bool { return f.inState(other, autoscaling.InService) == 2 })
		web := f.group("web", 4, func(s *autoscaling.GroupSpec) { inZones("a b")(s); s.ZoneRebalance = true })
		f.eventually(20*time.Second, "four on h1", func() bool { return f.inState(web, autoscaling.InService) == 4 })
		time.Sleep(10 * time.Minute)
		f.setDesired("other", 0)
		f.eventually(5*time.Minute, "two in each zone", func() bool { return f.onHosts() == "map[h1:2 h2:2]" })
	})
}

package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	script "github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// site is a story whose machines are as a test lists them.
type site struct {
	*script.Story
	t         *testing.T
	inventory plan.Inventory
	machines  []providers.Machine
}

func newSite(t *testing.T, commands ...string) *site {
	s := &site{Story: &script.Story{World: controltest.New()}, t: t, inventory: plan.Inventory{Provider: "sim", Lag: time.Hour}}
	s.do(commands...)
	return s
}

func (s *site) do(commands ...string) {
	s.t.Helper()
	for _, command := range commands {
		s.Exec(command)
	}
	if strings.Contains(s.Out.String(), "! ") {
		s.t.Fatal(s.Out.String())
	}
}

// start lets a pending instance's machine run on a host, as the provider's answers to Ensure and Start say.
func (s *site) start(name, host string, m providers.Machine) {
	i := s.InstanceNamed(name)
	s.Write(func(tx *fsm.Tx) {
		tx.ChangeInstance(i.Group, i.ID, func(i *autoscaling.Instance) bool {
			i.Host, i.State, i.Step = host, autoscaling.Pending, autoscaling.StepCreate
			i.LaunchDeadline = tx.Now().Add(10 * time.Minute)
			i.Deadline = i.LaunchDeadline
			return true
		})
	})
	m.ID, m.Instance, m.State = "m-"+name, string(i.ID), providers.MachineRunning
	s.machines = append(s.machines, m)
	for _, action := range []plan.Action{plan.Ensure, plan.Start} {
		fact, _ := plan.Machine{Action: action, Instance: i}.Outcome(m, nil)
		s.Write(fact)
		if s.InstanceNamed(name).Step == autoscaling.StepAllow {
			s.Write(func(tx *fsm.Tx) { controltest.Answer(tx, s.Ops, tx.Instance(i.Group, i.ID)) })
		}
	}
}

// list changes a machine and compares the listing with the state. It returns the number of facts.
func (s *site) list(name string, change func(*providers.Machine)) int {
	s.machines = slices.Clone(s.machines)
	change(&s.machines[slices.IndexFunc(s.machines, func(m providers.Machine) bool { return m.ID == "m-"+name })])
	facts, _ := s.inventory.Compare(plan.Listing{Whole: true, Now: s.View(), Hosts: []plan.HostListing{{Machines: s.machines, Before: s.View()}}})
	for _, fact := range facts {
		s.Write(fact)
	}
	return len(facts)
}

// wantSets compares what the pool and the list should have. Unhealthy targets end with "!".
func (s *site) wantSets(pool, list string) {
	s.t.Helper()
	var targets, entries []string
	for _, key := range []plan.SetKey{{Kind: plan.Pool, Provider: "edge", Name: "web"}, {Kind: plan.List, Provider: "files", Name: "db"}} {
		shares := map[autoscaling.UID]plan.Share{}
		for g := range s.View().Groups("") {
			for _, share := range plan.Shares(s.View().Reader, g.UID) {
				if share.Key == key {
					shares[g.UID] = share
				}
			}
		}
		whole := plan.WholeOf(key, shares)
		for _, t := range whole.Targets {
			targets = append(targets, fmt.Sprintf("%s:%d%s", t.Address, t.Port, map[bool]string{true: "!"}[t.Unhealthy]))
		}
		for _, e := range whole.Entries {
			entries = append(entries, e.Address)
		}
	}
	if gotPool, gotList := strings.Join(targets, " "), strings.Join(entries, " "); gotPool != pool || gotList != list {
		s.t.Errorf("the pool has %q and the list %q, want %q and %q", gotPool, gotList, pool, list)
	}
}

func (s *site) wantFailure(name, text string) {
	s.t.Helper()
	if got := s.InstanceNamed(name).Failure().String(); !strings.Contains(got, text) || (got == "") != (text == "") {
		s.t.Errorf("the launch of %s failed with %q, want %q", name, got, text)
	}
}

// finding returns the first finding of the kind in words, or "".
func (s *site) finding(kind string) string {
	for _, f := range explain.Findings(s.View().Reader, "", s.Now) {
		if f.Kind == kind {
			return f.Problem + " " + f.Cause + " " + f.Next
		}
	}
	return ""
}

func (s *site) wantFinding(kind, text string) {
	s.t.Helper()
	if got := s.finding(kind); !strings.Contains(got, text) || (got == "") != (text == "") {
		s.t.Errorf("%s is %q, want %q", kind, got, text)
	}
}

func at(ip string) providers.Machine { return providers.Machine{Addresses: []string{ip}} }

func published(ip string, port int) providers.Machine {
	return providers.Machine{
		Addresses: []string{ip}, SharedAddress: true,
		Endpoints: []providers.PortEndpoint{{Port: 80, Address: fmt.Sprintf("%s:%d", ip, port)}},
	}
}

const webGroupOfTwo = "group web max=4 desired=2 configuration=app pools=edge/web lists=files/db grace=0s"

func TestPoolsGetEndpointsAndListsTheSharedAddressOnce(t *testing.T) {
	tier.Long(t)
	s := newSite(t, "configuration app ports=80", webGroupOfTwo)
	s.start("i1", "h1", published("10.0.0.11", 32001))
	s.start("i2", "h1", published("10.0.0.11", 32002))
	s.do("drive", "pause web")
	s.wantSets("10.0.0.11:32001 10.0.0.11:32002", "10.0.0.11")

	s.list("i1", func(m *providers.Machine) { m.Endpoints = nil }) // it restarts
	s.wantSets("10.0.0.11:32002", "10.0.0.11")
	s.wantFinding(explain.KindEndpointUnusable, "no endpoint for port 80")
	s.list("i1", func(m *providers.Machine) { m.Endpoints = published("10.0.0.11", 32003).Endpoints })
	s.wantSets("10.0.0.11:32003 10.0.0.11:32002", "10.0.0.11")
	s.wantFinding(explain.KindEndpointUnusable, "")

	s.list("i1", func(m *providers.Machine) { m.State = providers.MachineStopped })
	s.wantSets("10.0.0.11:32002", "10.0.0.11")
	s.list("i2", func(m *providers.Machine) { m.State = providers.MachineStopped })
	s.wantSets("", "")
}

func TestALaunchAtAnotherInstancesEndpointFails(t *testing.T) {
	tier.Long(t)
	const reached, worker = "configuration=app pools=edge/web", "configuration=worker"
	for name, c := range map[string]struct {
		first, second string
		m1, m2        providers.Machine
		want          string
	}{
		"same address":                    {reached, reached, at("172.17.0.2"), at("172.17.0.2"), "172.17.0.2:80 is also where instance i-00000000000000001 of group first on host h1 is reached; hosts must not"},
		"address of a worker":             {worker, reached, at("172.17.0.2"), at("172.17.0.2"), "172.17.0.2:80"},
		"worker at the address of a port": {reached, worker, at("172.17.0.2"), at("172.17.0.2"), "172.17.0.2:80"},
		"two workers":                     {worker, worker, at("172.17.0.2"), at("172.17.0.2"), ""},
		"same endpoint":                   {reached, reached, published("10.0.0.11", 32001), published("10.0.0.11", 32001), "10.0.0.11:32001"},
		"same host, other port":           {reached, reached, published("10.0.0.11", 32001), published("10.0.0.11", 32002), ""},
		"worker on the host":              {reached, worker, published("10.0.0.11", 32001), providers.Machine{Addresses: []string{"10.0.0.11"}, SharedAddress: true}, ""},
		"no endpoint for the pool":        {worker, reached, at("172.17.0.2"), providers.Machine{Addresses: []string{"10.0.0.11"}, SharedAddress: true}, "no endpoint for port 80"},
		"endpoint that is no address": {worker, reached, at("172.17.0.2"), providers.Machine{
			Addresses: []string{"10.0.0.11"}, Endpoints: []providers.PortEndpoint{{Port: 80, Address: "0.0.0.0:32001"}},
		}, "no endpoint for port 80"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, "configuration app ports=80", "configuration worker",
				"group first max=1 desired=1 "+c.first, "group second max=1 desired=1 "+c.second)
			s.start("i1", "h1", c.m1)
			s.start("i2", "h2", c.m2)
			s.wantFailure("i1", "")
			s.wantFailure("i2", c.want)
		})
	}
}

func TestAContainerMayPublishPortsAtItsBoughtHost(t *testing.T) {
	tier.Long(t)
	s := newSite(t, "configuration app ports=80", "configuration host",
		"group hosts max=1 desired=1 configuration=host", webGroupOfTwo)
	hosts := *s.World.Group("hosts")
	hosts.HostGroup = &autoscaling.HostGroup{Provider: "sim"}
	s.Write(func(tx *fsm.Tx) { tx.PutGroup(&hosts); lifecycle.RegisterHostGroup(tx, &hosts) })
	s.start("i1", "", at("10.0.0.11"))
	s.start("i2", string(s.InstanceNamed("i1").ID), published("10.0.0.11", 32001))
	s.start("i3", "another", published("10.0.0.11", 32001))
	s.wantFailure("i2", "")
	s.wantFailure("i3", "10.0.0.11:32001 is also where")
}

func TestALaunchWaitsForTheEndOfTheMachineWhoseAddressItGot(t *testing.T) {
	tier.Long(t)
	for _, ends := range []bool{true, false} {
		s := newSite(t, "configuration app ports=80", "group web max=4 desired=2 configuration=app pools=edge/web")
		s.start("i1", "h1", at("172.17.0.2"))
		s.start("i2", "h1", at("172.17.0.2"))
		if i := s.InstanceNamed("i2"); i.Step != autoscaling.StepStart || !strings.Contains(i.StatusReason.String(), "is also where") {
			t.Fatalf("the second instance is at %s: %s", i.Step, i.StatusReason)
		}
		if !ends {
			s.Advance(time.Minute)
			s.list("i2", func(*providers.Machine) {})
			s.wantFailure("i2", "172.17.0.2:80 is also where")
			continue
		}
		s.list("i1", func(m *providers.Machine) { m.State = providers.MachineStopped })
		s.list("i2", func(*providers.Machine) {})
		s.wantFailure("i2", "")
		s.wantSets("172.17.0.2:80", "")
	}
}

func TestInstancesInServiceAtOneAddressAreAFinding(t *testing.T) {
	tier.Long(t)
	s := newSite(t, "configuration app ports=80", webGroupOfTwo)
	s.start("i1", "h1", at("172.17.0.2"))
	s.start("i2", "h2", at("172.17.0.3"))
	s.do("drive")
	s.wantFinding(explain.KindEndpointUnusable, "")
	s.list("i2", func(m *providers.Machine) { m.Addresses = []string{"172.17.0.2"} })
	s.wantFinding(explain.KindEndpointUnusable, "172.17.0.2:80 is also where")
}

func TestPortsThatAConfigurationWithEndpointsLacksAreRejected(t *testing.T) {
	tier.Long(t)
	for _, c := range []struct {
		edit func(*autoscaling.GroupSpec)
		want string
	}{
		{func(g *autoscaling.GroupSpec) {
			g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Port: 81, Weight: 1}}
		}, "port 81 must be one of the ports of configuration app"},
		{func(g *autoscaling.GroupSpec) {
			probe := *g.HealthCheck.Probe
			probe.Port = 82
			g.HealthCheck.Probe = &probe
		}, "port 82 must be one of"},
	} {
		s := newSite(t, "configuration app ports=80", "group web max=1 configuration=app health=PROBE")
		s.Platform.Endpoints = true
		err := s.Do(func(tx *fsm.Tx) error {
			_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, control.GroupName{Namespace: "default", ID: "web"}, c.edit))
			return err
		})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

func TestOverlappingNetworksAreAFinding(t *testing.T) {
	tier.Long(t)
	for _, c := range []struct {
		second           string
		shared1, shared2 bool
		want             string
	}{
		{"172.17.0.0/16", false, false, "172.17.0.0/16 overlaps 172.17.0.0/16 of host sim/h2"},
		{"10.9.0.0/24 172.17.5.0/24", true, false, "overlaps 172.17.5.0/24"},
		{"172.17.0.0/16", true, true, ""},
		{"172.18.0.0/16", false, false, ""},
	} {
		s := newSite(t)
		s.Write(func(tx *fsm.Tx) {
			reports.RecordHosts(tx, "sim", []autoscaling.Host{
				{Provider: "sim", ID: "h1", Store: "one", Networks: "172.17.0.0/16", SharedAddress: c.shared1},
				{Provider: "sim", ID: "h2", Store: "two", Networks: c.second, SharedAddress: c.shared2},
			})
		})
		s.wantFinding("HOST_NETWORK_OVERLAP", c.want)
	}
}

func TestAVersionFromBeforeLevel2DoesNotHeedTheCheck(t *testing.T) {
	tier.Long(t)
	s := newSite(t, "configuration app ports=80")
	s.Write(func(tx *fsm.Tx) {
		old := *tx.ConfigurationVersion(tx.ConfigurationByID("default", "app").UID, 1)
		old.HeedsCheck = false
		tx.PutConfigurationVersion(&old)
	})
	s.do(webGroupOfTwo)
	checked := at("172.17.0.2")
	checked.Check = providers.CheckFailing
	s.start("i1", "h1", checked)
	s.do("drive")
	s.list("i1", func(*providers.Machine) {})
	s.do("advance 2m", "drive")
	if i := s.InstanceNamed("i1"); i.State != autoscaling.InService || i.Health != autoscaling.HealthHealthy {
		t.Errorf("an instance from before the upgrade is %s with health %d", i.State, i.Health)
	}
	s.wantFinding(explain.KindCheckFailing, "from before the upgrade")
}

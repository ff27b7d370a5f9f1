package plan_test

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// BenchmarkInventory compares listings of 100,000 machines in a hundred groups: the same listing
// again, one that was made anew, the same with one instance changed, and the first of a term.
func BenchmarkInventory(b *testing.B) {
	const groups, each = 100, 1000
	s := controltest.New()
	var machines []providers.Machine
	var changing *autoscaling.Instance
	s.MustDo(func(tx *fsm.Tx) error {
		_, c, err := s.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: "web"}, Template: autoscaling.Template{Provider: "sim"},
		})
		if err != nil {
			return err
		}
		for range groups {
			g := &autoscaling.Group{Meta: autoscaling.Meta{UID: tx.NewUID(), Namespace: "default"}}
			g.State, g.ID, g.Max, g.Desired = autoscaling.GroupActive, string(g.UID), each, each
			g.Configuration.ID = "web"
			tx.PutGroup(g)
			for range each {
				i := &autoscaling.Instance{
					InstanceSpec: &autoscaling.InstanceSpec{
						Group: g.UID, Configuration: c.Configuration, Version: c.Version, Provider: "sim", Origin: autoscaling.OriginCreated, Weight: 1,
					},
					ID: tx.NewInstanceID(), State: autoscaling.InService, Health: autoscaling.HealthHealthy,
					MachineRunning: true, Served: true,
					CreateTime: tx.Now(), StateTime: tx.Now(),
					Timeline: autoscaling.NewTimeline(autoscaling.TimelineEntry{State: autoscaling.InService, Time: tx.Now()}),
				}
				i.MachineID = "sim-" + string(i.ID)
				tx.PutInstance(i)
				changing = i
				machines = append(machines, providers.Machine{
					ID: i.MachineID, Instance: string(i.ID), State: providers.MachineRunning, Addresses: []string{"10.0.0.1"}, CreateTime: s.Now.Std(),
				})
			}
		}
		return nil
	})
	anew := func() []providers.Machine { return slices.Clone(machines) }
	change := func() {
		i := *changing
		i.Protected = !i.Protected
		changing = &i
		s.Write(func(tx *fsm.Tx) { tx.PutInstance(&i) })
	}
	for _, c := range []struct {
		name    string
		listing func() []providers.Machine
		change  func()
		first   bool
	}{
		{"again", func() []providers.Machine { return machines }, func() {}, false},
		{"anew", anew, func() {}, false},
		{"changed", anew, change, false},
		{"first", anew, func() {}, true},
	} {
		b.Run(c.name, func(b *testing.B) {
			inventory := &plan.Inventory{Provider: "sim", Lag: time.Second}
			compare := func(listing []providers.Machine) {
				v := s.View()
				facts, strangers := inventory.Compare(plan.Listing{Hosts: []plan.HostListing{{Machines: listing, Before: v}}, Now: v})
				if len(facts)+len(strangers) > 0 {
					b.Fatalf("%d facts and %d strangers", len(facts), len(strangers))
				}
			}
			compare(c.listing())
			for b.Loop() {
				b.StopTimer()
				if c.change(); c.first {
					inventory = &plan.Inventory{Provider: "sim", Lag: time.Second}
				}
				listing := c.listing()
				b.StartTimer()
				compare(listing)
			}
		})
	}
}

// A provider may have made two machines for an instance. When one of them goes, the instance is not lost.
func TestInstanceWithTwoMachinesKeepsTheOther(t *testing.T) {
	tier.Long(t)
	s := controltest.New()
	s.Write(func(tx *fsm.Tx) {
		g := &autoscaling.Group{Meta: autoscaling.Meta{UID: "g", Namespace: "default", ID: "web"}}
		g.State = autoscaling.GroupActive
		tx.PutGroup(g)
		tx.PutInstance(&autoscaling.Instance{InstanceSpec: &autoscaling.InstanceSpec{Group: "g", Provider: "sim"}, ID: "i-1", State: autoscaling.InService, MachineID: "m-1", MachineRunning: true})
	})
	machine := func(id, instance string) providers.Machine {
		return providers.Machine{ID: id, Instance: instance, State: providers.MachineRunning}
	}
	one, other, stranger := machine("m-1", "i-1"), machine("m-2", "i-1"), machine("m-3", "i-3")
	inventory := &plan.Inventory{Provider: "sim"}
	for n, machines := range [][]providers.Machine{{one, other}, {one, stranger}, {one}, {one}} {
		facts, _ := inventory.Compare(plan.Listing{
			Hosts: []plan.HostListing{{Machines: machines, Before: s.View(), Began: time.Duration(n) * time.Minute}}, Now: s.View(),
		})
		if len(facts) > 0 || !inventory.Has("i-1") {
			t.Errorf("listing %d: %d facts, listed: %v", n, len(facts), inventory.Has("i-1"))
		}
	}
}

// An engine may forget a start that it could not write down.
func TestMachineWhoseStartIsForgottenIsLost(t *testing.T) {
	tier.Long(t)
	s := controltest.New()
	put := func(running bool) fsm.View {
		s.Write(func(tx *fsm.Tx) {
			g := &autoscaling.Group{Meta: autoscaling.Meta{UID: "g", Namespace: "default", ID: "web"}}
			g.State = autoscaling.GroupActive
			tx.PutGroup(g)
			tx.PutInstance(&autoscaling.Instance{
				InstanceSpec: &autoscaling.InstanceSpec{Group: "g", Provider: "sim"},
				ID:           "i-1", State: autoscaling.InService, MachineID: "m-1", MachineRunning: running,
			})
		})
		return s.View()
	}
	starting, running := put(false), put(true)
	inventory := &plan.Inventory{Provider: "sim", Lag: 2 * time.Second}
	machines := []providers.Machine{{ID: "m-1", Instance: "i-1", State: providers.MachineCreated}}
	for n, listing := range []struct {
		before fsm.View
		began  time.Duration
		facts  int
	}{{starting, 0, 0}, {running, 5 * time.Second, 0}, {running, 6 * time.Second, 0}, {running, 7 * time.Second, 1}} {
		facts, _ := inventory.Compare(plan.Listing{
			Hosts: []plan.HostListing{{Machines: machines, Before: listing.before, Began: listing.began}}, Now: running,
		})
		if len(facts) != listing.facts {
			t.Errorf("listing %d: %d facts, want %d", n, len(facts), listing.facts)
		}
	}
}

// A launch may have gone on elsewhere while the first host was still making its machine.
func TestMachineOnTheHostOfItsInstanceCounts(t *testing.T) {
	tier.Long(t)
	s := controltest.New()
	s.Write(func(tx *fsm.Tx) {
		g := &autoscaling.Group{Meta: autoscaling.Meta{UID: "g", Namespace: "default", ID: "web"}}
		g.State = autoscaling.GroupActive
		tx.PutGroup(g)
		tx.PutInstance(&autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Group: "g", Provider: "sim"},
			ID:           "i-1", State: autoscaling.InService, Host: "h2", MachineID: "m-2", MachineRunning: true,
			Addresses: []string{"192.0.2.2"},
		})
	})
	inventory := &plan.Inventory{Provider: "sim", Lag: time.Second}
	for n := range 4 {
		listing := plan.Listing{Whole: true, Now: s.View()}
		for host, state := range map[string]providers.MachineState{
			"h1": providers.MachineCreated, "h2": providers.MachineRunning, "h3": providers.MachineRunning,
		} {
			m := providers.Machine{ID: "m-" + host[1:], Instance: "i-1", State: state, Addresses: []string{"192.0.2." + host[1:]}}
			listing.Hosts = append(listing.Hosts, plan.HostListing{
				Host: host, Machines: []providers.Machine{m}, Before: s.View(), Began: time.Duration(n) * time.Minute,
			})
		}
		if facts, _ := inventory.Compare(listing); len(facts) > 0 {
			t.Errorf("listing %d: %d facts", n, len(facts))
		}
	}
}

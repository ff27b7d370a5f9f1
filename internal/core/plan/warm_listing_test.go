package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	script "github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestListingsFromBeforeAResumeAreNotBelieved(t *testing.T) {
	tier.Long(t)
	s := script.After("configuration web; group web max=1 desired=1 configuration=web warm=1 reuse; drive")
	inventory := plan.Inventory{Provider: "sim"}
	list := func(before fsm.View, state providers.MachineState) *autoscaling.Instance {
		i := s.InstanceNamed("i1")
		machines := []providers.Machine{{ID: i.MachineID, Instance: string(i.ID), State: state, Addresses: i.Addresses}}
		facts, _ := inventory.Compare(plan.Listing{Now: s.View(), Hosts: []plan.HostListing{{Machines: machines, Before: before}}})
		for _, f := range facts {
			s.Write(f)
		}
		return s.InstanceNamed("i1")
	}
	serving := s.View()
	s.ExecAll("set-desired web 0; drive")
	parked := s.View()
	if i := list(parked, providers.MachineParked); i.State != autoscaling.Warmed {
		t.Fatalf("the parked machine's instance is %s", i.State)
	}
	s.Exec("set-desired web 1")
	if i := list(serving, providers.MachineRunning); i.Step != autoscaling.StepStart {
		t.Fatalf("the instance is %s without a call to resume it", i.State)
	}
	s.Exec("drive")
	for _, before := range []fsm.View{serving, parked} {
		if i := list(before, providers.MachineParked); i.Stopped {
			t.Fatal("an old listing ended the resumed machine")
		}
	}
	if i := list(s.View(), providers.MachineParked); !i.Stopped {
		t.Fatal("a machine in service is parked, and counts as running")
	}
}

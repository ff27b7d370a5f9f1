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

func TestAListingDoesNotStartAMachineThatMayLackItsFiles(t *testing.T) {
	tier.Long(t)
	for _, needs := range []string{"nothing", "files", "token", "warm"} {
		s := script.After("configuration web; group web max=1 desired=1 configuration=web; step")
		i := *s.InstanceNamed("i1")
		v := *s.View().ConfigurationVersion(i.Configuration, i.Version)
		switch needs {
		case "files":
			v.Template.Files = []autoscaling.File{{Path: "/a"}}
		case "token":
			i.TokenKey = 1
		case "warm":
			i.Warm, i.ParkMode = true, autoscaling.ParkStopped
		}
		s.Write(func(tx *fsm.Tx) { tx.PutConfigurationVersion(&v); tx.PutInstance(&i) })
		listed := []providers.Machine{{ID: "m", Instance: string(i.ID), State: providers.MachineCreated}}
		hosts := []plan.HostListing{{Machines: listed, Before: s.View()}}
		facts, _ := (&plan.Inventory{Provider: "sim"}).Compare(plan.Listing{Now: s.View(), Hosts: hosts})
		for _, f := range facts {
			s.Write(f)
		}
		if step := s.InstanceNamed("i1").Step; (step == autoscaling.StepCreate) == (needs == "nothing") {
			t.Errorf("a machine that needs %s is at step %s", needs, step)
		}
	}
}

package upkeep_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control/controltest"
	"github.com/asctl/as/internal/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/upkeep"
)

func TestARestoreDoesNotChargeTheBillingPeriodOfADeletedMachineAgain(t *testing.T) {
	catalog := autoscaling.Catalog{
		BillingPeriod: time.Hour, Types: []autoscaling.MachineType{{Name: autoscaling.DefaultMachineType, HourlyPrice: 1}},
	}
	for _, exists := range []bool{true, false} {
		s := &story.Story{World: controltest.New()}
		s.ExecAll("configuration web ports=80; group web min=1 max=1 desired=1 configuration=web; drive")
		saved, group := s.View(), s.Group("web").UID
		listed := upkeep.Listed{Machines: map[autoscaling.InstanceID]lifecycle.ListedMachine{}, Complete: map[upkeep.ListedHost]bool{}}
		var id autoscaling.InstanceID
		for i := range saved.Instances(group) {
			id = i.ID
			listed.Complete[upkeep.ListedHost{Provider: i.Provider}] = true
			if exists {
				listed.Machines[id] = lifecycle.ListedMachine{Instance: id, ID: i.MachineID}
			}
		}

		next, finish, err := upkeep.Restore(saved)(saved, s.Now, s.IDs())
		if err != nil {
			t.Fatal(err)
		}
		d := next.Draft(s.Now, s.IDs())
		d.Do(func(tx *fsm.Tx) { err = finish(tx) })
		if err != nil {
			t.Fatal(err)
		}
		next, _, err = upkeep.ConfirmRestore(true, listed)(d.View(), s.Now, s.IDs())
		if err != nil {
			t.Fatal(err)
		}

		later := s.Now.Add(time.Minute)
		if rest := catalog.Settlement(next.Instance(group, id), later, later).Amount; (rest > 0) != exists {
			t.Errorf("exists=%v: the end of the instance costs %g", exists, rest)
		}
	}
}

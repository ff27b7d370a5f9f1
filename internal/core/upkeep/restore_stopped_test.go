package upkeep_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

// The state is from before the machine was stopped. Only one that can be started again is named, and kept on standby.
func TestAdoptionTellsAStoppedMachineFromALostOne(t *testing.T) {
	for _, isRestartable := range []bool{true, false} {
		s := &story.Story{World: controltest.New()}
		s.ExecAll("configuration web ports=80; group web min=1 max=1 desired=1 configuration=web; drive")
		saved, group := s.View(), s.Group("web").UID
		m := assess.ListedMachine{Ended: true, Restartable: isRestartable}
		for i := range saved.Instances(group) {
			m.Instance, m.ID = i.ID, i.MachineID
		}
		listed := upkeep.Listed{Machines: map[autoscaling.InstanceID]assess.ListedMachine{m.Instance: m}}

		next, finish, err := upkeep.Restore(saved)(saved, s.Now, s.IDs())
		if err != nil {
			t.Fatal(err)
		}
		d := next.Draft(s.Now, s.IDs())
		d.Do(func(tx *fsm.Tx) { err = finish(tx) })
		if err != nil {
			t.Fatal(err)
		}
		held := d.View()
		outcome := explain.AdoptionOutcome(held.Hold(), &listed.Compare(held.Reader)[0])
		if strings.Contains(outcome, "go on standby ("+m.ID+")") != isRestartable {
			t.Errorf("restartable=%v: %s", isRestartable, outcome)
		}

		next, _, err = upkeep.ConfirmRestore(true, listed)(held, s.Now, s.IDs())
		if err != nil {
			t.Fatal(err)
		}
		if i := next.Instance(group, m.Instance); !i.Stopped || i.MachineRemains() != isRestartable {
			t.Errorf("restartable=%v: stopped=%v, remains=%v", isRestartable, i.Stopped, i.MachineRemains())
		}
		if i := next.Instance(group, m.Instance); (i.State == autoscaling.Standby) != isRestartable {
			t.Errorf("restartable=%v: the instance is %s", isRestartable, i.State)
		}
		if broken := next.CheckInvariants(); len(broken) > 0 {
			t.Error(broken)
		}
	}
}

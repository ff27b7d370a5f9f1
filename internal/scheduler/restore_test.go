package scheduler

import (
	"errors"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// replace replaces the state while no leader works.
func (f *fixture) replace(replacement fsm.Replacement) {
	f.t.Helper()
	f.resign()
	next, finish, err := replacement(f.View(), f.Now(), &f.ids)
	if err == nil {
		err = next.Stage(func(fn func(*fsm.Tx) error) error { return f.Do(f.t.Context(), fn) })
	}
	if err != nil {
		f.t.Fatal(err)
	}
	f.must(func(tx *fsm.Tx) error {
		tx.ReplaceState()
		return finish(tx)
	})
}

// unrecorded returns the machines that doctor lists as unknown to the restored state.
func (f *fixture) unrecorded() (commands []string) {
	for _, found := range explain.Findings(f.View().Reader, "", f.Now()) {
		if found.Kind == explain.KindMachineUnrecorded {
			commands = append(commands, found.Command)
		}
	}
	return commands
}

func TestMachinesUnknownToARestoredStateAreLeftToACaller(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := newCloud(t)
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 2, nil)
		serving := func(n int) func() bool {
			return func() bool { return f.inState(g, autoscaling.InService) == n && f.idle(g) }
		}
		f.eventually(time.Minute, "in service", serving(2))
		saved := f.View()
		f.setDesired("web", 4)
		f.eventually(time.Minute, "in service", serving(4))
		later := f.instances(g)[2:]
		created := map[string]time.Time{}
		for _, i := range f.instances(g) {
			created[i.MachineID] = i.MachineCreateTime.Std()
		}

		f.replace(upkeep.Restore(saved))
		f.replace(upkeep.ConfirmRestore(true, upkeep.Listed{}))
		f.lead()
		f.eventually(time.Minute, "the machines are listed by doctor", func() bool { return len(f.unrecorded()) == 2 })
		time.Sleep(time.Hour)
		f.lead()
		if want := "asctl instance attach GROUP " + later[0].MachineID + " --entrusted"; f.unrecorded()[0] != want || machines(t, f) != 4 {
			t.Errorf("%d machines are there, and doctor says %q, want %q", machines(t, f), f.unrecorded(), want)
		}

		remove := func(id string) (refused autoscaling.Reason) {
			err := f.Do(t.Context(), func(tx *fsm.Tx) error {
				return f.ops.RemoveMachine(tx, control.RemoveMachineRequest{Provider: "sim", MachineID: id})
			})
			if refusal := (*autoscaling.Error)(nil); errors.As(err, &refusal) {
				return refusal.Reason
			}
			return ""
		}
		f.look(cloud, later[0].MachineID)
		f.resign() // a leader could end the attachment before the removal is tried
		f.attach(true, later[0].MachineID)
		if refused := remove(later[0].MachineID); refused != autoscaling.InUse {
			t.Errorf("removed while it is attached: %q", refused)
		}
		f.lead()
		if refused := remove(later[1].MachineID); refused != "" {
			t.Fatal(refused)
		}
		f.eventually(time.Minute, "one is attached and one removed", func() bool {
			return serving(3)() && machines(t, f) == 3 && len(f.unrecorded()) == 0
		})
		for _, i := range f.instances(g) {
			m, err := cloud.Inspect(t.Context(), "", i.MachineID)
			if err != nil || !m.CreateTime.Equal(created[i.MachineID]) || m.State != providers.MachineRunning {
				t.Errorf("machine %s did not go on: %+v, %v", i.MachineID, m, err)
			}
		}
		if refused := remove(later[0].MachineID); refused != autoscaling.NotFound {
			t.Errorf("the machine of an instance is removed: %q", refused)
		}
	})
}

func TestAbandonedMachinesAreListedButNotTouched(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := newCloud(t)
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 2, nil)
		follows := f.group("batch", 2, func(s *autoscaling.GroupSpec) { s.DesiredMode = autoscaling.DesiredFollows })
		f.eventually(time.Minute, "in service", func() bool {
			return f.inState(g, autoscaling.InService) == 2 && f.inState(follows, autoscaling.InService) == 2
		})
		saved, abandoned := f.View(), f.instances(g)[0].MachineID
		f.setDesired("web", 3)
		f.eventually(time.Minute, "in service", func() bool { return f.inState(g, autoscaling.InService) == 3 })
		f.replace(upkeep.Restore(saved))
		f.replace(upkeep.ConfirmRestore(false, upkeep.Listed{}))
		f.lead()
		f.eventually(time.Minute, "new machines", func() bool {
			return f.inState(g, autoscaling.InService) == 2 && f.inState(follows, autoscaling.InService) == 2
		})
		time.Sleep(time.Hour)
		if n := machines(t, f); n != 9 || len(f.unrecorded()) != 5 {
			t.Errorf("%d machines are there, want 9; doctor says %q", n, f.unrecorded())
		}
		f.look(cloud, abandoned)
		f.must(func(tx *fsm.Tx) error {
			a, err := f.ops.AttachInstances(tx, control.AttachInstancesRequest{Group: theGroup, MachineIDs: []string{abandoned}})
			if err == nil && a.Status != autoscaling.ActivityRejected {
				t.Error("an abandoned machine can be attached")
			}
			return nil
		})
		f.must(func(tx *fsm.Tx) error {
			return f.ops.RemoveMachine(tx, control.RemoveMachineRequest{Provider: "sim", MachineID: abandoned})
		})
		f.eventually(time.Minute, "it is removed", func() bool { return machines(t, f) == 8 && len(f.unrecorded()) == 4 })
	})
}

package scheduler

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

// goBack restores the state and confirms it. A new leader follows.
func (f cloudFixture) goBack(saved fsm.View, adopt bool) {
	f.replace(upkeep.Restore(saved))
	f.replace(upkeep.ConfirmRestore(adopt, f.scheduler.ListHeld(f.t.Context(), f.View())))
	f.failOver()
}

// wantNamed checks that after a while doctor advises to remove just these servers.
func (f cloudFixture) wantNamed(ids ...string) {
	f.t.Helper()
	time.Sleep(5 * time.Minute)
	var named []string
	for _, command := range f.unrecorded() {
		named = append(named, strings.TrimPrefix(command, "asctl provider remove-machine sim "))
	}
	slices.Sort(named)
	if !slices.Equal(named, ids) {
		f.t.Errorf("doctor names %q, want %q", named, ids)
	}
}

func TestAnAbandonedServerIsNamedUntilItIsGone(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{}, 2, func(_ *testing.T, f cloudFixture) {
		f.settles(time.Minute, 2)
		saved := f.View()
		f.setDesired("web", 3)
		f.settles(time.Minute, 3)
		f.goBack(saved, false)
		f.wantNamed("1", "2", "3")

		asked := f.count("get")
		f.failOver()
		f.wantNamed("1", "2", "3")
		f.wantAtMost("get", asked)

		f.change(func() { f.hides = hideAll })
		f.wantNamed("1", "2", "3")
		f.change(func() { f.hides = nil })

		f.goBack(f.View(), true) // the adoption of a later state does not bring them back
		f.wantNamed("1", "2", "3")
		f.wantAtMost("delete", 0)

		f.change(func() { f.servers = f.servers[1:] })
		f.wantNamed("2", "3")
		for _, id := range []string{"2", "3"} {
			f.must(func(tx *fsm.Tx) error {
				return f.ops.RemoveMachine(tx, control.RemoveMachineRequest{Provider: "sim", MachineID: id})
			})
		}
		f.wantNamed()
		f.settles(0, 2)
	})
}

func TestTheServersOfAGroupThatTheBackupLacksAreNamed(t *testing.T) {
	tier.Long(t)
	for _, adopt := range []bool{true, false} {
		onCloud(t, &memoryCloud{}, 0, func(_ *testing.T, f cloudFixture) {
			saved := f.View()
			f.group("later", 2, nil)
			time.Sleep(time.Minute)
			f.goBack(saved, adopt)
			time.Sleep(5 * time.Minute)
			if named := f.unrecorded(); len(named) != 2 {
				t.Errorf("adopt %t: doctor says %q", adopt, named)
			}
		})
	}
}

func TestAnOrphanThatWasDueStaysInSightAfterARestore(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{}, 1, func(t *testing.T, f cloudFixture) {
		f.settles(time.Minute, 1)
		f.copyServer("i-unknown")
		f.eventually(time.Minute, "it is an orphan", func() bool { return f.View().OrphanedMachine("sim", "copy") != nil })
		f.goBack(f.View(), false)
		f.wantNamed("1", "copy")
		f.wantAtMost("delete", 0)
	})
}

func TestOfTwoAbandonedServersOfAnInstanceOnlyTheNamedOneIsRemoved(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{}, 1, func(t *testing.T, f cloudFixture) {
		f.settles(time.Minute, 1)
		f.resign()
		f.copyServer(f.instances(f.web)[0].ID)
		f.change(func() { f.servers[1].ID = "0" }) // it is listed first
		f.goBack(f.View(), false)
		f.wantNamed("0")
		f.must(func(tx *fsm.Tx) error {
			return f.ops.RemoveMachine(tx, control.RemoveMachineRequest{Provider: "sim", MachineID: "0"})
		})
		f.wantNamed("1")
	})
}

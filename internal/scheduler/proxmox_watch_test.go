package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

func (f *pveFixture) changeNewMachines(change func(*pveCluster, *proxmoxtest.VM)) {
	f.With(func(c *pveCluster) {
		for _, v := range c.Machines() {
			if strings.Contains(string(c.Seed(v)), "#cloud-config") {
				change(c, v)
			}
		}
	})
}

func TestProxmoxBakeTimeWatchesAFrozenMachineAgainAfterItsRestart(t *testing.T) {
	reboot := func(c *pveCluster, v *proxmoxtest.VM) {
		v.Halt = ""
		c.Reboot(v, 3*time.Second)
	}
	reset := func(_ *pveCluster, v *proxmoxtest.VM) { v.Halt = "" } // QEMU and its uptime stay
	for name, test := range map[string]struct {
		restart       func(*pveCluster, *proxmoxtest.VM)
		changesLeader bool
		panicsAgain   bool
		want          autoscaling.RefreshState
	}{
		"a reboot":                 {reboot, false, true, autoscaling.RefreshRolledBack},
		"a reboot between leaders": {reboot, true, true, autoscaling.RefreshRolledBack},
		"a reset":                  {reset, false, true, autoscaling.RefreshRolledBack},
		"a reboot that helps":      {reboot, false, false, autoscaling.RefreshSuccessful},
		"a reset that helps":       {reset, false, false, autoscaling.RefreshSuccessful},
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(_ *testing.T, f *pveFixture) {
				g := f.group("web", 1, withBakeTime(5*time.Minute))
				f.bakeNewVersion(g)
				time.Sleep(time.Minute)
				f.changeNewMachines(freezeGuest)
				f.wantRefreshAfter(6*time.Minute, g, autoscaling.RefreshBaking)
				f.changeNewMachines(test.restart)
				if test.changesLeader {
					f.failOver()
				}
				f.wantRefreshAfter(2*time.Minute, g, autoscaling.RefreshBaking)
				if test.panicsAgain {
					f.changeNewMachines(freezeGuest)
				}
				f.wantRefreshToEnd(g, test.want)
			})
		})
	}
}

func TestProxmoxCheckpointWatchesAnotherMachineIfItsOnlyOneIsStopped(t *testing.T) {
	for want, successor := range map[autoscaling.RefreshState]func(*pveCluster, *proxmoxtest.VM){
		autoscaling.RefreshRolledBack: freezeGuest,
		autoscaling.RefreshSuccessful: func(*pveCluster, *proxmoxtest.VM) {},
	} {
		t.Run(string(want), func(t *testing.T) {
			onProxmox(t, func(_ *testing.T, f *pveFixture) {
				g := f.group("web", 2, func(s *autoscaling.GroupSpec) {
					s.Rollout = new(autoscaling.DefaultRollout())
					s.Rollout.Checkpoints = []int32{50}
					s.Rollout.CheckpointDelay = 5 * time.Minute
				})
				f.serves(g, 2)
				f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
				f.must(func(tx *fsm.Tx) error {
					_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup})
					return err
				})
				f.wantRefreshAfter(7*time.Minute, g, autoscaling.RefreshCheckpoint)
				f.changeNewMachines(freezeGuest)
				f.wantRefreshAfter(6*time.Minute, g, autoscaling.RefreshCheckpoint)
				f.afterEachBoot(3*time.Minute, successor)
				f.changeNewMachines(stopAsRoot)
				f.wantRefreshToEnd(g, want)
				time.Sleep(3 * time.Minute) // for the last timer
			})
		})
	}
}

func TestProxmoxBakeTimeDoesNotEndOnTheMinorityThatNeededNoRestart(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.group("web", 1, withBakeTime(5*time.Minute))
		f.bakeNewVersion(g)
		f.setDesired("web", 3)
		time.Sleep(3 * time.Minute)
		halt := func(why string) {
			f.With(func(c *pveCluster) {
				for _, v := range c.Machines()[:2] {
					v.Halt = why
				}
			})
		}
		halt("io-error")
		f.wantRefreshAfter(4*time.Minute, g, autoscaling.RefreshBaking)
		halt("")
		f.wantRefreshAfter(2*time.Minute, g, autoscaling.RefreshBaking)
		f.wantRefreshAfter(5*time.Minute, g, autoscaling.RefreshSuccessful)
	})
}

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

// afterEachBoot changes each machine of the new version that boots from now on, at that uptime.
func (f *pveFixture) afterEachBoot(uptime time.Duration, change func(*pveCluster, *proxmoxtest.VM)) {
	f.With(func(c *pveCluster) {
		c.OnBoot = func(v *proxmoxtest.VM) {
			isNewVersion := strings.Contains(string(c.Seed(v)), "#cloud-config")
			if isNewVersion {
				time.AfterFunc(uptime, func() { f.With(func(c *pveCluster) { change(c, v) }) })
			}
		}
	})
}

// freezeGuest halts it for a reason that need not be the fault of its version.
func freezeGuest(_ *pveCluster, v *proxmoxtest.VM) { v.Halt = "io-error" }

func stopAsRoot(c *pveCluster, v *proxmoxtest.VM) { c.AsRoot("qmstop", v) }

// bakeFrozenMachine returns a group whose bake time is over, and waits for its only machine.
func (f *pveFixture) bakeFrozenMachine() autoscaling.UID {
	g := f.group("web", 1, nil)
	f.bakeNewVersion(g)
	f.eventually(time.Minute, "only the new machine is left", func() bool { return len(f.instances(g)) == 1 })
	f.With(func(c *pveCluster) { freezeGuest(c, c.Machines()[0]) })
	f.wantRefreshAfter(3*time.Minute, g, autoscaling.RefreshBaking)
	return g
}

func (f *pveFixture) wantRefreshToEnd(g autoscaling.UID, want autoscaling.RefreshState) {
	f.t.Helper()
	for range 80 {
		if f.View().Group(g).Refresh.Runs() {
			time.Sleep(time.Minute)
		}
	}
	f.wantRefreshAfter(0, g, want)
}

func TestProxmoxBakeTimeDoesNotEndOnMachinesThatItHasNotWatched(t *testing.T) {
	for name, react := range map[string]func(*pveFixture, autoscaling.UID){
		"root stops it": func(f *pveFixture, _ autoscaling.UID) {
			f.With(func(c *pveCluster) { stopAsRoot(c, c.Machines()[0]) })
		},
		"it is removed": func(f *pveFixture, g autoscaling.UID) {
			ids := []string{string(f.instances(g)[0].ID)}
			f.accepted(func(tx *fsm.Tx) (*autoscaling.Activity, error) {
				return f.ops.RemoveInstances(tx, control.RemoveInstancesRequest{Group: webGroup, Instances: ids})
			})
		},
		"the group grows": func(f *pveFixture, _ autoscaling.UID) { f.setDesired("web", 3) },
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(_ *testing.T, f *pveFixture) {
				g := f.bakeFrozenMachine()
				f.afterEachBoot(25*time.Second, freezeGuest)
				react(f, g)
				f.wantRefreshToEnd(g, autoscaling.RefreshRolledBack)
			})
		})
	}
}

func TestProxmoxBakeTimeEndsOnASoundSuccessorThatComesLate(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.bakeFrozenMachine()
		f.With(func(c *pveCluster) {
			c.CloneTime = 12 * time.Minute
			stopAsRoot(c, c.Machines()[0])
		})
		f.wantRefreshAfter(12*time.Minute, g, autoscaling.RefreshBaking)
		f.wantRefreshAfter(3*time.Minute, g, autoscaling.RefreshSuccessful)
	})
}

func TestProxmoxBakeTimeEndsWhenItsGroupIsEmptied(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.bakeFrozenMachine()
		f.setDesired("web", 0)
		f.wantRefreshAfter(time.Minute, g, autoscaling.RefreshSuccessful)
	})
}

func TestProxmoxBakeTimeFailsIfNoSuccessorLasts(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
			s.Rollout = new(autoscaling.DefaultRollout())
			s.Rollout.BakeTime = 10 * time.Minute
		})
		f.afterEachBoot(7*time.Minute, stopAsRoot)
		f.bakeNewVersion(g)
		f.wantRefreshToEnd(g, autoscaling.RefreshRolledBack)
		time.Sleep(7 * time.Minute) // for the last timer
	})
}

func TestProxmoxRefreshWithoutWaitsDoesNotPassAGuestThatFreezesAtItsBoot(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
			s.Rollout = new(autoscaling.DefaultRollout())
			s.Rollout.CheckpointDelay = 0
			s.Rollout.BakeTime = 0
		})
		f.serves(g, 1)
		time.Sleep(time.Minute)
		f.afterEachBoot(0, freezeGuest)
		f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup})
			return err
		})
		f.wantRefreshToEnd(g, autoscaling.RefreshRolledBack)
	})
}

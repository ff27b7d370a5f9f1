package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/test/tier"
)

func crashGuest(_ *pveCluster, v *proxmoxtest.VM) { v.Halt = "guest-panicked" }

func TestProxmoxRefreshNoticesACrashBeforeItsBakeTimeEnds(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.group("web", 1, withBakeTime(10*time.Minute))
		f.bakeNewVersion(g)
		f.setDesired("web", 3)
		time.Sleep(2 * time.Minute)
		f.With(func(c *pveCluster) { crashGuest(c, c.Machines()[0]) })
		time.Sleep(time.Minute)
		f.setDesired("web", 2)
		f.wantRefreshToEnd(g, autoscaling.RefreshRolledBack)
	})
}

func TestProxmoxBakeTimeDoesNotEndOnAnyHaltedGuest(t *testing.T) {
	for halt, lock := range map[string]string{"watchdog": "", "postmigrate": "", "paused": "snapshot"} {
		t.Run(halt, func(t *testing.T) {
			onProxmox(t, func(_ *testing.T, f *pveFixture) {
				g := f.group("web", 1, nil)
				f.bakeNewVersion(g)
				f.changeNewMachines(func(_ *pveCluster, v *proxmoxtest.VM) {
					v.Halt = halt
					v.Config["lock"] = lock
				})
				f.wantRefreshToEnd(g, autoscaling.RefreshRolledBack)
			})
		})
	}
}

func TestProxmoxWorkerThatItsWatchdogHasHaltedHasNotFinished(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
			s.SingleUse = true
			s.MaxInstanceLifetime = time.Hour
		})
		f.serves(g, 1)
		f.With(func(c *pveCluster) { c.Machines()[0].Halt = "watchdog" })
		time.Sleep(time.Minute)
		if !strings.Contains(f.story(0), "the machine ended: its guest has crashed (watchdog)") {
			t.Errorf("its end does not name the halt\n%s", f.dump())
		}
	})
}

func TestProxmoxMachineIsUnreachableWhileNoListingSucceeds(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.group("web", 1, nil)
		f.serves(g, 1)
		isUnreachable := func() bool { return f.ops.Platform.IsUnreachable(f.instances(g)[0]) }
		setOffline := func(isOffline bool) {
			f.With(func(c *pveCluster) {
				for _, node := range c.Nodes {
					node.Offline = isOffline
				}
			})
		}
		setOffline(true)
		f.eventually(2*time.Minute, "it is unreachable", isUnreachable)
		setOffline(false)
		f.eventually(2*time.Minute, "it is reachable", func() bool { return !isUnreachable() })
	})
}

func TestProxmoxReplacesAGuestThatHasCrashed(t *testing.T) {
	for _, halt := range []string{"guest-panicked", "internal-error", "watchdog"} {
		onProxmox(t, func(t *testing.T, f *pveFixture) {
			g := f.group("web", 1, nil)
			f.serves(g, 1)
			var crashed *proxmoxtest.VM
			f.With(func(c *pveCluster) {
				crashed = c.Machines()[0]
				crashed.Halt = halt
			})
			f.eventually(2*time.Minute, "only its successor is left", func() (is bool) {
				f.With(func(c *pveCluster) { is = len(c.Machines()) == 1 && c.Machines()[0] != crashed })
				return is
			})
			f.serves(g, 1)
			if !strings.Contains(f.story(0), halt) {
				t.Errorf("its end does not name the halt\n%s", f.dump())
			}
		})
	}
}

func (f *pveFixture) suspend(g autoscaling.UID, p autoscaling.Process) {
	f.must(func(tx *fsm.Tx) error {
		tx.ChangeGroup(g, func(g *autoscaling.Group) bool {
			g.Suspended = []autoscaling.Process{p}
			return true
		})
		return nil
	})
}

func (f *pveFixture) refreshWeb() {
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup})
		return err
	})
}

// bakeAll returns a group whose machines all have the new version, early in a long bake time.
func (f *pveFixture) bakeAll(size int, rollsBack bool) autoscaling.UID {
	g := f.group("web", int32(size), func(s *autoscaling.GroupSpec) {
		withBakeTime(6 * time.Minute)(s)
		s.Rollout.AutoRollback = rollsBack
	})
	f.serves(g, size)
	f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
	f.refreshWeb()
	f.eventually(10*time.Minute, "it bakes", func() bool {
		return f.View().Group(g).Refresh.Is(autoscaling.RefreshBaking) && len(f.instances(g)) == size
	})
	return g
}

// crashOne returns the machine whose guest has crashed.
func (f *pveFixture) crashOne() (v *proxmoxtest.VM) {
	f.With(func(c *pveCluster) {
		v = c.Machines()[0]
		crashGuest(c, v)
	})
	return v
}

func (f *pveFixture) runs(v *proxmoxtest.VM) (does bool) {
	f.With(func(*pveCluster) { does = v.Runs() })
	return does
}

func TestProxmoxRefreshRemembersCrashedGuestsThatHaveLeft(t *testing.T) {
	tier.Long(t)
	for crashes, want := range map[int32]autoscaling.RefreshState{1: autoscaling.RefreshSuccessful, 2: autoscaling.RefreshRolledBack} {
		onProxmox(t, func(_ *testing.T, f *pveFixture) {
			g := f.bakeAll(12, true)
			f.suspend(g, autoscaling.ProcessHealthCheck)
			for n := range crashes {
				v := f.crashOne()
				time.Sleep(time.Minute)
				f.setDesired("web", 11-n)
				f.eventually(10*time.Minute, "the crashed machine has left", func() bool { return !f.runs(v) })
				time.Sleep(30 * time.Second)
			}
			f.wantRefreshToEnd(g, want)
		})
	}
}

func TestProxmoxGuestMayFinishThatIsResetWhileItsDeletionWaits(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		f.serves(f.group("web", 1, nil), 1)
		time.Sleep(2 * time.Minute)
		v := f.crashOne()
		f.With(func(*pveCluster) { v.Config["lock"] = "snapshot" })
		time.Sleep(3 * time.Minute)
		f.With(func(c *pveCluster) {
			delete(v.Config, "lock")
			v.Halt = ""
			v.IsDeaf = true
			c.RootTask("qmreset", v, "OK")
		})
		time.Sleep(15 * time.Minute)
		if !f.runs(v) {
			t.Errorf("its task is cut\n%s", f.dump())
		}
	})
}

func TestProxmoxFreesTheMemoryOfACrashedGuestThatItMayNotDelete(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		f.serves(f.group("web", 1, nil), 1)
		v := f.crashOne()
		f.With(func(*pveCluster) { v.Config["protection"] = "1" })
		f.eventually(2*time.Minute, "its QEMU has ended", func() bool { return !f.runs(v) })
	})
}

func TestProxmoxReplacesACrashedGuestWithOverwrittenNotes(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.group("web", 1, nil)
		f.serves(g, 1)
		v := f.crashOne()
		f.With(func(*pveCluster) { v.Config["description"] = "mine" })
		f.eventually(20*time.Minute, "it is replaced", func() bool { return f.launched(g) == 2 })
	})
}

func TestProxmoxRestoredRefreshDoesNotCountAMachineThatHasLeftSinceTheSnapshot(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.bakeAll(3, true)
		saved := f.View()
		f.wantRefreshToEnd(g, autoscaling.RefreshSuccessful)
		f.setDesired("web", 2)
		time.Sleep(2 * time.Minute)
		f.replace(upkeep.Restore(saved))
		f.replace(upkeep.ConfirmRestore(true, f.scheduler.ListHeld(t.Context(), f.View())))
		f.failOver()
		f.wantRefreshToEnd(g, autoscaling.RefreshSuccessful)
	})
}

package proxmox

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

// after changes the fake while a call runs.
func (f *fixture) after(d time.Duration, change func()) {
	time.AfterFunc(d, func() { f.With(func(*cluster) { change() }) })
}

func TestDeletionGivesARunningGuestItsStopTimeout(t *testing.T) {
	onFake(t, func(f *fixture) {
		spec := newSpec(first)
		spec.StopTimeout = 3 * time.Minute
		v := f.launch(spec)
		v.IsDeaf = true
		time.Sleep(time.Hour)
		f.failOver()
		if err := f.remove(first); err == nil || !v.Runs() {
			f.Fatalf("its power is cut within two minutes; error %v", err)
		}
		check(f.T, f.remove(first))
		f.wantLeft(0, 0)
	})
}

func TestRestoredMachineIsNotDeletedForHavingBeenOff(t *testing.T) {
	eachOnFake(t, map[string]string{"snapshot": "qmrollback", "backup": "qmrestore"}, func(f *fixture, kind string) {
		v := f.launch(newSpec(first))
		f.With(func(c *cluster) { c.AsRoot(kind, v) })
		f.wantListed(providers.MachineBuilding)
		time.Sleep(time.Hour)
		if m := f.wantListed(providers.MachineStopped)[0]; !m.Interrupted {
			f.Errorf("listed as %+v", m)
		}
		f.wantError(f.remove(first), providers.Failed, "has been restored")
		v.Started = time.Now()
		f.failOver()
		f.wantError(f.remove(first), providers.Failed, "has been restored")
		f.wantListed(providers.MachineRunning)
	})
}

func TestEndThatOthersCauseIsAnInterruption(t *testing.T) {
	type accident func(*cluster, *proxmoxtest.VM)
	eachOnFake(t, map[string]accident{
		"shutdown":    func(c *cluster, v *proxmoxtest.VM) { c.AsRoot("qmshutdown", v) },
		"stop":        func(c *cluster, v *proxmoxtest.VM) { c.AsRoot("qmstop", v) },
		"hibernation": func(c *cluster, v *proxmoxtest.VM) { c.AsRoot("qmsuspend", v) },
		"stop and migration": func(c *cluster, v *proxmoxtest.VM) {
			c.AsRoot("qmstop", v)
			v.Node = "pve3"
		},
		"stop on another node": func(c *cluster, v *proxmoxtest.VM) {
			c.AsRoot("qmigrate", v)
			v.Node = "pve3"
			c.AsRoot("qmstop", v)
			v.Node = "pve1"
		},
		"stop on a node that is offline now": func(c *cluster, v *proxmoxtest.VM) {
			c.AsRoot("qmstop", v)
			c.Nodes[v.Node].Offline = true
			v.Node = "pve3"
		},
		"recovery from a node that has left": func(c *cluster, v *proxmoxtest.VM) {
			v.PowerOff()
			delete(c.Nodes, v.Node)
			delete(c.VMs, 9001)
			v.Node = "pve3"
		},
		"recovery from the target of a migration": func(c *cluster, v *proxmoxtest.VM) {
			c.AsRoot("qmigrate", v)
			c.Nodes["pve3"].Offline = true
		},
		"power failure and recovery": func(c *cluster, v *proxmoxtest.VM) {
			v.PowerOff()
			c.Nodes[v.Node].Booted = time.Now()
			v.Node = "pve3"
		},
		"hibernation without its task": func(_ *cluster, v *proxmoxtest.VM) {
			v.PowerOff()
			v.Config["lock"] = "suspended"
		},
		"failed reboot": func(c *cluster, v *proxmoxtest.VM) {
			c.Nodes[v.Node].StartError = "cannot allocate memory"
			c.Reboot(v, 0)
		},
		"power failure": func(c *cluster, v *proxmoxtest.VM) {
			v.PowerOff()
			c.Nodes[v.Node].Booted = time.Now()
			c.Nodes[v.Node].HasNoStatistics = true
		},
	}, func(f *fixture, happen accident) {
		v := f.launch(inZone(first, "pve1"))
		time.Sleep(time.Hour)
		f.With(func(c *cluster) { happen(c, v) })
		f.after(5*time.Second, func() {}) // the fake begins the next task
		time.Sleep(rebootTime)
		if m := f.wantListed(providers.MachineStopped)[0]; !m.Interrupted || m.PoweredOff {
			f.Errorf("listed as %+v", m)
		}
	})
}

func TestAbortedShutdownMayStillStopTheGuest(t *testing.T) {
	for status, want := range map[string]bool{"received interrupt": true, "VM is locked (backup)": false} {
		if got := (task{Type: "qmshutdown", Status: status}).stops(); got != want {
			t.Errorf("%q stops it: %v", status, got)
		}
	}
}

func TestLaunchAvoidsASharedTemplateThatIsLocked(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.With(func(c *cluster) {
			c.Shared = true
			delete(c.VMs, 9003)
			c.Backup(c.VMs[9001], time.Hour)
		})
		check(f.T, f.ensure(inZone(first, "pve3")))
	})
}

func TestFrozenGuestIsReportedAndKept(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		v.Halt = "io-error"
		id := f.wantListed(providers.MachineBuilding)[0].ID
		f.wantProblem("is frozen (io-error)")
		if !f.Compute.(providers.ProblemReporter).IsUnreachable(id) {
			f.Error("a scale-in would not take it first")
		}
		v.Halt = ""
		f.wantListed(providers.MachineRunning)
		f.wantProblem("")
	})
}

func TestBackupDoesNotReviveAMachine(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		v.PowerOff()
		f.wantListed(providers.MachineStopped)
		f.With(func(c *cluster) { c.Backup(v, time.Minute) })
		v.Started = time.Now()
		v.Halt = "prelaunch"
		f.wantListed(providers.MachineBuilding)
	})
}

func TestMissedSignalCanBeRepeatedByTheNextLeader(t *testing.T) {
	eachOnFake(t, map[string]string{"booting": "", "paused": "paused"}, func(f *fixture, halt string) {
		v := f.launch(newSpec(first))
		v.IsDeaf = true
		v.Halt = halt
		v.Config["protection"] = "1"
		time.Sleep(5 * time.Second)
		check(f.T, f.Compute.(providers.Signaller).Signal(f.ctx(), fence, "", first))
		v.IsDeaf = false
		v.Halt = ""
		f.failOver()
		f.wantListed(providers.MachineRunning)
		check(f.T, f.Compute.(providers.Signaller).Signal(f.ctx(), fence, "", first))
		if m := f.wantListed(providers.MachineStopped)[0]; !m.PoweredOff {
			f.Errorf("listed as %+v", m)
		}
	})
}

func TestStopReportsNoKillOfAGuestThatHasEndedSinceTheLastListing(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		v.IsDeaf = true
		time.Sleep(bootTime)
		f.after(31300*time.Millisecond, v.PowerOff) // just before the timeout, which follows the first shutdown
		killed, err := f.Compute.(providers.KillReporter).StopOrKill(f.ctx(), fence, "", first, 30*time.Second)
		if killed || err != nil {
			f.Errorf("killed: %v, error %v", killed, err)
		}
	})
}

func TestStopWaitsForABootingGuest(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		v.IsDeaf = true
		f.after(45*time.Second, func() { v.IsDeaf = false })
		killed, err := f.Compute.(providers.KillReporter).StopOrKill(f.ctx(), fence, "", first, 30*time.Second)
		if killed || err != nil {
			f.Errorf("killed: %v, error %v", killed, err)
		}
	})
}

func TestSlowClonesKeepTheirSlotsAndMemory(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.With(func(c *cluster) { c.CloneTime = 9 * time.Minute })
		var calls sync.WaitGroup
		for n := range 9 {
			spec := newSpec(fmt.Sprintf("i-%017x", n))
			spec.MemoryMiB = 30 << 10
			calls.Go(func() {
				for range 20 {
					if _, err := f.Ensure(f.ctx(), fence, spec); !hasClass(err, providers.Throttled) {
						return
					}
				}
			})
		}
		defer calls.Wait()
		time.Sleep(7 * time.Minute)
		f.wantLeft(maxDiskTasks, maxDiskTasks)
		calls.Wait()
		f.wantLeft(6, 6)
	})
}

func TestOnlyTheFirstNodeThatFailsExcusesTheVersion(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.respond(500, `{"message": "storage is not online"}`, "/clone")
		for _, instance := range []string{first, second} {
			err := f.ensure(newSpec(instance))
			f.wantError(err, providers.Failed, "not online")
			if isExcused := errors.Is(err, providers.ErrIncidental); isExcused != (instance == first) {
				f.Errorf("%s is excused: %v", instance, isExcused)
			}
		}
	})
}

func TestStopReachesAGuestThatIsOffForAReboot(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		f.With(func(c *cluster) { c.Reboot(v, 5*time.Second) })
		f.before("/status/stop", func() { f.Error("its power is cut") })
		check(f.T, f.Stop(f.ctx(), fence, "", first, time.Minute))
		f.wantListed(providers.MachineStopped)
	})
}

func TestMachineThatIsRestoredDuringItsRemovalIsKept(t *testing.T) {
	eachOnFake(t, map[string]string{"snapshot": "qmrollback", "backup": "qmrestore"}, func(f *fixture, kind string) {
		v := f.launch(newSpec(first))
		f.left = time.Now()
		f.With(func(c *cluster) { c.AsRoot(kind, v) })
		v.Started = time.Now()
		time.Sleep(time.Hour)
		f.failOver()
		check(f.T, f.Stop(f.ctx(), fence, "", first, time.Minute))
		f.wantError(f.remove(first), providers.Failed, "has been restored")
	})
}

func TestDeletionCutsNoPowerWithoutAShutdown(t *testing.T) {
	eachOnFake(t, map[string]func(*fixture, *proxmoxtest.VM){
		"backup": func(f *fixture, v *proxmoxtest.VM) {
			f.before("/shutdown", func() { f.With(func(c *cluster) { c.Backup(v, time.Minute) }) })
		},
		"late start": func(f *fixture, v *proxmoxtest.VM) {
			v.PowerOff()
			f.before(v.Node+"/status", func() { v.Started = time.Now() })
		},
	}, func(f *fixture, prepare func(*fixture, *proxmoxtest.VM)) {
		f.before("/status/stop", func() { f.Error("its power is cut") })
		prepare(f, f.launch(newSpec(first)))
		f.wantError(f.remove(first), providers.Throttled, "VM")
		time.Sleep(time.Hour)
		check(f.T, f.remove(first))
	})
}

func TestDeletionWaitsForAGuestThatOthersHaveStarted(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		f.With(func(c *cluster) { c.AsRoot("qmstart", v) })
		v.Started = time.Now()
		v.IsDeaf = true
		for range 2 {
			f.wantError(f.remove(first), providers.Throttled, "qm stop")
			f.With((*cluster).ForgetTasks)
			time.Sleep(time.Hour)
		}
		v.IsDeaf = false
		check(f.T, f.remove(first))
	})
}

func TestLeftDiskOfASlowDeletionIsReportedByEachLeader(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		f.wantListed(providers.MachineRunning)
		f.With(func(c *cluster) { c.DiskError = "volume is still in use (snapshot?)" })
		f.before(fmt.Sprint("/qemu/", v.ID), func() { f.With(func(c *cluster) { c.TaskTime = 3 * time.Minute }) })
		f.wantError(f.remove(first), providers.Throttled, "qmdestroy")
		time.Sleep(2 * time.Minute)
		check(f.T, f.remove(first))
		for range 2 {
			f.wantListed()
			f.wantProblem("base-disk-0")
			f.failOver()
		}
	})
}

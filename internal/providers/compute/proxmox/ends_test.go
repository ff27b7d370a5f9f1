package proxmox

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

func TestShutdownIsOrderlyOnANodeWhoseClockLagsMoreThanItsUptime(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.With(func(c *cluster) { c.ClockLead = -2 * time.Hour })
		f.launch(newSpec(first)).PowerOff()
		if m := f.wantListed(providers.MachineStopped)[0]; !m.PoweredOff {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}

func TestPowerFailureIsNoOrderlyEndWithoutItsUsualSigns(t *testing.T) {
	eachOnFake(t, map[string]func(*fixture){
		"the token has lost a right": func(f *fixture) { f.With(func(c *cluster) { c.Denied = "Sys.Audit" }) },
		"the boot has set the clock": func(f *fixture) {
			f.intercept = func(r *http.Request) (*http.Response, error) {
				response, err := f.API.RoundTrip(r)
				if err == nil { // earlier tasks keep their dates
					response.Header.Set("Date", time.Now().UTC().Format(http.TimeFormat))
				}
				return response, err
			}
		},
	}, func(f *fixture, hide func(*fixture)) {
		f.With(func(c *cluster) { c.ClockLead = 10 * time.Minute })
		v := f.launch(newSpec(first))
		time.Sleep(5 * time.Minute)
		v.PowerOff()
		f.With(func(c *cluster) { c.Nodes[v.Node].Booted = time.Now() })
		hide(f)
		f.failOver()
		if m := f.wantListed(providers.MachineStopped)[0]; !m.Interrupted || m.PoweredOff {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}

func TestGuestThatPowersOffDuringABackupDoesNotRun(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		f.With(func(c *cluster) { c.Backup(v, time.Minute) })
		v.Halt = "shutdown"
		f.wantListed(providers.MachineBuilding)
		time.Sleep(time.Minute)
		f.wantListed(providers.MachineBuilding)
		v.PowerOff()
		if m := f.wantListed(providers.MachineStopped)[0]; !m.PoweredOff {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}

func TestStopByOthersWithTheSameTokenIsNoOrderlyEnd(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		stop := httptest.NewRequest(http.MethodPost, fmt.Sprintf("/api2/json/nodes/%s/qemu/%d/status/stop", v.Node, v.ID), nil)
		stop.Header.Set("Authorization", "PVEAPIToken="+proxmoxtest.Token)
		f.ServeHTTP(httptest.NewRecorder(), stop)
		if m := f.wantListed(providers.MachineStopped)[0]; !m.Interrupted || m.PoweredOff {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}

func TestEndWithoutASuccessfulStopTaskMayBeNoPowerOff(t *testing.T) {
	type end struct {
		words         string
		isInterrupted bool
		happen        func(*fixture, *proxmoxtest.VM)
	}
	stopAndRotate := func(f *fixture, v *proxmoxtest.VM) {
		f.With(func(c *cluster) { c.AsRoot("qmstop", v) })
		time.Sleep(time.Hour)
		f.With((*cluster).ForgetTasks)
		f.With(func(c *cluster) { c.RootTask("vncproxy", v, "OK") })
	}
	eachOnFake(t, map[string]end{
		"kill for memory": {"out of memory", false, func(f *fixture, v *proxmoxtest.VM) {
			v.KillForMemory()
			f.failOver()
		}},
		"kill":               {"signal", true, func(_ *fixture, v *proxmoxtest.VM) { v.Kill(syscall.SIGTERM) }},
		"segmentation fault": {"crashed", false, func(_ *fixture, v *proxmoxtest.VM) { v.Kill(syscall.SIGSEGV) }},
		"kill after a reboot, and a late journal": {"crashed", false, func(f *fixture, v *proxmoxtest.VM) {
			f.With(func(c *cluster) { c.Reboot(v, 0) })
			for range 3 {
				time.Sleep(10 * time.Second)
				f.With(func(c *cluster) { c.JournalLag = 2 * time.Second })
			}
			v.Kill(syscall.SIGKILL)
		}},
		"kill before a backup":            {"crashed", false, beforeBackup(func(v *proxmoxtest.VM) { v.Kill(syscall.SIGKILL) })},
		"kill for memory before a backup": {"out of memory", false, beforeBackup((*proxmoxtest.VM).KillForMemory)},
		"kill after a restart of the network": {"shows no power-off", false, func(_ *fixture, v *proxmoxtest.VM) {
			v.LoseBridge()
			v.Kill(syscall.SIGKILL)
		}},
		"stalled journal": {"cannot be read", true, func(f *fixture, _ *proxmoxtest.VM) {
			time.Sleep(time.Hour)
			f.With(func(c *cluster) { c.JournalLag = 10 * time.Minute })
		}},
		"silent kernel": {"firewall=1", false, func(f *fixture, v *proxmoxtest.VM) {
			v.Kill(syscall.SIGKILL)
			f.With((*cluster).ForgetKernelLog)
		}},
		"forbidden journal": {"Sys.Syslog", false, func(f *fixture, _ *proxmoxtest.VM) {
			f.With(func(c *cluster) { c.Denied = "Sys.Syslog" })
		}},
		"broken journal": {"journal", true, func(f *fixture, _ *proxmoxtest.VM) {
			f.respond(http.StatusInternalServerError, "", "/syslog")
		}},
		"halted guest": {"io-error", false, func(f *fixture, v *proxmoxtest.VM) {
			v.Halt = "io-error"
			f.wantListed(providers.MachineBuilding)
		}},
		"aborted stop": {"qmstop", true, func(f *fixture, v *proxmoxtest.VM) {
			f.With(func(c *cluster) { c.RootTask("qmstop", v, "received interrupt") })
		}},
		"rotated stop": {"task history", true, stopAndRotate},
		"rotated stop and a new leader": {"task history", true, func(f *fixture, v *proxmoxtest.VM) {
			stopAndRotate(f, v)
			f.failOver()
		}},
	}, func(f *fixture, e end) {
		v := f.launch(newSpec(first))
		f.wantListed(providers.MachineRunning)
		e.happen(f, v)
		v.PowerOff()
		m := f.wantListed(providers.MachineStopped)[0]
		if m.PoweredOff || m.Interrupted != e.isInterrupted || !strings.Contains(m.Message, e.words) {
			f.Errorf("listed as: %s; interrupted: %t", m.Message, m.Interrupted)
		}
		check(f.T, f.remove(first))
	})
}

func beforeBackup(end func(*proxmoxtest.VM)) func(*fixture, *proxmoxtest.VM) {
	return func(f *fixture, v *proxmoxtest.VM) {
		end(v)
		time.Sleep(5 * time.Second)
		f.With(func(c *cluster) { c.BackUpStopped(v, 20*time.Second) })
		time.Sleep(30 * time.Second)
	}
}

func TestPowerOffBeforeABackupIsOrderly(t *testing.T) {
	onFake(t, func(f *fixture) {
		beforeBackup((*proxmoxtest.VM).PowerOff)(f, f.launch(newSpec(first)))
		if m := f.wantListed(providers.MachineStopped)[0]; !m.PoweredOff {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}

func TestPowerOffIsOrderlyAfterOneBrokenReadOfTheJournal(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.launch(newSpec(first)).PowerOff()
		var hasBroken atomic.Bool
		f.intercept = func(r *http.Request) (*http.Response, error) {
			if strings.HasSuffix(r.URL.Path, "/syslog") && !hasBroken.Swap(true) {
				return nil, syscall.ECONNRESET
			}
			return f.API.RoundTrip(r)
		}
		if m := f.wantListed(providers.MachineStopped)[0]; !m.PoweredOff || !hasBroken.Load() {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}

func TestPowerOffIsOrderlyAfterItsStartHasLeftTheHistory(t *testing.T) {
	eachOnFake(t, map[string]func(*cluster){
		"the clock is ahead":      func(c *cluster) { c.ClockLead = time.Hour },
		"the journal is late":     func(c *cluster) { c.JournalLag = 2 * time.Second },
		"another node is offline": func(c *cluster) { c.Nodes["pve3"].Offline = true },
	}, func(f *fixture, change func(*cluster)) {
		f.With(change)
		v := f.launch(inZone(first, "pve1"))
		f.With((*cluster).ForgetTasks)
		f.With(func(c *cluster) { c.RootTask("qmclone", c.VMs[9001], "OK") })
		time.Sleep(time.Minute)
		f.failOver()
		f.wantListed(providers.MachineRunning)
		v.PowerOff()
		if m := f.wantListed(providers.MachineStopped)[0]; !m.PoweredOff {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}

func TestKillOfAFormerMachineWithTheVMIDDoesNotCount(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(inZone(first, "pve1"))
		v.KillForMemory()
		check(f.T, f.remove(first))
		f.launch(inZone(first, "pve1")).PowerOff()
		if m := f.wantListed(providers.MachineStopped)[0]; !m.PoweredOff {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}

func TestQEMUThatOutlivesItsGuestIsReported(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		f.With(func(c *cluster) { c.Backup(v, time.Minute) })
		v.Halt = "shutdown"
		f.wantListed(providers.MachineBuilding)
		f.wantProblem("")
		time.Sleep(time.Minute)
		f.wantListed(providers.MachineBuilding)
		f.wantProblem("(shutdown)")
	})
}

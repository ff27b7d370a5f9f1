package proxmox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/internal/sys/bubble"
)

type cluster = proxmoxtest.Cluster

const first, second = "i-0000000000000000a", "i-0000000000000000b"

var fence = providers.Fence{Cluster: "contract", Incarnation: "first", Epoch: 1}

// fixture is a provider on three fake nodes, in virtual time.
type fixture struct {
	*testing.T
	*proxmoxtest.API
	providers.Compute
	settings *Settings
	recorded map[string]string // the machines of live instances
	left     time.Time         // when the instances began to leave; zero: just now
	// intercept may respond in place of the fake.
	intercept func(*http.Request) (*http.Response, error)
}

func onFake(t *testing.T, test func(*fixture)) {
	bubble.Test(t, func(t *testing.T) {
		f := &fixture{T: t, API: proxmoxtest.New(3, time.Second), settings: newSettings(), recorded: map[string]string{}}
		f.intercept = f.API.RoundTrip
		f.failOver()
		test(f)
	})
}

func (f *fixture) RoundTrip(r *http.Request) (*http.Response, error) { return f.intercept(r) }

func (f *fixture) failOver() {
	var err error
	f.Compute, err = f.settings.OpenWith(providers.Dependencies{
		RecordedMachine: func(instance string) string { return f.recorded[instance] },
		IsLive:          func(instance string) bool { return f.recorded[instance] != "" },
		LiveMachines: func(string) map[string]string {
			instances := map[string]string{}
			for instance, id := range f.recorded {
				instances[id] = instance
			}
			return instances
		},
		LeavingFor: func(string) time.Duration { return time.Since(cmp.Or(f.left, time.Now())) },
	}, f)
	check(f.T, err)
}

func (f *fixture) ctx() context.Context {
	ctx, cancel := context.WithTimeout(f.Context(), 2*time.Minute)
	f.Cleanup(cancel)
	return ctx
}

func (f *fixture) ensure(spec providers.MachineSpec) error {
	m, err := f.Ensure(f.ctx(), fence, spec)
	if err == nil {
		f.recorded[spec.Instance] = m.ID
	}
	return err
}

// launch returns the fake's machine. No request runs between calls, so tests may change it.
func (f *fixture) launch(spec providers.MachineSpec) (v *proxmoxtest.VM) {
	f.Helper()
	check(f.T, f.ensure(spec))
	_, err := f.Start(f.ctx(), fence, "", spec.Instance)
	check(f.T, err)
	f.With(func(c *cluster) { v = c.VMs[f.settings.vmidOf(spec.Instance)] })
	return v
}

func (f *fixture) remove(instance string) error {
	err := f.Remove(f.ctx(), fence, "", instance)
	if err == nil {
		delete(f.recorded, instance)
	}
	return err
}

// wantListed lets the statistics catch up first.
func (f *fixture) wantListed(want ...providers.MachineState) []providers.Machine {
	f.Helper()
	time.Sleep(11 * time.Second)
	listing, err := f.List(f.ctx(), "", fence.Cluster)
	check(f.T, err)
	if !slices.EqualFunc(listing.Machines, want, func(m providers.Machine, s providers.MachineState) bool { return m.State == s }) {
		f.Fatalf("listed %+v, want %v", listing.Machines, want)
	}
	return listing.Machines
}

func (f *fixture) wantError(err error, class providers.Class, words string) {
	f.Helper()
	if !hasClass(err, class) || !says(err, words) {
		f.Fatalf("error %v of class %s, want %q of class %s", err, providers.ClassOf(err), words, class)
	}
}

func (f *fixture) wantLeft(machines, seeds int) {
	f.Helper()
	time.Sleep(2 * time.Second)
	f.With(func(c *cluster) {
		if len(c.Machines()) != machines || len(c.ISOs) != seeds {
			f.Fatalf("%d machines and %d seeds, want %d and %d", len(c.Machines()), len(c.ISOs), machines, seeds)
		}
	})
}

func (f *fixture) wantProblem(words string) {
	f.Helper()
	got := strings.Join(f.Compute.(providers.ProblemReporter).Problems(), "\n")
	if !strings.Contains(got, words) || words == "" && got != "" {
		f.Fatalf("problems %q, want %q", got, words)
	}
}

func inZone(instance, zone string) providers.MachineSpec {
	spec := newSpec(instance)
	spec.Zone = zone
	return spec
}

func TestMachineGetsItsSpecification(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.With(func(c *cluster) {
			maps.Copy(c.VMs[9002].Config, map[string]string{
				"ide0": "disks:vm-9002-cloudinit,media=cdrom", "net0": "e1000=BC:24:11:00:00:01,bridge=vmbr0,tag=5",
				"onboot": "1", "protection": "1", "sockets": "2", "balloon": "512",
			})
		})
		spec := inZone(first, "pve2")
		spec.CPUMillis = 1500
		spec.MemoryMiB = 256
		spec.Network = "vmbr1"
		spec.Config = []byte(`{"diskGib": 20, "fullClone": true, "storage": "disks"}`)
		v := f.launch(spec)
		for key, want := range map[string]string{
			"cores": "2", "sockets": "1", "cpulimit": "1.5", "memory": "256", "balloon": "256", "onboot": "0", "protection": "0",
			"net0": "e1000=A2:00:00:00:00:0A,tag=5,bridge=vmbr1", "scsi0": "size=20G", "ide0": ".iso,media=cdrom",
		} {
			if !strings.HasSuffix(v.Config[key], want) {
				f.Errorf("%s is %q, want %q", key, v.Config[key], want)
			}
		}
		v.CPU = 0.375
		v.NetworkIn, v.NetworkOut = 300, 700
		time.Sleep(time.Minute)
		id := f.wantListed(providers.MachineRunning)[0].ID
		if usage, err := f.Compute.(providers.Sampler).Sample(f.ctx(), id, nil); usage[id]["cpu_utilization"].Value != 50 {
			f.Errorf("usage %v, error %v", usage, err)
		}
		for _, pause := range []time.Duration{17 * time.Second, time.Second} { // the second read gets the same statistics
			time.Sleep(pause)
			usage, err := f.Compute.(providers.Sampler).Sample(f.ctx(), id, nil)
			if usage[id]["network_in"].Value != 300 || usage[id]["network_out"].Value != 700 {
				f.Errorf("usage %v, error %v", usage, err)
			}
		}

		spec = inZone(second, "pve2")
		spec.Config = []byte(`{"diskGib": 2}`)
		f.wantError(f.ensure(spec), providers.InvalidConfiguration, "diskGib 2 is below the 3G")
		check(f.T, f.remove(second))
		f.wantLeft(1, 1)
	})
}

func TestRacingLeadersCreateOneMachine(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.With(func(c *cluster) { c.CloneTime = 5 * time.Minute })
		var calls sync.WaitGroup
		for range 4 {
			f.failOver()
			node := f.Compute
			calls.Go(func() {
				if m, err := node.Ensure(f.ctx(), fence, newSpec(first)); m.State != providers.MachineBuilding {
					f.Errorf("during the clone: %+v, error %v", m, err)
				}
			})
		}
		calls.Wait()
		f.wantListed()
		f.wantProblem("")
		f.wantError(f.remove(first), providers.Throttled, "still being created")
		f.launch(newSpec(first))
		f.wantLeft(1, 1)
	})
}

func TestMachinesOfOthersAreNeverChanged(t *testing.T) {
	for _, pool := range []string{proxmoxtest.Pool, "hidden"} {
		onFake(t, func(f *fixture) {
			own := f.launch(newSpec(first))
			var copied *proxmoxtest.VM
			f.With(func(c *cluster) { copied = c.Copy(own, f.settings.vmidOf(second)) })
			copied.Pool = pool
			copied.Started = time.Now()
			before := maps.Clone(copied.Config)
			f.wantError(f.ensure(newSpec(second)), providers.Failed, "belongs to another machine")
			f.wantListed(providers.MachineRunning)
			check(f.T, f.remove(second))
			check(f.T, f.remove(first))
			f.wantListed()
			f.wantLeft(1, 0)
			f.wantProblem("")
			if !copied.Runs() || !maps.Equal(before, copied.Config) {
				f.Errorf("the copy in pool %s is now %+v", pool, copied)
			}
		})
	}
}

func TestRestoredBackupIsLeftAloneAndHoldsItsAddress(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		v.Config["vmgenid"] = "after a rollback"
		time.Sleep(bootTime)
		f.failOver()
		f.wantListed(providers.MachineRunning)
		check(f.T, f.Stop(f.ctx(), fence, "", first, time.Minute))
		check(f.T, f.remove(first))
		f.With(func(c *cluster) { c.Copy(v, v.ID) })
		f.wantListed()
		check(f.T, f.remove(first))
		f.wantLeft(1, 0)

		spec := newSpec(second)
		spec.Address = newSpec(first).Address
		if taken := f.Compute.(providers.AddressOfferer).OfferAddresses().Taken; !taken[spec.Address] || !taken["10.0.5.1"] {
			f.Errorf("taken: %v", taken)
		}
		f.failOver()
		f.wantError(f.ensure(spec), providers.Failed, "has address "+spec.Address+" already")
	})
}

func TestMachineStaysOursThroughWhatPeopleDo(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(inZone(first, "pve1"))
		v.Node = "pve3"
		v.Config["name"] = "renamed"
		v.Config["description"] = "Ask Kim.\r\n" + v.Config["description"] + " {really}\r\nMore."
		f.settings.AddressPool = netip.MustParsePrefix("10.0.5.0/28")
		f.settings.VMIDs = "2000000-3000000"
		f.failOver()
		f.wantListed(providers.MachineRunning)
		f.wantError(f.ensure(newSpec(second)), providers.Failed, "is not in address-pool")
		check(f.T, f.remove(second))

		f.With(func(c *cluster) { c.Reboot(v, 15*time.Second) })
		f.wantListed(providers.MachineBuilding)
		f.wantListed(providers.MachineBuilding)
		f.wantListed(providers.MachineRunning)

		f.With(func(c *cluster) { c.Backup(v, time.Minute) })
		v.PowerOff()
		f.wantListed(providers.MachineBuilding)
		f.wantError(f.remove(first), providers.Throttled, "is locked (backup)")
		delete(v.Config, "lock")
		v.Config["protection"] = "1"
		f.wantError(f.remove(first), providers.Failed, "is protected")
		delete(v.Config, "protection")

		v.Pool = "other"
		f.wantError(f.remove(first), providers.Throttled, "does not see it")
		f.wantListed(providers.MachineBuilding)
		f.wantProblem("does not see it")
		v.Pool = proxmoxtest.Pool
		check(f.T, f.remove(first))
		f.wantListed()
		f.wantLeft(0, 0)
	})
}

func TestSecondProviderOnlyAvoidsTheAddressesOfTheFirst(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.launch(newSpec(first))
		var err error
		f.Compute, err = f.settings.OpenWith(providers.Dependencies{Name: "second"}, f)
		check(f.T, err)
		f.wantListed()
		if taken := f.Compute.(providers.AddressOfferer).OfferAddresses().Taken; !taken[newSpec(first).Address] {
			f.Errorf("taken: %v", taken)
		}
	})
}

func TestMachineWithoutItsMarkIsLeftAlone(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		v.Config["description"] = "mine"
		f.wantError(f.remove(first), providers.Throttled, "left alone")
		v.PowerOff()
		f.wantError(f.remove(first), providers.Conflict, "left alone")
		f.wantListed()
		f.wantLeft(1, 1)
	})
}

func TestGuestThatHasEndedIsNotStartedAgain(t *testing.T) {
	for name, forget := range map[string]func(*cluster, *proxmoxtest.VM){
		"the history is rotated": func(c *cluster, _ *proxmoxtest.VM) { c.ForgetTasks() },
		"the start is not marked": func(_ *cluster, v *proxmoxtest.VM) {
			v.Config["description"] = strings.Replace(v.Config["description"], string(started), string(configured), 1)
		},
	} {
		onFake(t, func(f *fixture) {
			f.launch(inZone(first, "pve1")) // a former machine with the same VMID
			check(f.T, f.remove(first))
			v := f.launch(inZone(first, "pve1"))
			v.PowerOff()
			f.With(func(c *cluster) { forget(c, v) })
			knowsStart := name != "the history is rotated"
			f.failOver()
			m, err := f.Start(f.ctx(), fence, "", first)
			if m.State != providers.MachineStopped || m.PoweredOff != knowsStart || v.Boots != 1 {
				f.Errorf("%s: %d boots, %+v, error %v", name, v.Boots, m, err)
			}
		})
	}
}

func TestRebootOfANodeIsNoOrderlyEnd(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		time.Sleep(5 * time.Minute)
		v.PowerOff()
		f.With(func(c *cluster) { c.Nodes[v.Node].Booted = time.Now() })
		if m := f.wantListed(providers.MachineStopped)[0]; !m.Interrupted || m.PoweredOff {
			f.Errorf("listed as %+v", m)
		}
	})
}

func TestOnlyKillEndsAGuestThatIgnoresTheSignal(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.launch(newSpec(first)).IsDeaf = true
		signaller := f.Compute.(providers.Signaller)
		check(f.T, signaller.Signal(f.ctx(), fence, "", first))
		f.wantListed(providers.MachineRunning)
		if killed, err := signaller.Kill(f.ctx(), fence, "", first); !killed {
			f.Fatal(err)
		}
	})
}

func TestLockedCloneIsReportedUntilRootDeletesIt(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.With(func(c *cluster) { c.KillsClones = true })
		f.wantError(f.ensure(newSpec(first)), providers.Failed, "interrupted clone")
		check(f.T, f.remove(first))
		f.failOver()
		f.wantListed()
		f.wantProblem("interrupted clone")
		f.With(func(c *cluster) { delete(c.VMs, f.settings.vmidOf(first)) })

		time.Sleep(time.Minute)
		_, err := f.List(f.ctx(), "", "another")
		check(f.T, err)
		f.wantLeft(0, 1)
		f.failOver()
		f.wantListed()
		f.wantProblem("")
		f.wantLeft(0, 0)
	})
}

func TestTemplateIsFoundByItsPresentName(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.wantListed()
		f.With(func(c *cluster) { c.VMs[9001].Config["name"] = "old" })
		f.wantError(f.ensure(inZone(first, "pve1")), providers.OutOfCapacity, "no template is named debian-13 on node pve1")
		f.wantError(f.ensure(inZone(first, "pve9")), providers.OutOfCapacity, "the nodes are pve1, pve2, pve3")
		f.With(func(c *cluster) { c.Shared = true })
		if v := f.launch(inZone(first, "pve1")); v.Node != "pve1" {
			f.Errorf("it is on %s", v.Node)
		}
		f.With(func(c *cluster) { c.VMs[9003].Node = "pve2" })
		f.wantError(f.ensure(inZone(second, "pve2")), providers.InvalidConfiguration, "several templates")
		f.wantError(f.ensure(inZone(second, "pve1")), providers.OutOfCapacity, "several templates are named debian-13 on node pve2")
	})
}

func TestLaunchesAtTheSameTimeDoNotOvercommit(t *testing.T) {
	onFake(t, func(f *fixture) {
		var calls sync.WaitGroup
		for n := range 9 {
			spec := newSpec(fmt.Sprintf("i-%017x", n))
			spec.MemoryMiB = 30 << 10
			calls.Go(func() {
				if _, err := f.Ensure(f.ctx(), fence, spec); err != nil && !hasClass(err, providers.OutOfCapacity) {
					f.Error(err)
				}
			})
		}
		calls.Wait()
		f.wantLeft(6, 6)
	})
}

func TestNodesThatAreDownOrCutOffAreNotBelieved(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.launch(newSpec(first))
		cutOff := proxmoxtest.New(2, time.Second)
		cutOff.With(func(c *cluster) { c.Nodes["pve2"].Offline = true })
		f.settings.URLs = []string{"http://127.0.0.1:1", "http://127.0.0.1:2", "http://127.0.0.1:3"}
		f.intercept = func(r *http.Request) (*http.Response, error) {
			switch r.URL.Port() {
			case "1":
				return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
			case "2":
				return cutOff.RoundTrip(r)
			}
			return f.API.RoundTrip(r)
		}
		f.failOver()
		f.wantListed(providers.MachineRunning)
		f.settings.URLs = f.settings.URLs[1:2]
		f.failOver()
		f.wantError(f.remove(first), providers.Unavailable, "quorum")
	})
}

func TestSettingsNameTheirMistake(t *testing.T) {
	for key, change := range map[string]func(*Settings){
		"urls":         func(s *Settings) { s.URLs = []string{"http://pve1:8006"} },
		"token":        func(s *Settings) { s.Token.Env = "" },
		"pool":         func(s *Settings) { s.Pool = "" },
		"seed-storage": func(s *Settings) { s.SeedStorage = "a/b" },
		"vmids":        func(s *Settings) { s.VMIDs = "100-200" },
		"address-pool": func(s *Settings) { s.AddressPool = netip.MustParsePrefix("10.0.5.100/24") },
		"gateway":      func(s *Settings) { s.Gateway = netip.MustParsePrefix("10.0.6.1/24") },
		"dns":          func(s *Settings) { s.DNS = []string{"router"} },
	} {
		s := newSettings()
		change(s)
		if errs := s.Validate(3); len(errs) != 1 || !strings.HasPrefix(errs[0].Error(), key+": ") {
			t.Errorf("%s: %v", key, errs)
		}
	}
}

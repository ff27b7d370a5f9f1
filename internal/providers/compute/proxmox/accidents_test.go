package proxmox

import (
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

// respond responds in place of the fake to the requests whose URL has all the parts.
func (f *fixture) respond(status int, body string, parts ...string) {
	next := f.intercept
	f.intercept = func(r *http.Request) (*http.Response, error) {
		for _, part := range parts {
			if !strings.Contains(r.URL.String(), part) {
				return next(r)
			}
		}
		return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(body))}, nil
	}
}

// before lets something happen before the next request whose path has the suffix.
func (f *fixture) before(suffix string, happen func()) {
	next := f.intercept
	f.intercept = func(r *http.Request) (*http.Response, error) {
		if strings.HasSuffix(r.URL.Path, suffix) {
			f.intercept = next
			happen()
		}
		return next(r)
	}
}

func eachOnFake[T any](t *testing.T, cases map[string]T, test func(*fixture, T)) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) { onFake(t, func(f *fixture) { test(f, c) }) })
	}
}

func TestMachineWithoutAnInstanceOrAReadableMarkHoldsItsAddress(t *testing.T) {
	type accident func(*fixture, *proxmoxtest.VM)
	eachOnFake(t, map[string]accident{
		"offline": func(f *fixture, _ *proxmoxtest.VM) { f.With(func(c *cluster) { c.Nodes["pve1"].Offline = true }) },
		"silent":  func(f *fixture, _ *proxmoxtest.VM) { f.respond(statusNotForwarded, "", "/nodes/pve1") },
		"untagged copy": func(f *fixture, v *proxmoxtest.VM) {
			v.Config["name"] = "mine"
			delete(v.Config, "tags")
			f.With(func(c *cluster) { c.Copy(v, 200) })
			check(f.T, f.remove(first))
		},
		"taken over": func(_ *fixture, v *proxmoxtest.VM) {
			v.Config["name"] = "mine"
			v.Config["description"] = "mine"
		},
	}, func(f *fixture, happen accident) {
		happen(f, f.launch(inZone(first, "pve1")))
		clear(f.recorded)
		f.failOver()
		spec := newSpec(second)
		spec.Address = newSpec(first).Address
		f.wantError(f.ensure(spec), providers.Failed, "has address "+spec.Address+" already")
		check(f.T, f.remove(second))
		if taken := f.Compute.(providers.AddressOfferer).OfferAddresses().Taken; !taken[spec.Address] {
			f.Errorf("taken: %v", taken)
		}
	})
}

func TestAddressTagKeepsOtherTagsAndMayBeRefused(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.With(func(c *cluster) { c.VMs[9001].Config["tags"] = "as-ip-10.0.5.111;prod" })
		if tags := f.launch(inZone(first, "pve1")).Config["tags"]; tags != "prod;as-ip-10.0.5.110" {
			f.Errorf("tags %q", tags)
		}
		f.With(func(c *cluster) { c.Denied = "Sys.Modify" })
		f.launch(inZone(second, "pve1"))
	})
}

func TestLaunchesAvoidANodeThatFails(t *testing.T) {
	eachOnFake(t, map[string]func(*fixture){
		"seed":     func(f *fixture) { f.respond(500, `{"message": "storage is not online"}`, "/pve1/", "/upload") },
		"disk":     func(f *fixture) { f.respond(500, `{"message": "No space left on device"}`, "/pve1/", "/clone") },
		"size":     func(f *fixture) { f.respond(500, `{"message": "out of space"}`, "/pve1/", "/resize") },
		"bridge":   func(f *fixture) { f.respond(500, `{"message": "bridge does not exist"}`, "/pve1/", "/status/start") },
		"template": func(f *fixture) { f.With(func(c *cluster) { c.Backup(c.VMs[9001], time.Hour) }) },
	}, func(f *fixture, happen func(*fixture)) {
		happen(f)
		failures := 0
		for n := range 4 {
			spec := newSpec(fmt.Sprintf("i-%017x", n))
			spec.Config = []byte(`{"diskGib": 20}`)
			err := f.ensure(spec)
			if err == nil {
				_, err = f.Start(f.ctx(), fence, "", spec.Instance)
			}
			if err != nil {
				failures++
				check(f.T, f.remove(spec.Instance))
			}
		}
		if failures > 1 {
			f.Errorf("%d of 4 launches have failed", failures)
		}
		f.intercept = f.API.RoundTrip
		time.Sleep(2 * time.Hour)
		if v := f.launch(newSpec(first)); v.Node != "pve1" {
			f.Errorf("after the repair, a machine is on %s", v.Node)
		}
	})
}

func TestLockOfAKilledBackupDoesNotHideAnEnd(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		v.Config["lock"] = "backup"
		f.wantListed(providers.MachineRunning)
		v.PowerOff()
		f.wantListed(providers.MachineStopped)
		f.wantError(f.remove(first), providers.Throttled, "qm unlock")
	})
}

func TestBackupIsNoFirstStart(t *testing.T) {
	onFake(t, func(f *fixture) {
		check(f.T, f.ensure(newSpec(first)))
		f.With(func(c *cluster) {
			c.Backup(c.Machines()[0], time.Minute)
			c.Machines()[0].Started = time.Now()
		})
		f.wantListed(providers.MachineCreated)
	})
}

func TestNodeThatRespondsWithoutItsClusterIsLeft(t *testing.T) {
	const loneNode = `{"data": [{"type": "node", "node": "pve1"}]}`
	eachOnFake(t, map[string]func(*fixture){
		"no pmxcfs": func(f *fixture) { f.respond(500, `{"message": "Connection refused"}`, ":1/") },
		"no users":  func(f *fixture) { f.respond(401, "", ":1/") },
		"separated": func(f *fixture) { f.respond(200, loneNode, ":1/", "/cluster/") },
		"left by another call": func(f *fixture) {
			f.respond(200, loneNode, ":1/", "/cluster/")
			f.before("/resources", func() { f.wantListed(providers.MachineRunning) })
		},
		"no corosync": func(f *fixture) {
			f.respond(200, `{"data": [{"type": "node", "node": "pve1"}, {"type": "qemu", "node": "pve2", "vmid": 9002}]}`,
				":1/", "/cluster/")
		},
	}, func(f *fixture, happen func(*fixture)) {
		f.launch(inZone(first, "pve2"))
		f.settings.URLs = []string{"http://127.0.0.1:1", "http://127.0.0.1:2"}
		happen(f)
		f.failOver()
		f.wantListed(providers.MachineRunning)
	})
}

func TestFormerSeedStorageDoesNotKeepAMachine(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.launch(newSpec(first))
		f.With(func(c *cluster) { c.Denied = "Datastore.Allocate" })
		f.wantError(f.remove(first), providers.Unauthorized, "Datastore.Allocate")
		f.settings.SeedStorage = "shared-seeds"
		check(f.T, f.remove(first))
	})
}

func TestGatewayIsNoNetwork(t *testing.T) {
	s := newSettings()
	s.Gateway = netip.MustParsePrefix("10.0.5.0/24")
	if errs := s.Validate(3); len(errs) != 1 {
		t.Error(errs)
	}
}

func TestDiskDoesNotOutliveItsMachine(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.launch(newSpec(first))
		f.With(func(c *cluster) { c.DiskError = "cfs-lock 'storage-disks' error: got lock request timeout" })
		f.wantError(f.remove(first), providers.Throttled, "deletion of its disks")
		f.failOver()
		f.With(func(c *cluster) { c.DiskError = "storage 'disks' is not online" })
		f.wantError(f.remove(first), providers.Failed, "qm destroy")
		f.With(func(c *cluster) { c.DiskError = "" })
		check(f.T, f.remove(first))
		f.With(func(c *cluster) {
			if c.LeftDisks > 0 {
				f.Error("a disk is left")
			}
		})

		node := f.launch(newSpec(second)).Node
		f.With(func(c *cluster) { c.DiskError = "volume is still in use (snapshot?)" })
		f.With(func(c *cluster) { c.Nodes[node].HasNoStatistics = true })
		f.wantError(f.remove(second), providers.Throttled, "waits for storage disks")
		f.With(func(c *cluster) { c.Nodes[node].HasNoStatistics = false })
		check(f.T, f.remove(second))
		f.wantLeft(0, 0)
		f.wantProblem("has left disk disks:base-disk-0 behind")
		time.Sleep(25 * time.Hour)
		f.wantProblem("")
	})
}

func TestPastedNotesDoNotHideAMachine(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		own := v.Config["description"]
		v.Config["description"] = f.launch(newSpec(second)).Config["description"]
		f.wantError(f.remove(first), providers.Throttled, "left alone")
		time.Sleep(idleSweepPause)
		f.wantListed(providers.MachineRunning)
		f.wantLeft(2, 2)
		v.Config["description"] += "\n" + own
		check(f.T, f.remove(first))
		f.wantLeft(1, 1)
	})
}

func TestHangingSeedStorageDoesNotKeepAMachine(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.launch(newSpec(first))
		f.respond(200, `{"data": {"status": "running"}}`, "imgdel")
		check(f.T, f.remove(first))
	})
}

func TestShutdownThatMeetsALockIsRepeated(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		f.before("/shutdown", func() { f.With(func(c *cluster) { c.Backup(v, 5*time.Second) }) })
		f.wantError(f.Stop(f.ctx(), fence, "", first, time.Minute), providers.Throttled, "is locked")
	})
}

func TestGuestThatRunsAfterAFailedStartIsKept(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.respond(http.StatusOK, `{"data": {"status": "stopped", "exitstatus": "start failed: got timeout"}}`, "qmstart")
		f.With(func(c *cluster) { c.TaskTime = 0 })
		f.launch(newSpec(first))
		f.wantListed(providers.MachineRunning)
	})
}

func TestNewLeaderReportsAnOnlineNodeThatItCannotReach(t *testing.T) {
	eachOnFake(t, map[string]int{"connection": statusNotForwarded, "handshake": statusForwardBroken}, func(f *fixture, status int) {
		f.launch(inZone(first, "pve1"))
		f.respond(status, "", "/nodes/pve1")
		f.failOver()
		f.wantListed(providers.MachineBuilding)
		f.wantProblem("pve1")
	})
}

func TestOverviewWithoutNodesFailsNoLaunch(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.respond(http.StatusOK, `{"data": []}`, "/cluster/resources")
		f.wantError(f.ensure(newSpec(first)), providers.Unavailable, "no nodes")
	})
}

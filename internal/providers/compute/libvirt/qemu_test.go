package libvirt

import (
	"cmp"
	"context"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/libvirttest"
	"github.com/asctl/as/test/tier"
)

// The simulated driver accepts more than QEMU does, and has no content of volumes. The guests need not boot here.
func TestMachinesOfQEMU(t *testing.T) {
	tier.Real(t)
	libvirttest.NeedGuests(t)
	h, err := libvirttest.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(h.Close)
	if err := h.AddNetwork(1); err != nil {
		t.Fatal(err)
	}
	if err := h.AddGuestImage(); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]func(t *testing.T, open func(Addresses) *Provider){
		"are parked and removed": func(t *testing.T, open func(Addresses) *Provider) {
			machinesAreParkedAndRemoved(t, h, open(Addresses{}))
		},
		"are made and removed after the disk was full": func(t *testing.T, open func(Addresses) *Provider) {
			callsContinueAfterAFullDisk(t, h, open(Addresses{}))
		},
		"may open their disks under AppArmor": func(t *testing.T, open func(Addresses) *Provider) {
			theAppArmorProfileHasAllDisks(t, h, open(Addresses{}))
		},
		"with disks of type volume start and are removed": func(t *testing.T, open func(Addresses) *Provider) {
			disksOfTypeVolumeWork(t, h, open(Addresses{}))
		},
		"need a bridge that exists": func(t *testing.T, open func(Addresses) *Provider) {
			aMissingBridgeIsNamed(t, open(Addresses{}))
		},
		"use up the addresses of a pool without collision":  addressesAreUsedUpWithoutCollision,
		"get the address that an earlier call has reserved": aReservedAddressIsUsed,
	} {
		t.Run(name, func(t *testing.T) {
			test(t, func(a Addresses) *Provider {
				s := &Settings{Hosts: map[string]Host{testHost: {Zone: "a", URI: h.URI("qemu", "/system"), Addresses: a}}}
				s.SetDefaults()
				s.Network.Libvirt = "asnet"
				opened, err := s.Open(providers.Dependencies{})
				if err != nil {
					t.Fatal(err)
				}
				p := opened.(*Provider)
				t.Cleanup(func() {
					removeAll(t, p)
					_ = p.Close()
				})
				return p
			})
		})
	}
}

// removeAll leaves the host to the next test as it was.
func removeAll(t *testing.T, p *Provider) {
	t.Helper()
	l, err := p.List(context.Background(), testHost, "main")
	for _, m := range l.Machines {
		err = cmp.Or(err, p.Remove(context.Background(), leader(2), testHost, m.Instance))
	}
	if err != nil {
		t.Error(err)
	}
}

func guestOf(instance string) providers.MachineSpec {
	spec := specOf(instance)
	spec.Image = libvirttest.Image
	return spec
}

func machinesAreParkedAndRemoved(t *testing.T, h *libvirttest.Host, p *Provider) {
	p.hosts[testHost].settings.UserData = userDataFwCfg
	spec := guestOf("i-0000000000000000c")
	spec.UserData = `{"ignition": {"version": "3.0.0"}}`
	if _, err := p.Ensure(t.Context(), leader(1), spec); err != nil {
		t.Fatal(err)
	}
	if m, err := p.Start(t.Context(), leader(1), testHost, spec.Instance); err != nil || m.State != providers.MachineRunning {
		t.Fatalf("%+v, error %v", m, err)
	}
	for _, mode := range p.ParkModes() {
		m, err := p.Park(t.Context(), leader(1), testHost, spec.Instance, mode, 0)
		if err != nil || m.State != providers.MachineParked {
			t.Fatalf("%s: %+v, error %v", mode, m, err)
		}
		m, err = p.Resume(t.Context(), leader(1), testHost, spec.Instance)
		if err != nil || m.State != providers.MachineRunning {
			t.Fatalf("resumed after %s: %+v, error %v", mode, m, err)
		}
	}
	// Programs for backups make checkpoints.
	if text, err := h.Command("virsh", "checkpoint-create", domainName(spec.Instance)).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	kill := h.Command("sh", "-c", "kill -9 $(cat /run/libvirt/qemu/"+domainName(spec.Instance)+".pid)")
	if err := kill.Run(); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		l, err := p.List(t.Context(), testHost, "main")
		if err != nil || len(l.Machines) != 1 || time.Now().After(deadline) {
			t.Fatalf("%+v, error %v", l, err)
		}
		if m := l.Machines[0]; m.State == providers.MachineStopped {
			if m.Message != crashed {
				t.Errorf("killed: %q", m.Message)
			}
			break
		}
	}
	if err := p.Remove(t.Context(), leader(1), testHost, spec.Instance); err != nil {
		t.Fatal(err)
	}
	left, err := h.Command("ls", "/etc/libvirt/qemu", libvirttest.PoolDirectory).Output()
	if err != nil || strings.Contains(string(left), spec.Instance) {
		t.Errorf("left, error %v:\n%s", err, left)
	}
}

func aMissingBridgeIsNamed(t *testing.T, p *Provider) {
	settings := p.hosts[testHost].settings
	settings.Network = Network{Bridge: "lo"} // any interface: not all kernels have bridges
	spec := guestOf("i-0000000000000000e")
	if err := p.Prepare(t.Context(), testHost, spec); err != nil {
		t.Error(err)
	}
	settings.Network.Bridge = "no-bridge"
	err := p.Prepare(t.Context(), testHost, spec)
	contracttest.WantError(t, err, providers.InvalidConfiguration, "host v1: bridge no-bridge does not exist")
}

func callsContinueAfterAFullDisk(t *testing.T, h *libvirttest.Host, p *Provider) {
	const disk = "/etc/libvirt/qemu" // where libvirt keeps the definitions
	on := func(command string) {
		t.Helper()
		if text, err := h.Command("sh", "-c", command).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", command, err, text)
		}
	}
	on("mkdir -p " + disk + " && mount -t tmpfs -o size=1m none " + disk)
	defer on("umount " + disk)
	spec := guestOf("i-0000000000000000d")
	for n, call := range []func() error{
		func() error { _, err := p.Ensure(t.Context(), leader(1), spec); return err },
		func() error { return p.Remove(t.Context(), leader(1), testHost, spec.Instance) },
	} {
		on("! cat /dev/zero >" + disk + "/filler")
		if err := call(); err == nil || providers.ClassOf(err) == providers.InvalidConfiguration {
			t.Errorf("call %d on a full disk: error %v", n, err)
		}
		on("rm " + disk + "/filler")
		if err := call(); err != nil {
			t.Errorf("call %d afterwards: %v", n, err)
		}
		l, err := p.List(t.Context(), testHost, "main")
		if err != nil || len(l.Machines) != 1-n {
			t.Errorf("after call %d: %+v, error %v", n, l.Machines, err)
		}
	}
}

package libvirt

import (
	"os"
	"testing"
	"uuid"

	"github.com/digitalocean/go-libvirt"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/libvirttest"
	"github.com/asctl/as/test/tier"
)

const (
	testHost  = "v1"
	testImage = libvirttest.SimulatedImage
	testPool  = libvirttest.SimulatedPool
)

// simulated is a daemon whose test driver simulates domains.
type simulated struct{ *libvirttest.Simulated }

// shared is the daemon that most tests use one after the other.
var shared *simulated

func TestMain(m *testing.M) {
	status := m.Run()
	if shared != nil {
		shared.Close()
	}
	os.Exit(status)
}

// sharedDaemon returns a daemon without domains, with an image in its storage pool.
func sharedDaemon(t testing.TB) *simulated {
	t.Helper()
	if shared == nil {
		libvirttest.Need(t)
		s, err := libvirttest.StartSimulated()
		if err != nil {
			t.Fatal(err)
		}
		shared = &simulated{s}
	}
	if err := shared.Empty(); err != nil {
		t.Fatal(err)
	}
	return shared
}

// newProvider returns the provider of a node whose only host is the daemon.
func newProvider(t testing.TB, d *simulated) *Provider {
	t.Helper()
	s := &Settings{Hosts: map[string]Host{testHost: {Zone: "a", URI: d.URI()}}}
	s.SetDefaults()
	s.Network.Libvirt, s.Pool = "default", testPool
	for _, err := range s.Validate(1) {
		t.Fatal(err)
	}
	opened, err := s.Open(providers.Dependencies{})
	if err != nil {
		t.Fatal(err)
	}
	p := opened.(*Provider)
	t.Cleanup(func() { _ = p.Close() })
	return p
}

func specOf(instance string) providers.MachineSpec {
	return providers.MachineSpec{
		Instance: instance, Group: "namespaces/default/groups/web", Zone: "a", Host: testHost,
		Image: testImage, MemoryMiB: 64,
	}
}

func TestLibvirtKeepsTheComputeContract(t *testing.T) {
	tier.Real(t)
	contracttest.Compute(t, func(t *testing.T) contracttest.ComputeFixture {
		d := sharedDaemon(t)
		return contracttest.ComputeFixture{
			Provider: newProvider(t, d),
			Machines: 100,
			Spec:     specOf,
			Invalid: []providers.MachineSpec{
				{Instance: "i-1", Image: testImage},
				{Instance: "i-1", MemoryMiB: 64},
				{Instance: "i-1", MemoryMiB: 64, Image: "../secret"},
				{Instance: "i-1", MemoryMiB: 64, Image: testImage, Disks: []providers.Disk{{SizeGiB: 1, Type: "ssd"}}},
				{Instance: "i-1", MemoryMiB: 64, Image: "a/b"},
				{Instance: "i-1", MemoryMiB: 64, Image: testImage, Config: []byte(`{"emulator": "/bin/sh"}`)},
				{Instance: "i-1", MemoryMiB: 64, Image: testImage, Config: []byte(`{"cmdline": "quiet"}`)},
			},
			Crash:   func(string) { d.crash(t) },
			Reopen:  func() providers.Compute { return newProvider(t, d) },
			Outside: func() string { return d.outsider(t) },
			Undated: true,
			Runs:    func(machineID string) bool { return d.runs(machineID) },
		}
	})
}

// crash ends the only running domain.
func (d *simulated) crash(t *testing.T) {
	t.Helper()
	running, _, err := d.Keeper.ConnectListAllDomains(1, libvirt.ConnectListDomainsActive)
	if err != nil || len(running) != 1 {
		t.Fatalf("running: %v, error %v; want one domain", running, err)
	}
	if err := d.Keeper.DomainDestroy(running[0]); err != nil {
		t.Fatal(err)
	}
}

// outsider runs a domain that the service did not make.
func (d *simulated) outsider(t *testing.T) string {
	t.Helper()
	name := uuid.New().String()
	ref, err := d.Keeper.DomainDefineXMLFlags(`<domain type="test"><name>`+name+`</name><memory unit="MiB">8</memory>`+
		`<os><type>hvm</type></os>`+
		`<devices><interface type="network"><source network="default"/></interface></devices></domain>`, 0)
	if err == nil {
		err = d.Keeper.DomainCreate(ref)
	}
	if err != nil {
		t.Fatal(err)
	}
	return uuid.UUID(ref.UUID).String()
}

func (d *simulated) runs(id string) bool {
	active, err := d.Keeper.DomainIsActive(libvirt.Domain{UUID: libvirt.UUID(uuid.MustParse(id))})
	return err == nil && active != 0
}

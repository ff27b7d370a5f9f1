package libvirt

import (
	"context"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

func TestCallsToAFrozenDaemonEndWithTheirContext(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	if _, err := p.List(t.Context(), testHost, "main"); err != nil {
		t.Fatal(err)
	}
	if err := d.SignalDaemon(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	for range 2 { // over a connection that exists, and over a new one
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		began := time.Now()
		_, err := p.Ensure(ctx, leader(1), specOf("i-0000000000000000a"))
		cancel()
		if took := time.Since(began); err == nil || took > 5*time.Second {
			t.Errorf("error %v after %s", err, took)
		}
	}
	if err := d.SignalDaemon(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	m, err := p.Ensure(t.Context(), leader(1), specOf("i-0000000000000000a"))
	if err != nil || m.State != providers.MachineCreated {
		t.Errorf("afterwards: %+v, error %v", m, err)
	}
}

func TestADaemonWithOtherDataIsAnotherStore(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	before, err := p.List(t.Context(), testHost, "main")
	if err != nil {
		t.Fatal(err)
	}
	if err := d.KillDaemon(); err != nil {
		t.Fatal(err)
	}
	// The open connection may learn of its end only by the first call that fails.
	_, _ = p.List(t.Context(), testHost, "main")
	_, whileDown := p.List(t.Context(), testHost, "main")
	if err := d.StartDaemon(); err != nil {
		t.Fatal(err)
	}
	if err := d.Begin(); err != nil { // the test driver has forgotten everything
		t.Fatal(err)
	}
	contracttest.WantError(t, whileDown, providers.Unavailable, "host v1: connect to libvirt")
	after, err := p.List(t.Context(), testHost, "main")
	if err != nil || after.Store == before.Store || after.Store == "" {
		t.Errorf("store %q became %q, error %v", before.Store, after.Store, err)
	}
}

func TestAnImageThatDoesNotExistIsNamed(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	spec := specOf("i-0000000000000000a")
	if err := p.Prepare(t.Context(), testHost, spec); err != nil {
		t.Error(err)
	}
	spec.Image = "missing"
	_, err := p.Ensure(t.Context(), leader(1), spec)
	for _, err := range []error{err, p.Prepare(t.Context(), testHost, spec)} {
		contracttest.WantError(t, err, providers.InvalidConfiguration,
			"host v1: storage pool default-pool has no volume missing")
	}
	spec.Image = "as-i-0000000000000000b.user-data" // has the token of that instance
	contracttest.WantError(t, p.Prepare(t.Context(), testHost, spec), providers.InvalidConfiguration, "belongs to an instance")
}

func TestANetworkAndAPoolThatDoNotExistAreNamed(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	settings := p.hosts[testHost].settings
	for name, setting := range map[string]*string{"no-network": &settings.Network.Libvirt, "no-pool": &settings.Pool} {
		before := *setting
		*setting = name
		err := p.Prepare(t.Context(), testHost, specOf("i-0000000000000000a"))
		contracttest.WantError(t, err, providers.InvalidConfiguration, "host v1", name)
		*setting = before
	}
}

func TestLimitsAndKernelAreInTheDefinition(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	spec := specOf("i-0000000000000000a")
	spec.CPUMillis, spec.MemoryMiB, spec.BandwidthMbps = 1500, 80, 8
	spec.Disks = []providers.Disk{{SizeGiB: 1}, {SizeGiB: 20}}
	spec.Config = []byte(`{"kernel": "` + testImage + `", "initrd": "` + testImage + `", "cmdline": "quiet"}`)
	if _, err := p.Ensure(t.Context(), leader(1), spec); err != nil {
		t.Fatal(err)
	}
	made, err := call(t.Context(), p, testHost, func(s *session) (*domain, error) {
		return s.find(domainName(spec.Instance))
	})
	if err != nil {
		t.Fatal(err)
	}
	if made.VCPUs != 2 || made.cores() != 1.5 || made.MemoryKiB != 80<<10 || made.Interfaces[0].Inbound.Average != 1000 {
		t.Errorf("%+v", made.definition)
	}
	for _, want := range []string{
		"<kernel>/" + testPool + "/" + testImage, "<initrd>/" + testPool + "/" + testImage, "<cmdline>quiet",
	} {
		if !strings.Contains(made.text, want) {
			t.Errorf("no %s in:\n%s", want, made.text)
		}
	}
	disks := func() (sizes []uint64) {
		_, err := call(t.Context(), p, testHost, func(s *session) (none struct{}, err error) {
			pool, err := s.rpc.StoragePoolLookupByName(testPool)
			for n := 0; err == nil; n++ {
				v, missing := s.rpc.StorageVolLookupByName(pool, domainName(spec.Instance)+emptyDiskSuffix(n))
				if missing != nil {
					break
				}
				_, capacity, _, failure := s.rpc.StorageVolGetInfo(v)
				sizes, err = append(sizes, capacity>>30), failure
			}
			return none, err
		})
		if err != nil {
			t.Fatal(err)
		}
		return sizes
	}
	if got := disks(); !slices.Equal(got, []uint64{1, 20}) || !strings.Contains(made.text, "<target dev='vdd'") {
		t.Errorf("disks of %d GiB in:\n%s", got, made.text)
	}
	if err := p.Remove(t.Context(), leader(1), testHost, spec.Instance); err != nil {
		t.Fatal(err)
	}
	if got := disks(); len(got) > 0 {
		t.Errorf("disks of %d GiB are left", got)
	}
}

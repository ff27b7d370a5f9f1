package proxmox

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/libvirttest"
	"github.com/asctl/as/test/tier"
)

// The guest gets the drive and the MAC address that the provider has configured, and a network that leads nowhere.
func TestGuestTakesItsAddressAndRunsItsUserData(t *testing.T) {
	tier.Real(t)
	libvirttest.NeedGuests(t)
	spec := newSpec(first)
	spec.UserData = "#!/bin/sh\nip addr; ip route; cat /seed/network-config /seed/vendor-data; poweroff -f\n"
	iso := filepath.Join(t.TempDir(), "seed.iso")
	var mac string
	onFake(t, func(f *fixture) {
		v := f.launch(spec)
		mac = vmConfig{"net0": scalar(v.Config["net0"])}.property("net0", "virtio")
		f.With(func(c *cluster) { check(f.T, os.WriteFile(iso, c.Seed(v), 0o600)) })
	})
	console := libvirttest.RunGuest(t,
		"-drive", "if=none,id=seed,media=cdrom,file="+iso, "-device", "virtio-scsi-pci", "-device", "scsi-cd,drive=seed,lun=30",
		"-nic", "user,restrict=on,model=virtio-net-pci,mac="+mac)
	for _, want := range []string{
		"inet " + spec.Address + "/24", "default via 10.0.5.1", `mac_address: "` + strings.ToLower(mac), "JobTimeoutSec",
	} {
		if !strings.Contains(console, want) {
			t.Errorf("no %q in\n%s", want, console)
		}
	}
}

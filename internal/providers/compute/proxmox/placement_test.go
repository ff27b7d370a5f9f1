package proxmox

import (
	"testing"

	"github.com/asctl/as/internal/providers"
)

func TestLocalDriveOfASharedTemplateIsNamed(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.With(func(c *cluster) {
			c.Shared = true
			delete(c.VMs, 9002)
			delete(c.VMs, 9003)
			c.VMs[9001].Config["ide2"] = "local:iso/installer.iso,media=cdrom"
		})
		f.wantError(f.ensure(inZone(first, "pve2")), providers.OutOfCapacity, "ide2 in storage local")
		f.With(func(c *cluster) { c.VMs[9001].Config["ide2"] = "none,media=cdrom" })
		f.launch(inZone(second, "pve2"))
	})
}

package proxmox

import (
	"bytes"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

func TestGuestWithoutTheAgentOfItsTemplateGetsItsShutdown(t *testing.T) {
	for isOld, wantAgent := range map[bool]string{true: "0", false: "1,fstrim_cloned_disks=1"} {
		onFake(t, func(f *fixture) {
			f.With(func(c *cluster) {
				c.Nodes["pve2"].IsOld = isOld
				c.VMs[9002].Config["agent"] = "1,fstrim_cloned_disks=1"
			})
			v := f.launch(inZone(first, "pve2"))
			check(f.T, f.Compute.(providers.Signaller).Signal(f.ctx(), fence, "", first))
			time.Sleep(time.Minute)
			f.wantListed(providers.MachineStopped)
			if got := v.Config["agent"]; got != wantAgent {
				f.Errorf("agent is %q, want %q", got, wantAgent)
			}
		})
	}
}

func TestSeedLiftsTheLimitOfSystemdOnAShutdown(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		f.With(func(c *cluster) {
			for _, want := range []string{"VENDOR-DATA", "JobTimeoutSec=infinity"} {
				if !bytes.Contains(c.Seed(v), []byte(want)) {
					f.Errorf("the seed lacks %q", want)
				}
			}
		})
	})
}

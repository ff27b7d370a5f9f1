package proxmox

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

func TestEndsAreJudgedAlikeIfTheClocksDiffer(t *testing.T) {
	eachOnFake(t, map[string]time.Duration{"ahead": 20 * time.Minute, "behind": -20 * time.Minute}, func(f *fixture, lead time.Duration) {
		f.With(func(c *cluster) { c.ClockLead = lead })
		v := f.launch(inZone(first, "pve1"))
		v.PowerOff()
		if m := f.wantListed(providers.MachineStopped)[0]; !m.PoweredOff {
			f.Errorf("after the guest's shutdown: %s", m.Message)
		}
		check(f.T, f.remove(first))

		v = f.launch(inZone(second, "pve1"))
		time.Sleep(2 * time.Minute)
		v.PowerOff()
		f.With(func(c *cluster) { c.Nodes[v.Node].Booted = time.Now() })
		if m := f.wantListed(providers.MachineStopped)[0]; !m.Interrupted {
			f.Errorf("after a power failure: %s", m.Message)
		}

		f.With(func(c *cluster) { c.AsRoot("qmrollback", v) })
		f.failOver()
		f.wantListed(providers.MachineBuilding)
	})
}

package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

func TestProxmoxProtectedSurplusBlocksNoReplacement(t *testing.T) {
	for name, lifetime := range map[string]time.Duration{"for health": 0, "for age": 2 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g := f.group("web", 3, func(s *autoscaling.GroupSpec) {
					withCheckedPool(s)
					s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 110}
					s.NewInstancesProtected = true
					s.MaxInstanceLifetime = lifetime
				})
				f.serves(g, 3)
				f.setDesired("web", 2)
				var v *proxmoxtest.VM
				f.With(func(c *pveCluster) { v = c.Machines()[0] })
				if lifetime == 0 {
					f.setHealth(v, providers.TargetUnhealthy)
				}
				for range 3 * 60 * 6 {
					time.Sleep(10 * time.Second)
					if n := f.inState(g, autoscaling.InService); n < 2 {
						t.Fatalf("%d are in service\n%s", n, f.dump())
					}
				}
				if f.stillRuns(v) {
					t.Fatalf("the machine has not left\n%s", f.dump())
				}
			})
		})
	}
}

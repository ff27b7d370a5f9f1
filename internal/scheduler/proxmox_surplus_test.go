package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

// One of two protected machines is due for replacement, and the other one uses up the surge.
func TestProxmoxOnlyAMachineOfNoUseLeavesForAProtectedSurplus(t *testing.T) {
	for name, c := range map[string]struct {
		lifetime             time.Duration
		fails, works, leaves bool
	}{
		"an unhealthy one":    {fails: true, leaves: true},
		"one that has a task": {fails: true, works: true},
		"a sound but old one": {lifetime: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g := f.group("web", 2, func(s *autoscaling.GroupSpec) {
					withCheckedPool(s)
					s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 110}
					s.NewInstancesProtected = true
					s.MaxInstanceLifetime = c.lifetime
				})
				f.serves(g, 2)
				f.setDesired("web", 1)
				for _, i := range f.instances(g) {
					if c.works {
						f.protectFor(i.ID, new(3*time.Hour))
					}
				}
				var v *proxmoxtest.VM
				f.With(func(c *pveCluster) { v = c.Machines()[0] })
				if c.fails {
					f.setHealth(v, providers.TargetUnhealthy)
				}
				time.Sleep(2 * time.Hour)
				if hasLeft := !f.stillRuns(v); hasLeft != c.leaves || f.launched(g) != 2 {
					t.Fatalf("the machine has left: %t\n%s", hasLeft, f.dump())
				}
			})
		})
	}
}

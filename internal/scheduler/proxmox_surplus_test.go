package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control/controltest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

func TestProxmoxProtectedSurplusBlocksNoReplacement(t *testing.T) {
	for name, c := range map[string]struct {
		lifetime time.Duration
		most     int32
		least    int // in service
	}{
		"for health":               {most: 5, least: 3},
		"for health above maxSize": {most: 2, least: 2},
		"for age":                  {lifetime: 2 * time.Hour, most: 5, least: 3},
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g := f.group("web", 3, func(s *autoscaling.GroupSpec) {
					withCheckedPool(s)
					s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 110}
					s.NewInstancesProtected = true
					s.MaxInstanceLifetime = c.lifetime
				})
				f.serves(g, 3)
				f.setDesired("web", 2)
				f.must(func(tx *fsm.Tx) error {
					_, err := f.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, webGroup, func(s *autoscaling.GroupSpec) { s.Max = c.most }))
					return err
				})
				var v *proxmoxtest.VM
				f.With(func(c *pveCluster) { v = c.Machines()[0] })
				if c.lifetime == 0 {
					f.setHealth(v, providers.TargetUnhealthy)
				}
				for range 3 * 60 * 6 {
					time.Sleep(10 * time.Second)
					if n := f.inState(g, autoscaling.InService); n < c.least {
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

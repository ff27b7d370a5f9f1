package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func TestProxmoxRefillsTheRoomOfFinishedMachines(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		f.With(func(c *pveCluster) {
			for _, node := range c.Nodes {
				node.MemoryMiB = 600 // for one machine
			}
		})
		g := f.group("web", 6, func(s *autoscaling.GroupSpec) {
			s.SingleUse = true
			s.MaxInstanceLifetime = 24 * time.Hour
		})
		time.Sleep(40 * time.Minute)
		f.With(func(c *pveCluster) {
			for _, v := range c.Machines() {
				v.PowerOff()
			}
		})
		time.Sleep(3 * time.Minute)
		v := f.View()
		if v.Group(g).Uses().Finished != 3 || v.Counts(g).Serving != 3 {
			t.Errorf("%d machines have finished and %d serve, want three of each", v.Group(g).Uses().Finished, v.Counts(g).Serving)
		}
	})
}

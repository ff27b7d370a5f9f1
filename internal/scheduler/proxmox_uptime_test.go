package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

func TestProxmoxMachineThatEndsJustBeforeItsMinUptimeHasFailed(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		f.With(func(c *pveCluster) {
			c.OnBoot = func(v *proxmoxtest.VM) {
				time.AfterFunc(28*time.Second, func() { f.With(func(*pveCluster) { v.PowerOff() }) })
			}
		})
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
			s.SingleUse = true
			s.MaxInstanceLifetime = 24 * time.Hour
			s.MinUptime = new(30 * time.Second)
		})
		time.Sleep(10 * time.Minute)
		if f.launched(g) < 5 || strings.Contains(f.story(0), "IN_SERVICE") {
			t.Errorf("want five or more launches that all fail\n%s", f.dump())
		}
	})
}

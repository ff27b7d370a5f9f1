package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func TestProxmoxStatisticsThatStandStillScaleOutOnlyOnce(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 4, func(s *autoscaling.GroupSpec) { s.Max = 30 })
		f.serves(g, 4)
		f.With(func(c *pveCluster) {
			for _, v := range c.Machines() {
				v.CPU = 0.75
			}
		})
		time.Sleep(2 * time.Minute)
		rule := tracks(50, false)
		rule.TargetTracking.Metric = providerCPU
		f.createRule("web", "cpu", rule)
		f.eventually(2*time.Minute, "it scales out", func() bool { return f.launched(g) > 4 })
		f.With(func(c *pveCluster) { c.StatisticsHang = true })
		time.Sleep(5 * time.Minute)
		f.wantDesired(g, 6, "while the statistics hang")
		f.With(func(c *pveCluster) {
			c.StatisticsHang = false
			for _, v := range c.Machines() {
				v.CPU = 1
			}
		})
		f.eventually(2*time.Minute, "it scales out again", func() bool { return f.launched(g) > 6 })
	})
}

package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/hetznertest"
	"github.com/asctl/as/test/tier"
)

func TestHetznerGroupFollowsItsNetworkWithoutAnyCPU(t *testing.T) {
	tier.Long(t)
	onHetzner(t, 2, func(_ *testing.T, f hetznerFixture) {
		f.api.With(func(p *hetznertest.Project) {
			p.CPU = nil
			p.NetworkOut = func(s *hetznertest.Server, at time.Time) float64 {
				return f.average(s, at) / float64(s.ServerType.Cores)
			}
		})
		rule := tracks(50, false)
		rule.TargetTracking.Metric = providerCPU
		rule.TargetTracking.Metric.Name = autoscaling.MetricNetworkOut
		f.load(190, time.Minute)
		f.createRule("web", "traffic", rule)
		f.reaches(190, 3*time.Minute, 4, 5)
		f.failOver()
		f.reaches(30, 30*time.Minute, 1, 1)
	})
}

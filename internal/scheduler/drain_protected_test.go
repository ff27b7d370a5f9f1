package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/sys/bubble"
)

func TestForcedDrainReplacesProtectedInstancesOnce(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{"h1": {Zone: "default", Instances: 9}, "h2": {Zone: "default", Instances: 9}})
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 4, func(s *autoscaling.GroupSpec) {
			s.Maintenance = autoscaling.DefaultGroupSpec().Maintenance
			s.NewInstancesProtected = true
		})
		f.eventually(time.Minute, "four are in service", func() bool { return f.inState(g, autoscaling.InService) == 4 })
		f.drain("h1", func(r *control.DrainHostRequest) { r.Force = true })
		time.Sleep(10 * time.Minute)
		if got := f.onHosts(); got != "map[h2:4]" || f.launched(g) != 6 {
			t.Errorf("they are on %s, after %d launches", got, f.launched(g))
		}
	})
}

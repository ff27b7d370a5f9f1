package control_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control/controltest/story"
)

func TestThePortOfAPoolCounts(t *testing.T) {
	s := sleepy{story.After("configuration web; group web min=0 max=5 configuration=web")}
	s.Platform.Pools["haproxy/web"] = assess.PoolStatus{HasHealthCheck: true, CannotHold: true, Port: 8080}
	usePool := func(g *autoscaling.GroupSpec) {
		g.Balancers = []autoscaling.BalancerRef{{Provider: "haproxy", Pool: "web", Weight: 1}}
	}

	s.Platform.Endpoints = true
	wantRefusal(t, s.edit(usePool), "port 8080 must be one of the ports of configuration web")
	s.Platform.Endpoints = false
	wantRefusal(t, s.edit(func(g *autoscaling.GroupSpec) {
		usePool(g)
		g.WarmPool = &autoscaling.WarmPoolSpec{Size: 1, Mode: autoscaling.ParkStopped}
	}), "the warm pool has no port")
	wantRefusal(t, s.edit(usePool), "")
}

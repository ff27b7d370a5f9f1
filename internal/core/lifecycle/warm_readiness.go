package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// ReasonReadinessUnknown is the reason of the condition WARM_POOL_SHORT while the pool LacksReadiness, and its provider
// needs that.
const ReasonReadinessUnknown = "READINESS_UNKNOWN"

// LacksReadiness reports whether the group has a warm pool, and would park a new machine as soon as it runs: it has no
// probe, no load balancer and no launch hook.
func LacksReadiness(r fsm.Reader, g *autoscaling.Group) bool {
	return ParksUnchecked(g) && CountLaunchHooks(r, g.UID) == 0
}

// ParksUnchecked reports whether the group has a warm pool whose new instances pass no check.
func ParksUnchecked(g *autoscaling.Group) bool {
	return g.HasWarmPool() && !Probes(g) && len(g.Balancers) == 0
}

// CountLaunchHooks returns how many launch hooks the group has.
func CountLaunchHooks(r fsm.Reader, group autoscaling.UID) (n int) {
	for h := range r.LifecycleHooks(group) {
		if h.Transition == autoscaling.TransitionLaunching {
			n++
		}
	}
	return n
}

package assess

import (
	"iter"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// A warm pool holds instances that are launched in advance and parked until the group resumes them. This file tells when such an
// instance is ready to be parked, and which launches use the pool.

// CompletesWave reports whether the group's next launch belongs to a wave of its refresh. It neither takes from the warm
// pool nor fills it.
func CompletesWave(g *autoscaling.Group) bool { return g.Refresh != nil && g.Refresh.Owed > 0 }

// readinessProbe checks the port of the first balancer of a group without a probe, since the balancers do not see an
// instance that is launched for the warm pool.
var readinessProbe = autoscaling.Probe{Interval: 100 * time.Millisecond, Timeout: time.Second}

// ProbeOf returns the probe that checks the instance, or nil. The result must not be changed.
func ProbeOf(g *autoscaling.Group, i *autoscaling.Instance) *autoscaling.Probe {
	switch g = g.For(i); {
	case Probes(g):
		return g.HealthCheck.Probe
	case g != nil && i.Warm && len(g.Balancers) > 0:
		return &readinessProbe
	}
	return nil
}

// ReasonModeLacking is the reason of the condition WARM_POOL_SHORT while the provider lacks the pool's mode.
const ReasonModeLacking = "MODE_UNSUPPORTED"

// ReasonWarmRemoved is its reason while requests keep removing the pool's new machines.
const ReasonWarmRemoved = "MACHINES_REMOVED"

// firstReady returns when the launch of an instance ended, in service or before it was parked.
func firstReady(line autoscaling.Timeline) (at autoscaling.Time, ok bool) {
	for e := range line.All() {
		if EntersService(e) || e.State == autoscaling.Parking {
			return e.Time, true
		}
	}
	return 0, false
}

// LaunchCandidates returns live instances, among them those that the activity has launched or lists as resumed.
func LaunchCandidates(r fsm.Reader, a *autoscaling.Activity) iter.Seq[*autoscaling.Instance] {
	return func(yield func(*autoscaling.Instance) bool) {
		for _, id := range a.Resumed {
			if i := r.Instance(a.Group, id); i != nil && !i.State.Final() && i.CreateTime < a.StartTime && !yield(i) {
				return
			}
		}
		r.InstancesSince(a.Group, a.StartTime)(yield)
	}
}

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

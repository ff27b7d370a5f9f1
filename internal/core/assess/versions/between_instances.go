package versions

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// replacingKinds are the activities that may remove an instance ahead of its successor.
var replacingKinds = []autoscaling.ActivityKind{autoscaling.Replace, autoscaling.Refresh, autoscaling.Remove, autoscaling.Detach}

// IsBetweenInstances reports whether a group without an instance in service only waits for the successor of a sound one.
// It then has a version that works, so a new one gets a canary.
func IsBetweenInstances(r fsm.Reader, g *autoscaling.Group) bool {
	if g.Desired == 0 {
		return false
	}
	if AwaitsRestart(r, g) {
		return true
	}
	for i := range r.Instances(g.UID) {
		if hasGivenWay(r, g, i) {
			return true
		}
	}
	for i := range r.FinalInstances(g.UID) { // the newest first
		if wasCancelled := !i.Served && i.Failure() == ""; !wasCancelled {
			return hasGivenWay(r, g, i)
		}
	}
	return false
}

// hasGivenWay reports whether the instance has left service without a fault, and no other version was deployed since.
func hasGivenWay(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	hasFinished := len(g.Balancers) == 0 && assess.HasFinished(i.UnhealthyReason())
	isBroken := i.Health == autoscaling.HealthUnhealthy && !hasFinished
	if !i.Served || isBroken {
		return false
	}
	if g.Refresh.Is(autoscaling.RefreshSuccessful) {
		if deployed := MatchVersion(r, g.Refresh.Target.Digest); !deployed.Matches(i) {
			return false
		}
	}
	a := r.Activity(i.Leaving)
	isReplaced := a != nil && slices.Contains(replacingKinds, a.Kind)
	standsBy := i.State == autoscaling.EnteringStandby || i.State == autoscaling.Standby
	return isReplaced || standsBy || i.IsSetAside()
}

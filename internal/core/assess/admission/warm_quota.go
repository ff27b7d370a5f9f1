package admission

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Instances in warm pools count against a namespace's quota. This file picks those that are removed so that a launch fits.

// WarmInQuota returns warm instances of the namespace whose removal lets the group launch up to n instances, if the quota
// allows none now. Those that are leaving already are used first, and are among them.
func WarmInQuota(r fsm.Reader, g *autoscaling.Group, n int32) []*autoscaling.Instance {
	if !r.HasWarmGroups() || RoomInQuota(r, g) > 0 || assess.HasCondition(g, autoscaling.ConditionProviderDown) {
		return nil
	}
	found := warmOfNamespace(r, g.Namespace)
	limit, _ := r.Namespace(g.Namespace).Quota(autoscaling.QuotaInstances)
	over := int(UsedQuota(r, g) - limit)
	if len(found) <= over {
		return nil
	}
	return found[:min(len(found), over+int(n))]
}

// WarmToPreempt returns the warm instances that give way to up to n of the launches, if the quota allows none now. The
// hosts come first: a group without a host could not use the quota.
func (s Start) WarmToPreempt(n int32) []*autoscaling.Instance {
	inQuota := WarmInQuota(s.r, s.g, n)
	if len(inQuota) == 0 || s.v == nil {
		return nil
	}
	if s.hasRoomOn(s.Hosts()) || s.Yield(1, nil).isFound() {
		return inQuota
	}
	return nil
}

// warmOfNamespace returns the instances of its warm pools that are leaving, and then those that may be removed.
func warmOfNamespace(r fsm.Reader, namespace string) []*autoscaling.Instance {
	var leaving, staying []*autoscaling.Instance
	for owner := range r.WarmGroups() {
		for i := range r.WarmInstances(owner.UID) {
			switch {
			case i.HostLost || owner.Namespace != namespace:
			case !assess.IsStaying(i):
				leaving = append(leaving, i)
			case owner.State == autoscaling.GroupActive && !assess.Suspends(owner, autoscaling.ProcessTerminate):
				staying = append(staying, i)
			}
		}
	}
	return append(leaving, staying...)
}

package admission

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// ObstacleToRestart returns an instance of the group that must not stop, or would get no successor, and why; or nothing.
// A job in an instance is left to the caller, which may wait for it.
func ObstacleToRestart(r fsm.Reader, g *autoscaling.Group) (autoscaling.InstanceID, string) {
	for i := range r.Instances(g.UID) {
		why := DescribeLaunchHold(g).String()
		switch {
		case assess.Suspends(g, autoscaling.ProcessTerminate):
			why = note.TheProcessIsSuspended(autoscaling.ProcessTerminate).String()
		case disruption.Decide(r, g, i, disruption.WriterStop, autoscaling.Never).Action == disruption.Skip:
			why = "it is protected"
		case i.State == autoscaling.Standby, i.Origin == autoscaling.OriginAttached:
			why = "it is attached or on standby"
		}
		if why != "" && assess.IsStaying(i) && !assess.AwaitsMachine(i) {
			return i.ID, why
		}
	}
	return "", ""
}

// CanReturnTo reports whether the successor of the group's only instance would start on its host.
func CanReturnTo(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, h *autoscaling.Host) bool {
	limit, isLimited := r.Namespace(g.Namespace).Quota(autoscaling.QuotaInstances)
	if isLimited && r.ExistingInstances(g.Namespace) > limit {
		return false
	}
	uncordoned := *h
	uncordoned.Cordoned = false
	return DecideVolumes(r, g, v).Allows(h) && canStayOn(r, g, v, &uncordoned) && PreDeployBarrier(r, g) == nil
}

package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// RecentChanges returns the provider's instances whose machines may have been created, started, attached or deleted after
// the time since. Deletions come first, because a platform may have given their ids to later machines.
func RecentChanges(r fsm.Reader, provider string, since autoscaling.Time) (changes []providers.RecentChange) {
	for g := range r.Groups("") {
		for i := range r.FinalInstances(g.UID) { // the newest first
			if i.EndTime < since {
				break
			}
			if i.Provider == provider && i.HasMachine() && !i.Released {
				changes = append(changes, providers.RecentChange{Instance: string(i.ID), MachineID: i.MachineID, IsDeleted: true})
			}
		}
	}
	for g := range r.LiveGroups() {
		for i := range r.InstancesAndJobs(g.UID) {
			if i.Provider == provider && mayBeNew(i, since) {
				changes = append(changes, providers.RecentChange{Instance: string(i.ID), MachineID: i.MachineID, HasRun: hasRun(r, i)})
			}
		}
	}
	return changes
}

func mayBeNew(i *autoscaling.Instance, since autoscaling.Time) bool {
	switch {
	case i.State == autoscaling.Initial, i.Origin == autoscaling.OriginAttached && !i.Adopted:
		return false
	case i.Served && i.State != autoscaling.InService && !i.State.Launching():
		return assess.ServedAt(i) >= since
	}
	return i.State.Launching() || i.StateTime >= since // also one that returns from standby or the warm pool
}

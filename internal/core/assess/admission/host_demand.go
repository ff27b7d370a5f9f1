package admission

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A host group rents hosts for the instances that other groups lack, so it has to predict whether those will fit on the present
// hosts. That depends on how urgent each launch is (see startRule), and this file counts the launches of each kind. The first
// instance of a group, and one that restarts in a place that its group has kept, need only room for their limits. Others up to
// the group's growth threshold (its floor or, behind a balancer, the capacity that has served) must also fit beside the memory
// in use. The rest is growth, which must leave room for all that groups need and keep.

// InstancesBeforeGrowth returns how many instances the group can launch before a launch counts as growth: those that bring
// it to its growth threshold, or that a refresh has removed and not yet replaced.
func InstancesBeforeGrowth(r fsm.Reader, g *autoscaling.Group) int32 {
	short := max(0, assess.GrowthThreshold(r, g)-assess.StayingCapacity(r, g))
	if assess.CompletesWave(g) {
		short = max(short, g.Refresh.Owed)
	}
	return assess.InstancesFor(r, g, short)
}

// InstancesAtOnce returns how many of the group's next launches need only room for their limits, at the latest when the
// instances that are leaving are gone: one for each place that it keeps on an open host, less the instances that it has. Its
// first instance needs no such place, unless a drain has stopped the group for a reboot.
func InstancesAtOnce(r fsm.Reader, g *autoscaling.Group) int32 {
	places := int32(0)
	for _, place := range keptPlaces(g) {
		if h := r.Host(place.Provider, place.Host); h != nil && h.IsOpen() {
			places += int32(place.Size().Instances)
		}
	}
	if !wasStoppedForReboot(r, g) {
		places = max(places, 1)
	}
	return max(0, places-assess.InstancesFor(r, g, assess.RecordedCapacity(r, g.UID)-r.Counts(g.UID).Lost))
}

// UnusedPlaces returns, by the id of the host, the limits that a group that is not exclusive keeps on the provider and does not
// use now.
func UnusedPlaces(r fsm.Reader, g *autoscaling.Group, provider string) map[string]autoscaling.Resources {
	found := map[string]autoscaling.Resources{}
	for key, unused := range unusedPlaces(r, g) {
		if key.provider == provider && g.Reservation == nil {
			found[key.id] = unused
		}
	}
	return found
}

// IsGrowth reports whether the launch has to leave room for all that groups need and keep.
func (s Start) IsGrowth() bool { return s.startRule == growth }

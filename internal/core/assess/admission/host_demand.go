package admission

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// This file tells a host group, which rents hosts, under which rules (see startRule) a group's next launches are placed.

// InstancesBeforeGrowth returns how many instances the group can launch before a launch counts as growth: those that bring
// it to its growth threshold, or that a refresh has removed and not yet replaced.
func InstancesBeforeGrowth(r fsm.Reader, g *autoscaling.Group) int32 {
	short := max(0, assess.GrowthThreshold(r, g)-assess.StayingCapacity(r, g))
	if assess.CompletesWave(g) {
		short = max(short, g.Refresh.Owed)
	}
	return assess.InstancesFor(r, g, short)
}

// InstancesAtOnce returns how many of the group's next launches start wherever their limits fit, at the latest when the
// instances that are leaving are gone.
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

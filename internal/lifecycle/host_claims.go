package lifecycle

import (
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// This file has what a host group asks about growth and kept room, and what a group does while a host is emptied.

// InstancesBeforeGrowth returns how many of the group's next launches, for the missing capacity, are no growth.
func InstancesBeforeGrowth(r fsm.Reader, g *autoscaling.Group, missing int32) int32 {
	return instancesFor(r, g, max(0, min(missing, capacityBeforeGrowth(r, g))))
}

// UnusedPlaces yields, by the id of the host, the room that a group that is not exclusive keeps on the provider and
// does not use now. It is the group's part of HostRoom.Kept, without its need.
func UnusedPlaces(r fsm.Reader, g *autoscaling.Group, provider string) iter.Seq2[string, autoscaling.Resources] {
	return func(yield func(string, autoscaling.Resources) bool) {
		if g.Reservation != nil {
			return
		}
		for _, place := range keptPlaces(g) {
			unused := unusedPart(r, g, &place)
			if place.Provider == provider && unused.Instances > 0 && !yield(place.Host, unused) {
				return
			}
		}
	}
}

// isBeingEmptied reports whether the host is drained only because its host group could do without it.
func isBeingEmptied(h *autoscaling.Host) bool {
	return h != nil && h.Bought.Emptying && !h.Bought.Leaving
}

// hasToEmptyHost reports whether the group has an instance on such a host.
func hasToEmptyHost(r fsm.Reader, g *autoscaling.Group) bool {
	return slices.ContainsFunc(slices.Collect(r.HostsOfGroup(g.UID)), isBeingEmptied)
}

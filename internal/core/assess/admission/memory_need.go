package admission

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// MemoryNeedOf returns the MiB that an instance of the version counts with in the sum of needs: the group's reservation,
// or else the version's measured need. That is 0 for a version with a limit, for nil, and if neither is known. A reservation
// counts with at least the group's highest use, or instances would leave an overfull host and return to it.
// isUnmeasured reports that the group has neither, and that its provider will measure it.
func MemoryNeedOf(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (mib int32, isUnmeasured bool) {
	switch {
	case v == nil, v.Template.MemoryMiB > 0:
		return 0, false
	case g.MemoryReservationMiB > 0:
		return max(g.MemoryReservationMiB, highestUse(r, g), versions.StarvedNeed(g, v)), false
	case MeasuredNeed(g, v) != nil:
		return max(MeasuredNeed(g, v).MiB, versions.StarvedNeed(g, v)), false
	}
	return versions.StarvedNeed(g, v), r.MeasuresMemory(v.Template.Provider)
}

// highestUse returns the most MiB that an instance of the group uses now.
func highestUse(r fsm.Reader, g *autoscaling.Group) (mib int32) {
	for h := range r.HostsOfGroup(g.UID) {
		if !h.IsSilent() {
			mib = max(mib, r.HostMemory(h.Provider, h.ID).HighestOf(g.UID))
		}
	}
	return mib
}

// MeasuredNeed returns the measured need of a version of the group, or nil if none applies to it.
func MeasuredNeed(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.MemoryNeed {
	if g.MemoryNeed == nil || v == nil || v.Template.MemoryMiB > 0 || g.MemoryNeed.Provider != v.Template.Provider {
		return nil
	}
	return g.MemoryNeedFor(v.Digest)
}

// NeededOnHost returns the MiB that the instances on the host count with in the sum of needs.
func NeededOnHost(r fsm.Reader, h *autoscaling.Host) (mib int64) {
	for g := range r.LiveGroups() {
		if need := countedNeed(r, g); need > 0 {
			_, own := r.HostUse(g.UID, h.Provider, h.ID)
			mib += need * own.Instances
		}
	}
	return mib
}

// countedNeed returns the MiB that each live instance of the group counts with in the sum of needs.
func countedNeed(r fsm.Reader, g *autoscaling.Group) int64 {
	if g.MemoryNeed == nil && g.MemoryReservationMiB == 0 && g.StarvedStart == nil { // spares the lookup of the version
		return 0
	}
	return needOf(r, g, assess.ConfigurationOf(r, g))
}

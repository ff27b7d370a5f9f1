package lifecycle

import (
	"math"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// Growth is a launch that takes a group beyond its min_size, beyond one instance, and beyond what it has had in service
// since its desired capacity last fell. Only growth has to leave room for what other groups need and keep. Replacements
// that are launched first, and jobs, add no capacity, and never ask.

// GrowthThreshold returns the capacity from which a further launch of the group is growth. In a host group, it is at
// least the desired capacity.
func GrowthThreshold(r fsm.Reader, g *autoscaling.Group) int32 {
	return max(g.Min, 1, servedCapacity(r, g))
}

// IsGrowth reports whether the next launch that adds capacity to the group is growth.
func IsGrowth(r fsm.Reader, g *autoscaling.Group) bool { return capacityBeforeGrowth(r, g) == 0 }

// capacityBeforeGrowth returns how much the group can launch that is no growth.
func capacityBeforeGrowth(r fsm.Reader, g *autoscaling.Group) int32 {
	if owesCapacity(g) || g.HostGroup != nil {
		return math.MaxInt32
	}
	return max(0, GrowthThreshold(r, g)-recordedCapacity(r, g.UID))
}

// recordedCapacity returns the standing capacity without what is still to be launched.
func recordedCapacity(r fsm.Reader, group autoscaling.UID) int32 {
	return StandingCapacity(r, group) - r.Counts(group).ToLaunch
}

// servedCapacity returns the most that the group has had in service since desired last fell. A group without a
// footprint may have had all of it.
func servedCapacity(r fsm.Reader, g *autoscaling.Group) int32 {
	if g.Footprint == nil {
		return g.Desired
	}
	serving := min(r.Counts(g.UID).Serving, recordedCapacity(r, g.UID)) // a canary and its instance count once
	return min(g.Desired, max(g.Footprint.Capacity, serving))
}

// wantsToGrow reports whether the group lacks capacity, and its next launch is growth.
func wantsToGrow(r fsm.Reader, g *autoscaling.Group) bool {
	return recordedCapacity(r, g.UID) < g.Desired && IsGrowth(r, g)
}

// IsGrowthRefused reports whether the group lacks capacity only because of the room that growth leaves for others.
// Nothing else of the group waits for that capacity.
func IsGrowthRefused(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	return wantsToGrow(r, g) && fitsOnlyByLimits(r, g, now)
}

// fitsOnlyByLimits reports whether a host would take a repair of the group, and none takes its growth.
func fitsOnlyByLimits(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	v := ConfigurationOf(r, g)
	if v == nil {
		return false
	}
	zones := launchPlacements(r, g, v, now).zones
	if slices.ContainsFunc(zones, hostsForGrowth(r, g, v, now).HaveRoom) {
		return false
	}
	return slices.ContainsFunc(zones, hostsFor(r, g, v, now, nil).HaveRoom)
}

// DescribeNoRoomToGrow returns why no host takes growth of the group although its limits would fit; else "".
func DescribeNoRoomToGrow(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) note.Note {
	if !fitsOnlyByLimits(r, g, now) {
		return ""
	}
	v := ConfigurationOf(r, g)
	room := RoomFor(r, g)
	limits := hostsFor(r, g, v, now, nil)
	full := describeHosts(r, v, launchPlacements(r, g, v, now).zones, func(h *autoscaling.Host) note.Note {
		if limits.Has(h.Zone, h.ID) {
			return room.obstacleToGrowth(h, v)
		}
		return obstacleOnHost(r, h, g, v, now)
	})
	switch need, _ := MemoryNeedOf(r, g, v); {
	case need == 0:
		return full
	case g.MemoryReservationMiB > 0:
		return note.SizeIsReserved(full, need)
	default:
		return note.SizeIsMeasured(full, need)
	}
}

// refusedGrowth returns the room of others as an obstacle, and says what a host group does about it.
func refusedGrowth(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *Obstacle {
	if !wantsToGrow(r, g) {
		return nil
	}
	full := DescribeNoRoomToGrow(r, g, now)
	if full == "" {
		return nil
	}
	switch hosts, obstacle := hostProspect(r, g, ConfigurationOf(r, g), now); {
	case hosts == nil:
	case obstacle == "":
		return &Obstacle{Kind: ByHostForGrowth, Why: note.HostIsComing(hosts.ID), Wake: now.Add(HostsInterval)}
	default:
		full = note.NoHostBought(full, hosts.ID, obstacle)
	}
	return &Obstacle{Kind: ByNeighbours, Why: full, Wake: now.Add(RoomInterval)}
}

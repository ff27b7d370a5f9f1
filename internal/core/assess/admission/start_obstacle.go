package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// This file tells the user why no host takes a launch, and tells the caller whether room is on its way. It is on its way if other
// instances leave for the launch (ByFreedRoom), or a host group rents a host (ByComingHost). Both count only for a launch that
// could then begin: its quota has room, and it is a job or its group is active. Otherwise the obstacle is ByFullHosts, or
// ByVolume if a volume restricts the hosts.

// Obstacle returns why no host takes the launch; nil if a host does, or the provider has no hosts.
func (s Start) Obstacle() *assess.Obstacle {
	full := s.DescribeLack()
	if full == "" {
		return nil
	}
	mayWait := (s.g.State == autoscaling.GroupActive || s.job != nil) && RoomInQuota(s.r, s.g) > 0
	if mayWait {
		if y := s.Yield(1, nil); y.isFound() {
			return &assess.Obstacle{Kind: assess.ByFreedRoom, Why: note.RoomIsFreed(y.Places[0].Host), Wake: s.now.Add(assess.HostsInterval)}
		}
	}
	switch hosts, why := s.hostProspect(); {
	case hosts == nil:
		return s.lack(full)
	case why != "":
		return s.lack(note.NoHostBought(full, hosts.ID, why))
	case mayWait:
		return &assess.Obstacle{Kind: assess.ByComingHost, Why: note.HostIsComing(hosts.ID), Wake: s.now.Add(assess.HostsInterval)}
	default:
		return s.lack(note.HostIsComing(hosts.ID))
	}
}

// LackOfRoom returns the reached quota or the full hosts as an obstacle, even if room is on its way; or nil.
func (s Start) LackOfRoom() *assess.Obstacle {
	if o := reachedQuota(s.r, s.g, s.now); o != nil {
		return o
	}
	return s.lack(s.DescribeLack())
}

// lack returns the obstacle for why, which says that no host takes the launch, or is "".
func (s Start) lack(why note.Note) *assess.Obstacle {
	if why == "" {
		return nil
	}
	kind := assess.ByFullHosts
	if DecideVolumes(s.r, s.g, s.v).Volume != "" {
		kind = assess.ByVolume
	}
	return &assess.Obstacle{Kind: kind, Why: why, Wake: s.now.Add(assess.RoomInterval)}
}

// LackOfHosts is the obstacle of the group's next launch.
func LackOfHosts(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	return NextStart(r, g, now).Obstacle()
}

// IsOutOfRoom reports whether the group is below its desired capacity, the hosts are full, and no room is on its way. That may
// last, so the group's deploys and replacements do not wait for the missing capacity.
func IsOutOfRoom(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	return assess.RecordedCapacity(r, g.UID) < g.Desired && LackOfHosts(r, g, now).Is(assess.ByFullHosts)
}

// DescribeLack returns why no host takes the launch, in the zones that it may use; else "".
func (s Start) DescribeLack() note.Note {
	if s.v == nil || s.hasRoomOn(s.Hosts()) {
		return ""
	}
	room := RoomFor(s.r, s.g, s.now)
	byLimits := s.demand()
	byLimits.Beside = placement.BesideLimits
	short := map[string]note.Note{}
	for _, h := range s.eligibleHosts() {
		if host := s.host(room, h); byLimits.Admits(&host) && slices.ContainsFunc(s.zones(), h.IsIn) {
			short[h.ID] = s.describeShortHost(room, h, host)
		}
	}
	if pinned := describeVolumeWait(s.r, s.g, s.v, s.now); pinned != "" && len(short) == 0 {
		return pinned
	}
	full := describeHosts(s.r, s.v, s.zones(), func(h *autoscaling.Host) note.Note {
		if why, isShort := short[h.ID]; isShort {
			return why
		}
		return obstacleOnHost(s.r, h, s.g, s.v, s.now)
	})
	switch need := needOf(s.r, s.g, s.v); {
	case need == 0, len(short) == 0:
		return full
	case s.g.MemoryReservationMiB == 0:
		return note.SizeIsMeasured(full, need)
	case need > int64(s.g.MemoryReservationMiB):
		return note.SizeIsUsed(full, need, s.g.MemoryReservationMiB)
	default:
		return note.SizeIsReserved(full, need)
	}
}

// describeShortHost returns why a host does not take the launch although its resource limits fit. Either memory is really
// missing, or the room is reserved: for a deploy's extra instance, for a launch to which others gave way, or for a group's
// restart.
func (s Start) describeShortHost(room *Room, h *autoscaling.Host, host placement.Host) note.Note {
	demand := s.demand()
	demand.Place(&host)
	fitsKept := host.Capacity.Hold(host.Load.Total(host.Taken, placement.BesideNeeds))
	host.Load.Kept = placement.Size{} // reserved room is not missing memory
	missing := host.Load.MissingMiB(host.Capacity, host.Taken, min(s.beside, placement.BesideNeeds))
	switch keeper := room.loadOn(h).keeper; {
	case missing > 0:
		return note.HostLacksMemory(h.ID, missing)
	case fitsKept:
		return note.HostKeptToDeploy(h.ID, nameFor(s.g, room.secondPlaceOn(h).site))
	case len(keeper.FreedPlaces) > 0:
		return note.HostKeptForLaunch(h.ID, nameFor(s.g, keeper))
	default:
		return note.HostKeptToRestart(h.ID, nameFor(s.g, keeper))
	}
}

// nameFor returns the id of the other group for a message about g. It returns "" for a group of another namespace, whose
// name the users of g must not learn.
func nameFor(g, other *autoscaling.Group) string {
	if other == nil || other.Namespace != g.Namespace {
		return ""
	}
	return other.ID
}

package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// Containers without a memory limit can outgrow their host, and the kernel then kills processes. This file chooses instances to
// remove from such an overfull host, among those that may give way (see give_way.go). There are two occasions: the host reports
// memory pressure, or an urgent launch has started on it without waiting for room. A container's use is its measured memory, and
// its need is the memory that it is expected to use.

// IsUnderPressure reports whether one of the group's hosts is short of memory.
func IsUnderPressure(r fsm.Reader, g *autoscaling.Group) bool {
	return assess.HasInstanceOn(r, g, func(h *autoscaling.Host) bool { return h.MemoryPressure })
}

// YieldToPressure returns the group's instances that leave hosts under memory pressure. Its own instances count with the higher
// of their need and their use, and those of other groups with their use. Instances leave until that sum fits. So a group loses
// no instance for memory that another group's container is measured not to use. One without a reading counts with its need.
func YieldToPressure(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, answers disruption.Answers) (found Yield) {
	room := RoomFor(r, g, now)
	y := newYielders(room, answers)
	for h := range r.HostsOfGroup(g.UID) {
		if !h.MemoryPressure || h.IsSilent() {
			continue
		}
		host := room.host(h)
		for i := range r.InstancesOnHost(h.Provider, h.ID) {
			switch s := room.shareOf(i); {
			case !assess.IsStaying(i):
				s.addTo(&host, -1)
			case i.Group == g.UID:
				host.Load.UseMiB += s.needMiB - s.useMiB
			}
		}
		if holdsItsUse(&host) {
			continue
		}
		spare, isKnown := y.spare[g.UID]
		y.add(g, func(i *autoscaling.Instance) bool {
			return i.Provider == h.Provider && i.Host == h.ID && assess.IsStaying(i)
		})
		if isKnown { // add has reset what the group can spare above its floor, but an earlier host has taken part of that
			y.spare[g.UID] = spare
		}
		// The host counts these instances with their need, so removing one has to free that much.
		for n := range y.byHost[h.ID] {
			c := &y.byHost[h.ID][n]
			c.share.useMiB = c.share.needMiB
		}
		chosen, _ := y.choose(host, holdsItsUse)
		found.Instances = append(found.Instances, y.take(&host, chosen)...)
	}
	found.AwaitsAnswers = y.awaitsAnswers
	return found
}

// holdsItsUse reports whether the host has the memory that its containers use. Their limits alone may exceed its capacity, as
// when the host has shrunk, and nobody is removed for that. So the host fails only if it lacks more with the use counted than
// with the limits alone.
func holdsItsUse(h *placement.Host) bool {
	return h.Load.MissingMiB(h.Capacity, h.Taken, placement.BesideUse) <= h.Load.MissingMiB(h.Capacity, h.Taken, placement.BesideLimits)
}

// YieldToStarted returns who has to give way after the group's instances have started. A repair or a first instance starts at
// once, before others have left the room that the group has reserved in FreedPlaces. If the host of such a place lacks the
// memory in use, instances leave it, but only if that ends the shortage.
func YieldToStarted(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, answers disruption.Answers) (found Yield) {
	s := newStart(r, g, now, withinFloor)
	room := RoomFor(r, g, now)
	var y *yielders
	for n, place := range g.FreedPlaces {
		h := r.Host(place.Provider, place.Host)
		isRepeated := slices.IndexFunc(g.FreedPlaces, func(p autoscaling.Reservation) bool { return p.Host == place.Host }) < n
		if h == nil || s.v == nil || isRepeated {
			continue
		}
		host := room.host(h)
		if holdsItsUse(&host) {
			continue
		}
		if y == nil {
			y = s.newYielders(answers)
			found.AwaitsAnswers = y.awaitsAnswers
		}
		if chosen, isEnough := y.choose(host, holdsItsUse); isEnough {
			found.Instances = append(found.Instances, y.take(&host, chosen)...)
		}
	}
	return found
}

// OverfullMiB returns the memory that a host under pressure lacks, with each container at the higher of its need and its use.
// It returns 0 if an instance there is leaving or could give way: doctor reports only a shortage that AS cannot relieve.
func OverfullMiB(r fsm.Reader, h *autoscaling.Host, now autoscaling.Time) int64 {
	if !h.MemoryPressure || h.IsSilent() {
		return 0
	}
	room := RoomFor(r, &autoscaling.Group{}, now)
	y := newYielders(room, nil)
	for g := range r.LiveGroups() {
		y.add(g, func(i *autoscaling.Instance) bool { return i.Provider == h.Provider && i.Host == h.ID })
	}
	if len(y.byHost) > 0 {
		return 0
	}
	host := room.host(h)
	host.Load.Kept = placement.Size{} // room that groups have only reserved takes no memory
	return host.Load.MissingMiB(host.Capacity, host.Taken, placement.BesideNeeds)
}

package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// This file decides which instances leave an overfull host: one whose containers already use more memory than it can give.

// IsUnderPressure reports whether one of the group's hosts is short of memory.
func IsUnderPressure(r fsm.Reader, g *autoscaling.Group) bool {
	return assess.HasInstanceOn(r, g, func(h *autoscaling.Host) bool { return h.MemoryPressure })
}

// YieldToPressure returns the group's instances that leave hosts under memory pressure. The group's own instances count
// with their estimated need, and those of other groups with their actual use. Instances leave until that sum fits, so that
// one memory leak does not evict everybody.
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
		if isKnown { // add has reset the spare capacity, part of which was spent on an earlier host
			y.spare[g.UID] = spare
		}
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

// holdsItsUse reports whether the host has the memory that its containers use. A shortage that their limits alone cause,
// as on a host that has shrunk, does not count.
func holdsItsUse(h *placement.Host) bool {
	return h.Load.MissingMiB(h.Capacity, h.Taken, placement.BesideUse) <= h.Load.MissingMiB(h.Capacity, h.Taken, placement.BesideLimits)
}

// YieldToStarted returns who gives way in the group's freed places, to instances that have started there without waiting.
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

// OverfullMiB returns the memory that an overfull host lacks for the higher of need and use of its containers, if nobody on it
// is leaving or could give way; else 0.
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
	host.Load.Kept = placement.Size{}
	return host.Load.MissingMiB(host.Capacity, host.Taken, placement.BesideNeeds)
}

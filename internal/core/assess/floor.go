package assess

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// When hosts are full, not all of a group's capacity has the same claim to room. Two lines divide it. Below Floor, no instance
// is removed for another group. From GrowthThreshold on, a launch is growth, which waits until there is room to spare. The two
// differ for a group behind a balancer: its requests cannot wait in a queue, so it may also regain what it has had in service.

// Floor returns the group's min_size, and at least 1 if it wants any instance.
func Floor(g *autoscaling.Group) int32 { return min(g.Desired, max(g.Min, 1)) }

// GrowthThreshold returns the capacity from which a further launch of the group is growth. A host group never reaches it, since
// its launches add room for the others.
func GrowthThreshold(r fsm.Reader, g *autoscaling.Group) int32 {
	switch {
	case g.HostGroup != nil:
		return autoscaling.MaxSize
	case HasPool(g):
		return max(g.Min, 1, ServedCapacity(r, g))
	}
	return max(g.Min, 1)
}

// HasPool reports whether the group is behind a balancer.
func HasPool(g *autoscaling.Group) bool { return len(g.Balancers) > 0 }

// WantsToGrow reports whether the group lacks capacity, and its next launch is growth.
func WantsToGrow(r fsm.Reader, g *autoscaling.Group) bool {
	return RecordedCapacity(r, g.UID) < g.Desired && StayingCapacity(r, g) >= GrowthThreshold(r, g) && !CompletesWave(g)
}

// RecordedCapacity returns the capacity of the instances that exist, without those that are to be removed or being replaced.
func RecordedCapacity(r fsm.Reader, group autoscaling.UID) int32 {
	return StandingCapacity(r, group) - r.Counts(group).ToLaunch
}

// StayingCapacity returns the recorded capacity without the instances on silent or drained hosts. It counts towards the floor.
func StayingCapacity(r fsm.Reader, g *autoscaling.Group) int32 {
	staying := RecordedCapacity(r, g.UID)
	if !HasInstanceOn(r, g, isVacated) {
		return staying
	}
	replaced := BeingReplaced(r, g.UID)
	for i := range r.Instances(g.UID) {
		if i.Counted() && !replaced[i.ID] && isVacated(r.Host(i.Provider, i.Host)) {
			staying -= i.Capacity()
		}
	}
	return staying
}

// returnTime is how long after a host's return it may be unknown which of its instances still run.
const returnTime = 15 * time.Second

// SpareCapacity returns how much the group can give up, and surely keep its floor.
func SpareCapacity(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) int32 {
	spare := StayingCapacity(r, g) - Floor(g)
	hasReturned := func(h *autoscaling.Host) bool { return h != nil && !isVacated(h) && now < h.OpenSince.Add(returnTime) }
	if spare <= 0 || !HasInstanceOn(r, g, hasReturned) {
		return max(0, spare)
	}
	for i := range r.Instances(g.UID) {
		if h := r.Host(i.Provider, i.Host); i.Counted() && hasReturned(h) && i.CreateTime < h.OpenSince {
			spare -= i.Capacity()
		}
	}
	return max(0, spare)
}

// isVacated reports whether a group cannot count on its instances on the host, which may be nil. A host that is only being
// emptied keeps each instance until its successor serves.
func isVacated(h *autoscaling.Host) bool {
	return h != nil && (h.IsSilent() || h.Drain != nil && !IsBeingEmptied(h))
}

// IsBeingEmptied reports whether the host is drained only because its host group could do without it.
func IsBeingEmptied(h *autoscaling.Host) bool {
	return h != nil && h.Bought.Emptying && !h.Bought.Leaving
}

// HasInstanceOn reports whether the group has an instance on a host that matches.
func HasInstanceOn(r fsm.Reader, g *autoscaling.Group, matches func(*autoscaling.Host) bool) bool {
	return slices.ContainsFunc(slices.Collect(r.HostsOfGroup(g.UID)), matches)
}

// GivesWay reports whether the group's instances above its floor may be removed to make room for more urgent launches.
func GivesWay(g *autoscaling.Group) bool { return !HasPool(g) && !g.Exclusive && g.HostGroup == nil }

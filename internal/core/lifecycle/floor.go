package lifecycle

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Floor returns the group's min_size, and at least 1 if it wants any instance.
func Floor(g *autoscaling.Group) int32 { return min(g.Desired, max(g.Min, 1)) }

// GrowthThreshold returns the capacity from which a further launch of the group is growth. Behind a pool, a replacement is
// none. A host group has no growth.
func GrowthThreshold(r fsm.Reader, g *autoscaling.Group) int32 {
	switch {
	case g.HostGroup != nil:
		return autoscaling.MaxSize
	case hasPool(g):
		return max(g.Min, 1, servedCapacity(r, g))
	}
	return max(g.Min, 1)
}

func hasPool(g *autoscaling.Group) bool { return len(g.Balancers) > 0 }

// wantsToGrow reports whether the group lacks capacity, and its next launch is growth.
func wantsToGrow(r fsm.Reader, g *autoscaling.Group) bool {
	return recordedCapacity(r, g.UID) < g.Desired && stayingCapacity(r, g) >= GrowthThreshold(r, g) && !CompletesWave(g)
}

// recordedCapacity returns the standing capacity without what is still to be launched.
func recordedCapacity(r fsm.Reader, group autoscaling.UID) int32 {
	return StandingCapacity(r, group) - r.Counts(group).ToLaunch
}

// stayingCapacity returns the part of the recorded capacity that counts towards the floor.
func stayingCapacity(r fsm.Reader, g *autoscaling.Group) int32 {
	staying := recordedCapacity(r, g.UID)
	if !hasInstanceOn(r, g, isVacated) {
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

// spareCapacity returns how much the group can give up, and surely keep its floor.
func spareCapacity(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) int32 {
	spare := stayingCapacity(r, g) - Floor(g)
	hasReturned := func(h *autoscaling.Host) bool { return h != nil && !isVacated(h) && now < h.OpenSince.Add(returnTime) }
	if spare <= 0 || !hasInstanceOn(r, g, hasReturned) {
		return max(0, spare)
	}
	for i := range r.Instances(g.UID) {
		if h := r.Host(i.Provider, i.Host); i.Counted() && hasReturned(h) && i.CreateTime < h.OpenSince {
			spare -= i.Capacity()
		}
	}
	return max(0, spare)
}

// isVacated reports whether a group cannot count on its instances on the host, which may be nil.
func isVacated(h *autoscaling.Host) bool {
	return h != nil && (h.IsSilent() || h.Drain != nil && !isBeingEmptied(h))
}

// isBeingEmptied reports whether the host is drained only because its host group could do without it.
func isBeingEmptied(h *autoscaling.Host) bool {
	return h != nil && h.Bought.Emptying && !h.Bought.Leaving
}

func hasInstanceOn(r fsm.Reader, g *autoscaling.Group, matches func(*autoscaling.Host) bool) bool {
	return slices.ContainsFunc(slices.Collect(r.HostsOfGroup(g.UID)), matches)
}

// givesWay reports whether the group's instances above its floor give way.
func givesWay(g *autoscaling.Group) bool { return !hasPool(g) && !g.Exclusive && g.HostGroup == nil }

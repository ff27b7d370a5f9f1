package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/disruption"
	"github.com/asctl/as/internal/fsm"
)

var (
	needsDoNotFit = &Obstacle{Kind: ByTurn, Why: note.MoveAwaitsMemory()}
	oneAtATime    = &Obstacle{Kind: ByRemovals, Why: note.Because(note.WaitsForRemovals(), note.MemoryAllowsOne())}
)

// lackOfMemory returns why a replacement waits whose limits fit on a host, and whose need fits on none. With nil it
// starts anyway, so that no deploy and no repair is stranded.
func (p *Replacer) lackOfMemory(rule *causeRule, i *autoscaling.Instance) *Obstacle {
	if !p.planner.HasRoomOnHosts() || p.planner.hasMemoryForClaims() {
		return nil
	}
	h := p.r.Host(i.Provider, i.Host)
	switch {
	case p.cause == disruption.Drain && isBeingEmptied(h):
		return needsDoNotFit
	case isRentedAndClosed(h) && p.hasMinimumElsewhere(): // the host was rented because it fits nowhere else
		return needsDoNotFit
	case rule.isBroken:
		return nil
	case p.launched+len(p.replaced) > 0:
		return OthersGoFirst
	case p.leaving > 0, FreesRoom(p.r, p.g):
		return oneAtATime
	}
	return nil
}

func (p *Replacer) hasMinimumElsewhere() bool {
	elsewhere := recordedCapacity(p.r, p.g.UID) - capacityOnClosedRentedHosts(p.r, p.g)
	return elsewhere+int32(p.launched+len(p.replaced)) >= max(p.g.Min, 1)
}

func isRentedAndClosed(h *autoscaling.Host) bool { return h.IsBought() && !h.IsOpen() }

// capacityOnClosedRentedHosts returns the capacity that has to leave rented hosts, or may be lost with them.
func capacityOnClosedRentedHosts(r fsm.Reader, g *autoscaling.Group) (capacity int32) {
	if !slices.ContainsFunc(slices.Collect(r.HostsOfGroup(g.UID)), isRentedAndClosed) {
		return 0
	}
	for i := range r.Instances(g.UID) {
		if IsStaying(i) && !i.Warm && isRentedAndClosed(r.Host(i.Provider, i.Host)) {
			capacity += i.Capacity()
		}
	}
	return capacity
}

// hasMemoryForClaims reports whether a replacement would find its need beside the claims of all groups.
func (p *ReplacementPlanner) hasMemoryForClaims() bool {
	hosts := p.placements.hosts
	return slices.ContainsFunc(p.placements.zones, func(zone string) bool {
		return hosts.HaveRoom(zone) && hosts.MissingMiB(zone) == 0
	})
}

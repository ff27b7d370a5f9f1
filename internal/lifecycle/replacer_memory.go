package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/disruption"
	"github.com/asctl/as/internal/fsm"
)

var needsDoNotFit = &Obstacle{Kind: ByTurn, Why: note.MoveAwaitsMemory()}

// mustFindMemory reports whether the instance is replaced only on a host that has its need: it leaves a rented host
// that is being emptied, or it was above the group's minimum on one that is lost. Any other replacement starts anyway.
func (p *Replacer) mustFindMemory(i *autoscaling.Instance) bool {
	h := p.r.Host(i.Provider, i.Host)
	if !i.HostLost {
		return p.cause == disruption.Drain && isBeingEmptied(h)
	}
	if !isRentedAndSilent(h) {
		return false
	}
	elsewhere := recordedCapacity(p.r, p.g.UID) - capacityOnSilentRentedHosts(p.r, p.g)
	return elsewhere+int32(p.launched+len(p.replaced)) >= max(p.g.Min, 1)
}

func isRentedAndSilent(h *autoscaling.Host) bool { return h.IsBought() && h.IsSilent() }

// capacityOnSilentRentedHosts returns the capacity that may be lost with rented hosts.
func capacityOnSilentRentedHosts(r fsm.Reader, g *autoscaling.Group) (capacity int32) {
	if !slices.ContainsFunc(slices.Collect(r.HostsOfGroup(g.UID)), isRentedAndSilent) {
		return 0
	}
	for i := range r.Instances(g.UID) {
		if IsStaying(i) && !i.Warm && isRentedAndSilent(r.Host(i.Provider, i.Host)) {
			capacity += i.Capacity()
		}
	}
	return capacity
}

// lacksMemory reports whether a replacement's limits fit on a host, and its need fits on none.
func (p *ReplacementPlanner) lacksMemory() bool {
	hosts := p.placements.hosts
	hasMemory := slices.ContainsFunc(p.placements.zones, func(zone string) bool {
		return hosts.HaveRoom(zone) && hosts.MissingMiB(zone) == 0
	})
	return !hasMemory && p.HasRoomOnHosts()
}

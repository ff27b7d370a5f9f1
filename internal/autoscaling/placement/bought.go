package placement

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// Tier orders hosts by what their use costs. Instances go to the lowest tier that has room.
type Tier uint8

// The tiers. Hosts above TierFixed are packed, so that others can be given back.
const (
	TierFixed Tier = iota
	TierBought
	TierNeedless
	tierShort      // the use fits, but not all needs; from here on, the host that lacks the least memory comes first
	tierOverfilled // only the limits fit
)

// cheapestZones returns those of the zones whose next host is of the lowest tier. A group that names no zones fills
// one bought host after the other, so it gets that host's zone alone.
func (h *Hosts) cheapestZones(zones []string) (cheapest []string) {
	if h == nil || !h.hasTiers {
		return zones
	}
	var best *Host
	for _, zone := range zones {
		switch next := h.peek(h.source(zone)); {
		case next == nil:
		case best == nil || next.Tier < best.Tier:
			best, cheapest = next, []string{zone}
		case next.Tier > best.Tier:
		case next.Tier == TierFixed, next.Tier < tierShort && !h.demand.AnyZone:
			cheapest = append(cheapest, zone)
		case next.before(best, true):
			best, cheapest = next, []string{zone}
		}
	}
	if best == nil {
		return zones
	}
	return cheapest
}

// pickOnBought takes the candidates on bought hosts, the emptiest host first, and returns the others.
func (p *picking) pickOnBought(stage []victim) (others []victim) {
	if p.rules.BoughtUse == nil {
		return stage
	}
	use := map[autoscaling.InstanceID]int64{}
	var bought []victim
	for _, v := range stage {
		if n, isBought := p.rules.BoughtUse(v.Instance); isBought {
			bought, use[v.ID] = append(bought, v), n
		} else {
			others = append(others, v)
		}
	}
	slices.SortFunc(bought, func(a, b victim) int {
		return cmp.Or(cmp.Compare(use[a.ID], use[b.ID]), cmp.Compare(b.Host, a.Host), compareVictims(a, b))
	})
	for _, v := range bought {
		if w := v.Capacity(); w <= p.left {
			p.picked = append(p.picked, Choice{Instance: v.Instance, Why: cmp.Or(p.rules.whyGoingAnyway(v.Instance), note.OnEmptiestHost())})
			p.left -= w
			p.crowd[v.Zone] -= w
		}
	}
	return others
}

package placement

import "github.com/asctl/as/internal/autoscaling"

// Crowd is the capacity in each zone of a group.
type Crowd map[string]int32

// PickZone chooses the zone of the next launch. open lists the available zones in
// the group's order. BALANCED chooses the zone with the least capacity, PRIORITY
// the first; ties go to the earlier zone. Without an open zone the result is "".
func PickZone(policy autoscaling.ZonePolicy, open []string, crowd Crowd) string {
	return (*Hosts)(nil).PickZone(policy, open, crowd)
}

// PickZone is the function PickZone, but ties go to the zone whose next host is used least, unless the group packs.
func (h *Hosts) PickZone(policy autoscaling.ZonePolicy, open []string, crowd Crowd) string {
	if len(open) == 0 {
		return ""
	}
	open = h.cheapestZones(open)
	zone := open[0]
	if policy == autoscaling.ZonePriority {
		return zone
	}
	least, spreads := crowd[zone], h != nil && !h.demand.Pack
	var best *Host // of zone; looked up at the first tie
	for _, z := range open[1:] {
		switch n := crowd[z]; {
		case n < least:
			zone, least, best = z, n, nil
		case n == least && spreads:
			if best == nil {
				best = h.peek(zone)
			}
			if host := h.peek(z); host != nil && best != nil && host.usedLess(best) {
				zone, best = z, host
			}
		}
	}
	return zone
}

package upkeep

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// shouldRebalance reports whether the service may make the zones even now:
// zone_rebalance is on, or RebalanceGroup asked for it.
func shouldRebalance(g *autoscaling.Group) bool {
	return (g.ZoneRebalance || g.RebalanceAsked) && !assess.Suspends(g, autoscaling.ProcessZoneRebalance)
}

// defaultRebalanceDelay is the default of rebalance_delay. Maintenance often takes one host after the other, and
// without a delay each would have instances moved.
const defaultRebalanceDelay = 5 * time.Minute

// hostsSettle returns when the hosts of the group's zones have been there for long enough.
func hostsSettle(r fsm.Reader, g *autoscaling.Group) (at autoscaling.Time) {
	delay := defaultRebalanceDelay
	if g.RebalanceDelay != nil {
		delay = *g.RebalanceDelay
	}
	g = assess.WithZones(r, g)
	for h := range r.Hosts(assess.ProviderOf(r, g)) {
		if h.OpenSince != 0 && (h.Zone == "" || g.HasZone(h.Zone)) {
			at = max(at, h.OpenSince.Add(delay))
		}
	}
	return at
}

// imbalanceReason returns why uneven zones stay uneven. obstacle is what kept instances
// from moving; held describes a zone in which launches are held.
func imbalanceReason(g *autoscaling.Group, now autoscaling.Time, why, held note.Note) (reason string, message note.Note) {
	switch {
	case !g.ZoneRebalance && !g.RebalanceAsked:
		return "NOT_REBALANCED", note.RebalanceOff(held)
	case assess.Suspends(g, autoscaling.ProcessZoneRebalance):
		return "ZONE_REBALANCE_SUSPENDED", note.TheProcessIsSuspended(autoscaling.ProcessZoneRebalance)
	case now < g.RebalanceTime:
		return "BACK_OFF", note.NextRebalance(g.RebalanceTime)
	}
	return "HELD", why
}

package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// WithZones returns the group with the zones that it uses. If its only zone is the default one, and its provider has hosts
// but none there, these are the zones of all hosts. The zones of added hosts count in any case.
// The result is only read, never put: the group's field stays as it is.
func WithZones(r fsm.Reader, g *autoscaling.Group) *autoscaling.Group {
	if len(g.Zones) != 1 || g.Zones[0].Name != autoscaling.DefaultZone {
		return g
	}
	provider := ProviderOf(r, g)
	if provider == "" {
		return g
	}
	names := zonesOfHosts(r, provider)
	if len(names) == 0 || slices.Equal(names, []string{autoscaling.DefaultZone}) {
		return g
	}
	spread := *g
	spread.Zones = make([]autoscaling.Zone, len(names))
	for n, name := range names {
		spread.Zones[n].Name = name
	}
	return &spread
}

// zonesOfHosts returns the zones of a group that names none, in order. An added host takes none away.
func zonesOfHosts(r fsm.Reader, provider string) []string {
	var reported, added []string
	for h := range r.Hosts(provider) {
		zones := &reported
		if h.IsAdded() || h.IsBought() {
			zones = &added
		}
		if !h.Missing && !slices.Contains(*zones, h.Zone) {
			*zones = append(*zones, h.Zone)
		}
	}
	reportsDefault := slices.Contains(reported, "") || slices.Contains(reported, autoscaling.DefaultZone)
	addsDefault := len(reported) == 0 && slices.Contains(added, "")
	if reportsDefault || addsDefault {
		reported = append(reported[:0], autoscaling.DefaultZone)
	}
	all := slices.DeleteFunc(append(reported, added...), func(zone string) bool { return zone == "" })
	slices.Sort(all)
	return slices.Compact(all)
}

package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// This file chooses the zone and the instance type of a launch. A pair of zone and type in which launches have failed is in
// backoff for a while, and is skipped. Among the other zones, the group's zone policy chooses by the capacity that each has
// already. The launch gets the first of the configuration's types that is neither in backoff there nor too large.

// LaunchingFor returns the group from which to read the version that the activity launches. A refresh launches the version that
// it deploys, even while the group's other launches still use the old one.
func LaunchingFor(g *autoscaling.Group, a *autoscaling.Activity) *autoscaling.Group {
	if a.Kind == autoscaling.Refresh {
		return versions.AtRefreshGoal(g)
	}
	return g
}

// Placements are the zones and instance types among which a launch chooses.
type Placements struct {
	policy autoscaling.ZonePolicy
	Zones  []string                              // in the group's order, each with at least one type
	types  map[string][]autoscaling.InstanceType // by zone, in the configuration's order
	Crowd  placement.Crowd                       // the group's capacity in each zone
	Hosts  *placement.Hosts
}

// OpenPlacements returns the version's placements that are not in backoff, and not avoided for a demotion. The caller fills in
// Crowd and Hosts.
func OpenPlacements(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time) Placements {
	p := Placements{policy: g.ZonePolicy, types: map[string][]autoscaling.InstanceType{}}
	for _, z := range ZonesFor(r, g, v) {
		for _, t := range assess.TypesOf(v) {
			if !placement.BackoffHolds(g.Backoffs, v.Template.Provider, z.Name, t.Type, now) {
				p.types[z.Name] = append(p.types[z.Name], t)
			}
		}
		if len(p.types[z.Name]) > 0 {
			p.Zones = append(p.Zones, z.Name)
		}
	}
	p.demote(g, now)
	return p
}

// LaunchPlacements returns the placements that are not in backoff. If there are none, it returns all, and the instances wait
// for the backoff to end.
func LaunchPlacements(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time) Placements {
	p := OpenPlacements(r, g, v, now)
	if len(p.Zones) > 0 {
		return p
	}
	for _, z := range ZonesFor(r, g, v) {
		p.Zones = append(p.Zones, z.Name)
		p.types[z.Name] = assess.TypesOf(v)
	}
	return p
}

// CrowdOf returns the counted capacity of each zone, without the instances that are
// being replaced.
func CrowdOf(r fsm.Reader, group autoscaling.UID, replaced map[autoscaling.InstanceID]bool) placement.Crowd {
	crowd := placement.Crowd{}
	for zone, capacity := range r.ZoneCapacities(group) {
		crowd[zone] = capacity
	}
	for id := range replaced {
		i := r.Instance(group, id)
		crowd[i.Zone] -= i.Capacity()
	}
	return crowd
}

// Find returns the zone that the group's policy prefers among zones, and its first
// type of at most the given capacity. A zone without such a type, or without a host that
// has room, is passed over.
func (p *Placements) Find(zones []string, most int32) (zone string, found autoscaling.InstanceType, ok bool) {
	for len(zones) > 0 {
		zone = p.Hosts.PickZone(p.policy, zones, p.Crowd)
		for _, t := range p.types[zone] {
			if assess.CapacityOf(t) <= most && p.Hosts.HaveRoom(zone) {
				return zone, t, true
			}
		}
		zones = slices.DeleteFunc(slices.Clone(zones), func(z string) bool { return z == zone })
	}
	return "", autoscaling.InstanceType{}, false
}

// Discount adjusts the ranking of hosts for the launch that replaces the instance victim, whose memory counts as about to be
// free. In a refresh, a victim that is not unhealthy also counts as gone, which keeps the distribution over hosts. Other
// replacements avoid the victim's host, which may be the cause of its trouble.
func (p *Placements) Discount(g *autoscaling.Group, victim *autoscaling.Instance) {
	if g.Refresh.Runs() && victim.Health != autoscaling.HealthUnhealthy {
		p.Hosts.Replace(victim)
	}
	p.Hosts.Credit(victim)
}

package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// LaunchingFor returns the group as it is to be read for the launches of the activity.
func LaunchingFor(g *autoscaling.Group, a *autoscaling.Activity) *autoscaling.Group {
	if a.Kind == autoscaling.Refresh {
		return versions.AtRefreshGoal(g)
	}
	return g
}

// Placements are the zones and instance types in which a launch need not wait for
// a back-off, with the counted capacity of each zone.
type Placements struct {
	policy autoscaling.ZonePolicy
	Zones  []string                              // in the group's order, each with at least one type
	types  map[string][]autoscaling.InstanceType // by zone, in the configuration's order
	Crowd  placement.Crowd
	Hosts  *placement.Hosts
}

// OpenPlacements returns the placements of the version that no back-off holds. The
// caller fills in the crowd and the hosts.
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
	return p
}

// LaunchPlacements returns the placements that launches use: those that no back-off holds,
// or all when all are held. Then the instances wait.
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

// Discount adjusts the ranking of hosts for the launch that replaces victim, whose memory counts as about to be free. In a
// refresh, a victim that is not unhealthy also counts as gone, which keeps the distribution over hosts. Other replacements
// avoid the victim's host, which may be the cause of its trouble.
func (p *Placements) Discount(g *autoscaling.Group, victim *autoscaling.Instance) {
	if g.Refresh.Runs() && victim.Health != autoscaling.HealthUnhealthy {
		p.Hosts.Replace(victim)
	}
	p.Hosts.Credit(victim)
}

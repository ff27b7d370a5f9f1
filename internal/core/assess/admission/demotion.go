package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// demote takes the demoted zones and types out, as far as another one can take their launches. A type that is lighter than
// all others stays, after them, since it may be the only one that fits.
func (p *Placements) demote(g *autoscaling.Group, now autoscaling.Time) {
	if len(g.Reclaims) == 0 {
		return
	}
	var others []autoscaling.InstanceType
	kept, demoted := map[string][]autoscaling.InstanceType{}, map[string][]autoscaling.InstanceType{}
	for _, zone := range p.Zones {
		for _, t := range p.types[zone] {
			if assess.IsDemoted(g, zone, t.Type, now) {
				demoted[zone] = append(demoted[zone], t)
				continue
			}
			kept[zone] = append(kept[zone], t)
			others = append(others, t)
		}
	}
	if len(others) == 0 {
		return
	}
	for _, zone := range p.Zones {
		for _, t := range demoted[zone] {
			if assess.CapacityOf(t) < assess.LightestOf(others) {
				kept[zone] = append(kept[zone], t)
			}
		}
	}
	p.types = kept
	p.Zones = slices.DeleteFunc(p.Zones, func(zone string) bool { return len(kept[zone]) == 0 })
}

// IsAvoided reports whether the zone and type are demoted, and the group's launches go elsewhere. What has ended there then
// says nothing about the next launch.
func IsAvoided(r fsm.Reader, g *autoscaling.Group, zone, instanceType string, now autoscaling.Time) bool {
	if !assess.IsDemoted(g, zone, instanceType, now) {
		return false
	}
	v := assess.ConfigurationOf(r, g)
	if v == nil {
		return false
	}
	open := OpenPlacements(r, g, v, now)
	isIt := func(t autoscaling.InstanceType) bool { return t.Type == instanceType }
	return len(open.Zones) > 0 && !slices.ContainsFunc(open.types[zone], isIt)
}

// DescribeDemotion says why a zone and type go last, and until when.
func DescribeDemotion(r autoscaling.Reclaim) note.Note {
	return note.Demoted(note.Placement(r.Zone, r.Type, ""), r.Waves.End(), r.Waves.Count)
}

package placement

import (
	"math"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// why explains what distinguished the victim from the candidates that stay, in the
// order of the criteria. Criteria that excluded no candidate are omitted.
func (p *picking) why(v victim, byZone map[string][]victim) note.Note {
	var parts []any
	add := func(part note.Note) { parts = append(parts, part) }
	switch anyway := p.rules.whyGoingAnyway(v.Instance); {
	case anyway != "":
		return anyway
	case v.State == autoscaling.Initial:
		add(note.NotBegun())
	case v.State.Launching() && !v.Served:
		add(note.StillLaunching(v.State))
	}
	if v.Health == autoscaling.HealthUnhealthy {
		add(note.IsUnhealthy())
	} else if p.rules.isUnreachable(v.Instance) {
		add(note.Text("unreachable"))
	}
	if p.rules.Group.AttachedLast && v.Origin == autoscaling.OriginAttached {
		add(note.AttachedLast())
	}
	if !p.rules.Group.HasZone(v.Zone) {
		add(note.ZoneLeft(v.Zone))
	} else if zone := p.whyZone(v, byZone); zone != "" {
		add(zone)
	}
	for n, policy := range p.whyPolicies(v, byZone[v.Zone]) {
		if n > 0 {
			policy = note.Then(policy)
		}
		add(policy)
	}
	if len(parts) == 0 {
		return note.OnlyCandidate()
	}
	return note.All(parts...)
}

// whyZone explains the choice of the zone. It is empty if no other zone had a
// candidate.
func (p *picking) whyZone(v victim, byZone map[string][]victim) note.Note {
	others, equal := 0, 0
	for z, left := range byZone {
		if z == v.Zone || len(left) == 0 {
			continue
		}
		others++
		if p.crowd[z] == p.crowd[v.Zone] {
			equal++
		}
	}
	total := int32(0)
	for _, n := range p.crowd {
		total += n
	}
	switch {
	case others == 0:
		return ""
	case p.rules.Group.ZonePolicy == autoscaling.ZonePriority:
		return note.ZoneLast(v.Zone)
	case equal > 0:
		return note.ZoneAsFull(v.Zone, p.crowd[v.Zone], total)
	}
	return note.ZoneFullest(v.Zone, p.crowd[v.Zone], total)
}

// whyPolicies applies the filters to the candidates of the zone, of which v is the
// first. It describes each filter that excluded a candidate.
func (p *picking) whyPolicies(v victim, left []victim) (parts []note.Note) {
	for n, filter := range p.rules.filters() {
		same := 1 // candidates are sorted: the equal ones follow
		for same < len(left) && left[same].keys[n] == v.keys[n] {
			same++
		}
		if same < len(left) {
			parts = append(parts, p.rules.describe(filter, v))
		}
		left = left[:same]
	}
	if slices.ContainsFunc(left, func(other victim) bool { return other.ID < v.ID }) {
		parts = append(parts, note.Text("on the fullest host")) // as text, which nodes of every version can show
	} else if len(left) > 1 {
		parts = append(parts, note.LowestID())
	}
	return parts
}

func (r VictimRules) describe(filter autoscaling.TerminationRule, v victim) note.Note {
	switch filter {
	case autoscaling.TerminateOldestConfiguration:
		if used := r.firstUse(v.Instance); used != 0 {
			return note.OldestVersion(v.Version, used)
		}
		return note.ForeignVersion(v.Version)
	case autoscaling.TerminateOldestInstance:
		return note.Oldest(v.CreateTime)
	case autoscaling.TerminateNewestInstance:
		return note.Newest(v.CreateTime)
	case autoscaling.TerminateLeastBusy:
		return note.LeastBusy(math.Round(10*r.load(v.Instance)) / 10)
	case autoscaling.TerminateClosestToNextHour:
		return note.Text("closest to the end of its paid period")
	case autoscaling.TerminateRandomSeeded:
		return note.DrawnByLot()
	}
	return note.Text(string(filter))
}

package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// TryNextPlacement moves a launch to the next placement that it has not tried: first
// the other hosts or types of its zone, then the other zones. A zone that has no other
// host is backed off, and the reason is noted on the activity. TryNextPlacement reports
// false if no placement is left.
func TryNextPlacement(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) bool {
	g := tx.Group(i.Group)
	v := tx.ConfigurationVersion(i.Configuration, i.Version)
	if g == nil || v == nil || i.ID.IsJob() {
		return false
	}
	here := autoscaling.Placement{Zone: i.Zone, InstanceType: i.InstanceType, Host: i.Host}
	tried := append(slices.Clone(i.Tried()), here)
	hosts := admission.StartElsewhere(tx.Reader, i, tx.Now()).Avoiding(tried).Hosts()
	nextBut := func(skipped []autoscaling.Placement) (autoscaling.Placement, bool) {
		return nextPlacement(assess.WithZones(tx.Reader, g), assess.TypesOf(v), here.Zone, skipped, hosts,
			heaviestAllowed(tx, g, v, i), isTiedToZone(tx, i))
	}
	next, ok := nextBut(slices.Concat(tried, demotedPlacements(g, tx.Now())))
	if !ok {
		next, ok = nextBut(tried)
	}
	if !ok {
		return false
	}
	if next.Host == "" || next.Zone != here.Zone {
		tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
			backOff(tx, g, i, reason) // not a failed launch: it goes on elsewhere
			return true
		})
	}
	tryHost(tx, i.Provider, next.Host)
	NoteOnActivity(tx, i.Activity, note.PlacementFull(describePlacement(here), reason))
	c := *i
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.Tried = tried })
	c.Host = next.Host
	c.ChangeSpec(func(s *autoscaling.InstanceSpec) {
		s.Zone, s.InstanceType, s.Weight = next.Zone, next.InstanceType, weightOfType(v, next.InstanceType)
		s.CPUMillis, s.MemoryMiB = v.Template.CPUMillis, v.Template.MemoryMiB
	})
	c.RetryTime = 0
	c.StatusReason = note.NextPlacement(describePlacement(here), describePlacement(next))
	AddTimelineEntry(tx, &c, autoscaling.StepCreate, c.StatusReason)
	RecordVolumes(tx, g, &c)
	PutInstance(tx, &c)
	tx.Emit(InstanceEvent(tx, &c, autoscaling.EventLaunchFailed, c.StatusReason))
	return true
}

func demotedPlacements(g *autoscaling.Group, now autoscaling.Time) (demoted []autoscaling.Placement) {
	for _, r := range g.Reclaims {
		if r.Demotes(now) {
			demoted = append(demoted, autoscaling.Placement{Zone: r.Zone, InstanceType: r.Type})
		}
	}
	return demoted
}

func describePlacement(p autoscaling.Placement) note.Note {
	return note.Placement(p.Zone, p.InstanceType, p.Host)
}

// nextPlacement goes through the types of the zone, then of the zones that follow it
// in the group's order. It leaves out types that weigh more than heaviest and, for a
// launch that is tied to its zone, all other zones. With hosts, which are those that were
// not tried, a type may be tried on several of them.
func nextPlacement(g *autoscaling.Group, types []autoscaling.InstanceType, zone string, tried []autoscaling.Placement,
	hosts *placement.Hosts, heaviest int32, tied bool) (autoscaling.Placement, bool) {
	start := max(slices.IndexFunc(g.Zones, func(z autoscaling.Zone) bool { return z.Name == zone }), 0)
	for n := range g.Zones {
		if tied && n > 0 {
			break
		}
		zone := g.Zones[(start+n)%len(g.Zones)].Name
		for _, t := range types {
			p := autoscaling.Placement{Zone: zone, InstanceType: t.Type}
			if t.Weight > heaviest || hosts == nil && slices.Contains(tried, p) {
				continue
			}
			if host, ok := hosts.Take(zone); ok {
				p.Host = host
				return p, true
			}
		}
	}
	return autoscaling.Placement{}, false
}

// isTiedToZone reports whether the launch is useful in its zone only: it makes the
// zones even.
func isTiedToZone(tx *fsm.Tx, i *autoscaling.Instance) bool {
	a := tx.Activity(i.Activity)
	return i.Replacing() && a != nil && a.Kind == autoscaling.Rebalance
}

// heaviestAllowed returns the most that the instance may weigh with another type: its
// own capacity and what the runaway bound leaves. A replacement never becomes heavier.
func heaviestAllowed(tx *fsm.Tx, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, i *autoscaling.Instance) int32 {
	if i.Replacing() || !slices.ContainsFunc(assess.TypesOf(v), func(t autoscaling.InstanceType) bool { return t.Weight > i.Capacity() }) {
		return i.Capacity()
	}
	room, _ := tx.Counts(g.UID).Usage.Room(&g.GroupSpec)
	return i.Capacity() + room
}

func weightOfType(v *autoscaling.ConfigurationVersion, name string) int32 {
	for _, t := range v.Template.InstanceTypes {
		if t.Type == name {
			return t.Weight
		}
	}
	return 0
}

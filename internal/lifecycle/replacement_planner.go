package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// ReplacementPlanner finds placements for replacements that are launched first. It
// writes nothing, so that the check whether there is something to do and the
// function that does it agree.
type ReplacementPlanner struct {
	placements placements
	room       int32 // capacity that surge and the runaway bound leave
	most       int   // further replacements
	quota      int32 // instances that the namespace's quota leaves
	group      *autoscaling.Group
}

// MaxReplacements bounds the replacements that one pass over a group begins.
const MaxReplacements = 100

// NewReplacementPlanner returns nil when no replacement can be launched now:
// launches or removals are suspended or held, or there is no room within surge.
//
// Unlike a launch that makes up for missing capacity, a replacement never uses a
// placement in back-off: the instance that it replaces still serves.
func NewReplacementPlanner(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *ReplacementPlanner {
	return newReplacementPlanner(r, g, now, true)
}

// NewWavePlanner is NewReplacementPlanner for a refresh. Weights can keep a group above desired and use up its surge
// permanently. Then the planner has no room, but is not nil, so that instances can leave first.
func NewWavePlanner(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *ReplacementPlanner {
	return newReplacementPlanner(r, g, now, StandingCapacity(r, g.UID) <= g.Desired)
}

func newReplacementPlanner(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, needsRoom bool) *ReplacementPlanner {
	v := ConfigurationOf(r, g)
	if v == nil || g.State != autoscaling.GroupActive ||
		Suspends(g, autoscaling.ProcessLaunch) || Suspends(g, autoscaling.ProcessTerminate) ||
		HasCondition(g, autoscaling.ConditionProviderDown) {
		return nil
	}
	if g.NeedsPreDeploy(v.Digest) && !g.Exclusive { // an exclusive group runs its job after the removal
		return nil
	}
	p := &ReplacementPlanner{group: g, most: MaxReplacements, quota: RoomInQuota(r, g)}
	if owesCapacity(g) {
		p.most = 1 // further ones may have another version
	}
	if HasCondition(g, autoscaling.ConditionLaunchSuspended) { // launches are tried one at a time
		if p.most = 1; LaunchingCount(r.Counts(g.UID)) > 0 {
			return nil
		}
	}
	if p.placements = openPlacements(r, g, v, now); len(p.placements.zones) == 0 {
		return nil
	}
	if p.room = surgeLeft(r, g); p.room <= 0 && needsRoom {
		return nil
	}
	p.placements.crowd = crowdOf(r, g.UID, BeingReplaced(r, g.UID))
	p.placements.hosts = hostsFor(r, g, v, now, nil)
	p.placements.zones = slices.DeleteFunc(p.placements.zones, func(z string) bool { return !p.placements.hosts.HaveRoom(z) })
	return p
}

// surgeLeft returns the capacity that the surge and the runaway bound leave for replacements.
func surgeLeft(r fsm.Reader, g *autoscaling.Group) int32 {
	counts := r.Counts(g.UID)
	room, _ := counts.Usage.Room(&g.GroupSpec)
	return min(room, g.Desired+g.Surge()-(counts.Capacity-counts.Lost)) - counts.ToLaunch
}

// IsAtQuota reports whether the quota allows no instance beside the present ones, so that only the
// removal of an instance makes room for its replacement.
func (p *ReplacementPlanner) IsAtQuota() bool { return p.quota == 0 }

// HasRoomOnHosts reports whether a replacement could be launched beside the instance that it
// replaces, as far as hosts matter.
func (p *ReplacementPlanner) HasRoomOnHosts() bool {
	return slices.ContainsFunc(p.placements.zones, p.placements.hosts.HaveRoom)
}

// Pace lets hosts take no more replacements at a time than the recovery from the loss of others allows.
func (p *ReplacementPlanner) Pace(recovery Recovery) { p.placements.hosts.Limit(recovery.room) }

// TakeRoomOnHosts takes the room of an instance that is launched once another one has left.
func (p *ReplacementPlanner) TakeRoomOnHosts() {
	if n := slices.IndexFunc(p.placements.zones, p.placements.hosts.HaveRoom); n >= 0 {
		p.placements.hosts.Take(p.placements.zones[n])
	}
}

// Plan finds a placement for the victim's replacement and takes its room: in the
// given zone or, if that is "", in the one that the group's zone policy prefers once
// the victim is gone. The replacement never counts for more than the victim. Plan
// reports false when there is no such placement.
func (p *ReplacementPlanner) Plan(victim *autoscaling.Instance, zone string, why note.Note) (Replacement, bool) {
	if p.most == 0 || p.quota == 0 || p.group.Exclusive {
		return Replacement{}, false
	}
	zones, tied := p.placements.zones, zone != ""
	if tied {
		zones = []string{zone}
	}
	crowd := p.placements.crowd
	crowd[victim.Zone] -= victim.Capacity()
	p.placements.discount(p.group, victim)
	zone, t, ok := p.placements.find(zones, min(p.room, victim.Capacity()))
	if !ok {
		crowd[victim.Zone] += victim.Capacity()
		return Replacement{}, false
	}
	p.placements.hosts.Take(zone)
	crowd[zone] += capacityOf(t)
	p.room -= capacityOf(t)
	p.most--
	p.quota--
	return Replacement{Victim: victim, Why: why, tied: tied, zone: zone, instanceType: t}, true
}

// discount lets a refresh keep the distribution over hosts. Other replacements avoid the victim's host, which may be
// the cause.
func (p *placements) discount(g *autoscaling.Group, victim *autoscaling.Instance) {
	if g.Refresh.Runs() && victim.Health != autoscaling.HealthUnhealthy {
		p.hosts.Replace(victim)
	}
}

// PlanAgain returns those of the replacements that can still be launched after the state has
// changed.
func PlanAgain(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, all []Replacement) (still []Replacement) {
	if len(all) == 0 {
		return nil
	}
	p := NewReplacementPlanner(r, g, now)
	if p == nil {
		return nil
	}
	for _, was := range all {
		victim, zone := r.Instance(g.UID, was.Victim.ID), ""
		if was.tied {
			zone = was.zone
		}
		if victim == nil || victim.State != autoscaling.InService {
			continue
		}
		if placed, ok := p.Plan(victim, zone, was.Why); ok {
			still = append(still, placed)
		}
	}
	return still
}

// TooLightToReplace reports whether every instance type of the group counts for more
// than the instance, so that no replacement can ever be launched beside it.
func TooLightToReplace(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	v := ConfigurationOf(r, g)
	return v != nil && Lightest(v) > i.Capacity()
}

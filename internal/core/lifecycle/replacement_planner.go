package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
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
	cause      disruption.Cause
	start      Start
}

// MaxReplacements bounds the replacements that one pass over a group begins.
const MaxReplacements = 100

// NewReplacementPlanner returns a planner, or else why no replacement can be launched now.
//
// Unlike a launch that makes up for missing capacity, a replacement never uses a
// placement in back-off: the instance that it replaces still serves.
func NewReplacementPlanner(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, cause disruption.Cause,
) (*ReplacementPlanner, *Obstacle) {
	return newReplacementPlanner(r, g, now, cause, 0, 1)
}

func newReplacementPlanner(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, cause disruption.Cause, ignored ObstacleKind,
	leastSurge int32) (*ReplacementPlanner, *Obstacle) {
	ignored |= ByQuota | LackOfHosts // an instance that leaves first may free these
	ignored |= ByRentalLimit         // the replacement is recorded, and waits
	if g.Exclusive {
		ignored |= Barriers // it launches, and runs its job, after the removal
	}
	if o := terminateSuspension(g); o.Is(^ignored) {
		return nil, o
	}
	if o := ObstacleOf(r, g, now, ignored); o != nil {
		return nil, o
	}
	v := ConfigurationOf(r, g)
	p := &ReplacementPlanner{group: g, cause: cause, quota: RoomInQuota(r, g), room: max(0, surgeLeft(r, g))}
	if IsOutOfRoom(r, g, now) { // the capacity that is missing is no surge
		c, size := r.Counts(g.UID), recordedCapacity(r, g.UID)
		p.room = min(p.room, max(0, size+g.SurgeAt(size)-(c.Capacity-c.Lost)))
	}
	p.most = max(1, int(AllowedLaunches(r, g, MaxReplacements)))
	if owesCapacity(g) {
		p.most = 1 // further ones may have another version
	}
	p.placements = launchPlacements(r, g, v, now)
	if len(p.placements.zones) == 0 {
		return nil, &Obstacle{Kind: ByFullHosts, Why: note.NoHostInZones(v.Template.Provider)}
	}
	if p.room < leastSurge {
		return nil, lackOfSurge(r, g)
	}
	p.placements.crowd = crowdOf(r, g.UID, BeingReplaced(r, g.UID))
	p.start = ReplacementStart(r, g, now, cause)
	p.placements.hosts = p.start.hosts()
	if p.placements.hosts != nil {
		p.most = min(p.most, int(instancesFor(r, g, p.start.Capacity())))
	}
	if p.placements.hosts.MayOverfill() {
		p.most = 1
	}
	p.placements.zones = slices.DeleteFunc(p.placements.zones, func(z string) bool { return !p.placements.hosts.HaveRoom(z) })
	return p, nil
}

var surgeInUse = &Obstacle{Kind: BySurge, Why: note.NoRoomToReplace()}

// lackOfSurge returns why surgeLeft is too small.
func lackOfSurge(r fsm.Reader, g *autoscaling.Group) *Obstacle {
	counts := r.Counts(g.UID)
	switch {
	case !counts.Usage.HasTooManyLeaving(&g.GroupSpec):
		return surgeInUse
	case counts.Lost > 0:
		return &Obstacle{Kind: ByRemovals, Why: note.LostHostsUseBound()}
	}
	return RemovalsInBound(r, g)
}

// RemovalsInBound returns the obstacle of a group whose leaving instances use up the runaway bound.
func RemovalsInBound(r fsm.Reader, g *autoscaling.Group) *Obstacle {
	unnamed := &Obstacle{Kind: ByRemovals, Why: note.WaitsForRemovals()}
	if by := r.Counts(g.UID).ByState; by[autoscaling.TerminatingWait]+by[autoscaling.Standby] == 0 {
		return unnamed
	}
	for i := range r.Instances(g.UID) {
		n := slices.IndexFunc(i.Waits, func(w autoscaling.HookWait) bool { return w.Open() })
		switch {
		case i.State == autoscaling.TerminatingWait && n >= 0:
			return &Obstacle{Kind: ByRemovals, Why: note.WaitsForHook(i.Waits[n].Hook, i.ID), Instance: i.ID}
		case i.State == autoscaling.Standby && i.IsSetAside():
			return &Obstacle{Kind: ByRemovals, Why: note.Because(unnamed.Why, note.RefreshWaitsForProtection(i.ID)), Instance: i.ID}
		}
	}
	return unnamed
}

// SurgeAhead returns the capacity that the group could launch now beside instances that it replaces, if hosts had room.
func SurgeAhead(r fsm.Reader, g *autoscaling.Group) int32 {
	if !hasSurge(g) {
		return 0
	}
	return max(0, min(surgeLeft(r, g), g.Surge())) // more than the surge is capacity that is missing
}

// surgeLeft returns the capacity that the surge and the runaway bound leave for replacements.
func surgeLeft(r fsm.Reader, g *autoscaling.Group) int32 {
	counts := r.Counts(g.UID)
	room, _ := counts.Usage.Room(&g.GroupSpec)
	size := g.Desired
	if g.Refresh.Is(autoscaling.RefreshCanary) && HasCondition(g, autoscaling.ConditionAboveDesired) {
		size = max(size, StandingCapacity(r, g.UID)) // protected surplus must not keep a canary back
	}
	return min(room, size+g.Surge()-(counts.Capacity-counts.Lost)) - counts.ToLaunch
}

// lacksRoom reports whether the quota or the hosts allow no instance beside the present ones.
func (p *ReplacementPlanner) lacksRoom() bool { return p.quota == 0 || !p.HasRoomOnHosts() }

// HasRoomOnHosts reports whether a replacement could be launched beside the instance that it
// replaces, as far as hosts matter.
func (p *ReplacementPlanner) HasRoomOnHosts() bool {
	return slices.ContainsFunc(p.placements.zones, p.placements.hosts.HaveRoom)
}

// takeRoomOnHosts takes the room of an instance that is launched once another one has left.
func (p *ReplacementPlanner) takeRoomOnHosts() {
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
	return Replacement{Victim: victim, Why: why, cause: p.cause, tied: tied, zone: zone, instanceType: t}, true
}

// discount lets a refresh keep the distribution over hosts. Other replacements avoid the victim's host, which may be
// the cause.
func (p *placements) discount(g *autoscaling.Group, victim *autoscaling.Instance) {
	if g.Refresh.Runs() && victim.Health != autoscaling.HealthUnhealthy {
		p.hosts.Replace(victim)
	}
	p.hosts.Credit(victim)
}

// PlanAgain returns those of the replacements that can still be launched after the state has
// changed.
func PlanAgain(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, all []Replacement) (still []Replacement) {
	if len(all) == 0 {
		return nil
	}
	p, _ := NewReplacementPlanner(r, g, now, all[0].cause)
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

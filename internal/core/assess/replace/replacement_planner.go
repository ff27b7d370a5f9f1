package replace

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// ReplacementPlanner finds placements for replacements that are launched first. It
// writes nothing, so that the check whether there is something to do and the
// function that does it agree.
type ReplacementPlanner struct {
	placements admission.Placements
	room       int32 // capacity that surge and the runaway bound leave
	most       int   // further replacements
	quota      int32 // instances that the namespace's quota leaves
	group      *autoscaling.Group
	cause      disruption.Cause
	start      admission.Start
}

// NewReplacementPlanner returns a planner, or else why no replacement can be launched now.
//
// Unlike a launch that makes up for missing capacity, a replacement never uses a
// placement in back-off: the instance that it replaces still serves.
func NewReplacementPlanner(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, cause disruption.Cause,
) (*ReplacementPlanner, *assess.Obstacle) {
	return newReplacementPlanner(r, g, now, cause, 0, 1)
}

func newReplacementPlanner(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, cause disruption.Cause, ignored assess.ObstacleKind,
	leastSurge int32) (*ReplacementPlanner, *assess.Obstacle) {
	ignored |= assess.ByQuota | assess.LackOfHosts // an instance that leaves first may free these
	ignored |= assess.ByRentalLimit                // the replacement is recorded, and waits
	if g.Exclusive {
		ignored |= assess.Barriers // it launches, and runs its job, after the removal
	}
	if o := terminateSuspension(g); o.Is(^ignored) {
		return nil, o
	}
	if o := admission.ObstacleOf(r, g, now, ignored); o != nil {
		return nil, o
	}
	v := assess.ConfigurationOf(r, g)
	p := &ReplacementPlanner{group: g, cause: cause, quota: admission.RoomInQuota(r, g), room: max(0, SurgeLeft(r, g))}
	if admission.IsOutOfRoom(r, g, now) { // the capacity that is missing is no surge
		c, size := r.Counts(g.UID), assess.RecordedCapacity(r, g.UID)
		p.room = min(p.room, max(0, size+g.SurgeAt(size)-(c.Capacity-c.Lost)))
	}
	p.most = max(1, int(admission.AllowedLaunches(r, g, admission.MaxReplacements)))
	if versions.OwesCapacity(g) {
		p.most = 1 // further ones may have another version
	}
	p.placements = admission.LaunchPlacements(r, g, v, now)
	if len(p.placements.Zones) == 0 {
		return nil, &assess.Obstacle{Kind: assess.ByFullHosts, Why: note.NoHostInZones(v.Template.Provider)}
	}
	if p.room < leastSurge {
		return nil, lackOfSurge(r, g)
	}
	p.placements.Crowd = admission.CrowdOf(r, g.UID, assess.BeingReplaced(r, g.UID))
	p.start = admission.ReplacementStart(r, g, now, cause)
	p.placements.Hosts = p.start.Hosts()
	if p.placements.Hosts != nil {
		p.most = min(p.most, int(assess.InstancesFor(r, g, p.start.Capacity())))
	}
	if p.placements.Hosts.MayOverfill() {
		p.most = 1
	}
	p.placements.Zones = slices.DeleteFunc(p.placements.Zones, func(z string) bool { return !p.placements.Hosts.HaveRoom(z) })
	return p, nil
}

var surgeInUse = &assess.Obstacle{Kind: assess.BySurge, Why: note.NoRoomToReplace()}

// lackOfSurge returns why SurgeLeft is too small.
func lackOfSurge(r fsm.Reader, g *autoscaling.Group) *assess.Obstacle {
	counts := r.Counts(g.UID)
	switch {
	case !counts.Usage.HasTooManyLeaving(&g.GroupSpec):
		return surgeInUse
	case counts.Lost > 0:
		return &assess.Obstacle{Kind: assess.ByRemovals, Why: note.LostHostsUseBound()}
	}
	return RemovalsInBound(r, g)
}

// RemovalsInBound returns the obstacle of a group whose leaving instances use up the runaway bound.
func RemovalsInBound(r fsm.Reader, g *autoscaling.Group) *assess.Obstacle {
	unnamed := &assess.Obstacle{Kind: assess.ByRemovals, Why: note.WaitsForRemovals()}
	if by := r.Counts(g.UID).ByState; by[autoscaling.TerminatingWait]+by[autoscaling.Standby] == 0 {
		return unnamed
	}
	for i := range r.Instances(g.UID) {
		n := slices.IndexFunc(i.Waits, func(w autoscaling.HookWait) bool { return w.Open() })
		switch {
		case i.State == autoscaling.TerminatingWait && n >= 0:
			return &assess.Obstacle{Kind: assess.ByRemovals, Why: note.WaitsForHook(i.Waits[n].Hook, i.ID), Instance: i.ID}
		case i.State == autoscaling.Standby && i.IsSetAside():
			return &assess.Obstacle{Kind: assess.ByRemovals, Why: note.Because(unnamed.Why, note.RefreshWaitsForProtection(i.ID)), Instance: i.ID}
		}
	}
	return unnamed
}

// SurgeAhead returns the capacity that the group could launch now beside instances that it replaces, if hosts had room.
func SurgeAhead(r fsm.Reader, g *autoscaling.Group) int32 {
	if !admission.HasSurge(g) {
		return 0
	}
	return max(0, min(SurgeLeft(r, g), g.Surge())) // more than the surge is capacity that is missing
}

// SurgeLeft returns the capacity that the surge and the runaway bound leave for replacements.
func SurgeLeft(r fsm.Reader, g *autoscaling.Group) int32 {
	counts := r.Counts(g.UID)
	room, _ := counts.Usage.Room(&g.GroupSpec)
	size := g.Desired
	if g.Refresh.Is(autoscaling.RefreshCanary) && assess.HasCondition(g, autoscaling.ConditionAboveDesired) {
		size = max(size, assess.StandingCapacity(r, g.UID)) // protected surplus must not keep a canary back
	}
	return min(room, size+g.Surge()-(counts.Capacity-counts.Lost)) - counts.ToLaunch
}

// lacksRoom reports whether the quota or the hosts allow no instance beside the present ones.
func (p *ReplacementPlanner) lacksRoom() bool { return p.quota == 0 || !p.HasRoomOnHosts() }

// HasRoomOnHosts reports whether a replacement could be launched beside the instance that it
// replaces, as far as hosts matter.
func (p *ReplacementPlanner) HasRoomOnHosts() bool {
	return slices.ContainsFunc(p.placements.Zones, p.placements.Hosts.HaveRoom)
}

// takeRoomOnHosts takes the room of an instance that is launched once another one has left.
func (p *ReplacementPlanner) takeRoomOnHosts() {
	if n := slices.IndexFunc(p.placements.Zones, p.placements.Hosts.HaveRoom); n >= 0 {
		p.placements.Hosts.Take(p.placements.Zones[n])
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
	zones, tied := p.placements.Zones, zone != ""
	if tied {
		zones = []string{zone}
	}
	crowd := p.placements.Crowd
	crowd[victim.Zone] -= victim.Capacity()
	p.placements.Discount(p.group, victim)
	zone, t, ok := p.placements.Find(zones, min(p.room, victim.Capacity()))
	if !ok {
		crowd[victim.Zone] += victim.Capacity()
		return Replacement{}, false
	}
	p.placements.Hosts.Take(zone)
	crowd[zone] += assess.CapacityOf(t)
	p.room -= assess.CapacityOf(t)
	p.most--
	p.quota--
	return Replacement{Victim: victim, Why: why, Cause: p.cause, tied: tied, Zone: zone, InstanceType: t}, true
}

// PlanAgain returns those of the replacements that can still be launched after the state has
// changed.
func PlanAgain(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, all []Replacement) (still []Replacement) {
	if len(all) == 0 {
		return nil
	}
	p, _ := NewReplacementPlanner(r, g, now, all[0].Cause)
	if p == nil {
		return nil
	}
	for _, was := range all {
		victim, zone := r.Instance(g.UID, was.Victim.ID), ""
		if was.tied {
			zone = was.Zone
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

// Replacement is an instance that leaves when the one that is launched in its place
// serves.
type Replacement struct {
	Victim       *autoscaling.Instance
	Why          note.Note
	Cause        disruption.Cause
	tied         bool   // to the zone
	Zone         string // of the new instance
	InstanceType autoscaling.InstanceType
}

// MaxReplacementsPerActivity bounds the replacements that one activity launches.
const MaxReplacementsPerActivity = 20

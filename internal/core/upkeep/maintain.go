package upkeep

import (
	"cmp"
	"iter"
	"maps"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// Maintenance is what there is to do for a group that lacks nothing: replace instances
// whose hosts are drained or that are too old or silent, and make zones even. It begins only while the group is at rest,
// with no instance launching and the actual capacity as desired. So it never adds to a
// wave of launches and never delays scaling.
type Maintenance struct {
	dueReplacements
	kept        Kept             // is nil in a pass
	obstacle    *assess.Obstacle // of the first instance that has to wait
	revision    uint64           // of the group
	crowd       placement.Crowd  // in which the moves make the zones more even
	moves       []replace.Replacement
	forced      []autoscaling.InstanceID // have to leave their hosts, whatever the group does
	silent      []autoscaling.InstanceID // see Workers
	isForAge    bool                     // whether the replacements are of expired instances
	endsRequest bool                     // whether a request to rebalance has been carried out
	atRest      bool                     // whether the condition ZONE_IMBALANCE may be changed
	imbalance   *autoscaling.Condition
	wake        autoscaling.Time
}

// Tally gathers, while a pass goes through a group's instances, whether Maintain may
// have something to do. For most groups it has not.
type Tally struct {
	// Answers tells which instances may move to another zone.
	Answers disruption.Answers
	// Workers tells which are silent.
	Workers Workers
	// Obstacle is set by Due: that of the first instance whose replacement has to wait.
	Obstacle *assess.Obstacle

	r          fsm.Reader
	g          *autoscaling.Group
	now        autoscaling.Time
	spread     *autoscaling.Group       // g with the zones that it uses
	zones      []zoneTally              // in the group's order
	at         int                      // index of the last instance's zone, which is often that of the next one
	hasForeign bool                     // an instance is in none of the zones
	isWorn     bool                     // an instance is to be replaced although it is healthy
	forced     []autoscaling.InstanceID // see Maintenance
	drains     drains
	ages       disruption.Decider
	wake       autoscaling.Time
}

type zoneTally struct{ capacity, lightest int32 }

// NewTally begins a tally of the group.
func NewTally(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) Tally {
	spread := assess.WithZones(r, g)
	return Tally{
		r: r, g: g, spread: spread, now: now, zones: make([]zoneTally, len(spread.Zones)), drains: drainsOf(r, g.UID),
		ages: disruption.NewDecider(r, g, now, nil),
	}
}

// Add counts an instance.
func (t *Tally) Add(i *autoscaling.Instance) {
	if i.LifetimeUntil != 0 && i.State == autoscaling.InService {
		if t.ages.IsExpired(i) {
			t.isWorn = true
		} else {
			t.wake = autoscaling.Earliest(t.wake, t.ages.Expiry(i.LifetimeUntil))
		}
	}
	if t.drains.move(t.r, t.g, i, t.now) || t.g.IsFailing(i) && i.State == autoscaling.InService {
		t.isWorn = true
	}
	if len(t.forced) < admission.MaxReplacements && t.drains.forces(t.r, t.g, i, t.now) {
		t.forced = append(t.forced, i.ID)
	}
	if !i.Counted() {
		return
	}
	if t.at >= len(t.zones) || t.spread.Zones[t.at].Name != i.Zone {
		if t.at = zoneIndex(t.spread, i.Zone); t.at >= len(t.zones) {
			t.hasForeign = true
			return
		}
	}
	z, w := &t.zones[t.at], i.Capacity()
	z.capacity += w
	if z.lightest == 0 || w < z.lightest {
		z.lightest = w
	}
}

// zoneIndex returns the zone's index in the group's order; the number of zones if the
// group does not have it.
func zoneIndex(g *autoscaling.Group, zone string) int {
	for n := range g.Zones {
		if g.Zones[n].Name == zone {
			return n
		}
	}
	return len(g.Zones)
}

// maybeUneven reports whether the zones may be uneven. It is cheaper than
// ZoneBalance.Uneven and never misses an imbalance.
func (t *Tally) maybeUneven() bool {
	least := int32(autoscaling.MaxSize)
	for _, z := range t.zones {
		least = min(least, z.capacity)
	}
	for _, z := range t.zones {
		if t.g.ZonePolicy != autoscaling.ZonePriority && z.capacity-least > z.lightest {
			return true
		}
	}
	return t.hasForeign
}

// Due returns what Maintain has to write; nil: nothing. Then it returns when to look again;
// 0: when something changes. With LEAST_BUSY the choice among equal instances depends on
// load, which may be nil.
func (t *Tally) Due(r fsm.Reader, load func(autoscaling.InstanceID) (float64, bool)) (*Maintenance, autoscaling.Time) {
	t.wake = autoscaling.Earliest(t.wake, t.drains.nextDeadline(t.now))
	if len(t.forced) > 0 {
		return &Maintenance{forced: t.forced}, t.wake
	}
	silent := t.Workers.silent(r, t.g, t.now)
	isWorn := t.isWorn || len(silent) > 0
	if !isWorn && !t.maybeUneven() && !assess.HasCondition(t.g, autoscaling.ConditionZoneImbalance) &&
		!t.g.RebalanceAsked {
		return nil, t.wake
	}
	p := findMaintenance(r, t.g, t.now, load, t.Answers, silent)
	t.Obstacle = p.obstacle
	wake := autoscaling.Earliest(t.wake, p.wake)
	if !p.isDue(t.g) {
		return nil, wake
	}
	return p, wake
}

// YieldsTo reports whether the step of a refresh goes first; either may be nil. Replacements for age would take the surge
// of its next wave, for as long as instances keep expiring. A change of its state takes no surge, but may need the group
// at rest, so it precedes all maintenance that would end the rest.
func (p *Maintenance) YieldsTo(step *RefreshStep) bool {
	if p == nil || step == nil {
		return false
	}
	if step.kind == stepWave {
		return p.isForAge
	}
	return p.atRest && step.state != ""
}

func (p *Maintenance) isDue(g *autoscaling.Group) bool {
	return p.count()+len(p.moves) > 0 || p.endsRequest || p.atRest &&
		!sameCondition(g, autoscaling.ConditionZoneImbalance, p.imbalance)
}

// isAtRest reports whether the group has the capacity that it wants and launches nothing, except in place of
// workers that have finished.
func isAtRest(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	by := r.Counts(g.UID)
	if g.State != autoscaling.GroupActive || by.ToLaunch+by.ToRemove > 0 {
		return false
	}
	if launching := assess.LaunchingCount(by); launching > 0 && launching > versions.RestartCount(r, g) {
		return false
	}
	standing := assess.StandingCapacity(r, g.UID) // canaries are no surplus
	if standing < wantedCapacity(r, g) {
		return admission.IsOutOfRoom(r, g, now)
	}
	return standing <= g.Desired || assess.HasCondition(g, autoscaling.ConditionAboveDesired)
}

var groupIsChanging = &assess.Obstacle{Kind: assess.ByTurn, Why: note.GroupIsChanging()}

// obstacleToMaintenance returns why the group leaves its healthy instances alone for now, or nil.
func obstacleToMaintenance(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	if !isAtRest(r, g, now) {
		return groupIsChanging
	}
	if !g.Refresh.Runs() && awaitsProof(r, g, now) { // a refresh judges failures itself
		return &assess.Obstacle{Kind: assess.ByUnhealthyLoop, Why: note.AwaitsProof(), Wake: now.Add(hostsPause)}
	}
	return nil
}

// findMaintenance finds what there is to do. It depends on the state, the time, load and answers only.
func findMaintenance(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
	load func(autoscaling.InstanceID) (float64, bool), answers disruption.Answers, silent []autoscaling.InstanceID) *Maintenance {
	p := &Maintenance{revision: g.Revision, crowd: crowdOf(r, g.UID), silent: silent}
	if o := obstacleToMaintenance(r, g, now); o != nil {
		p.wakeAt(o.Wake)
		return p
	}
	p.atRest = true
	if w, found := p.planReplacements(r, g, now, r.Instances(g.UID)); found {
		p.isForAge = w.kind == disruption.Age
		return p // zones come later: both need the same room
	}
	if g.Refresh.Runs() { // its waves even out the zones
		p.atRest = false
		return p
	}
	p.findMoves(r, g, now, load, answers)
	return p
}

// planReplacements decides how those of the instances that are worn are replaced. If nothing can
// be done for one kind of reason, it goes on to the next, so that a drain that waits for room
// does not keep old instances in service.
func (p *Maintenance) planReplacements(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
	instances iter.Seq[*autoscaling.Instance]) (w worn, found bool) {
	for _, w := range wornOf(r, g, now, instances, p.silent) {
		p.planWorn(r, g, now, w)
		if p.count() > 0 {
			return w, true
		}
	}
	return worn{}, false
}

func crowdOf(r fsm.Reader, group autoscaling.UID) placement.Crowd {
	return placement.Crowd(maps.Collect(r.ZoneCapacities(group)))
}

// planWorn decides how the instances are replaced, as far as that can begin now.
func (p *Maintenance) planWorn(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, w worn) {
	if w.waits {
		p.wakeAt(now.Add(hostsPause))
	}
	if len(w.instances) == 0 {
		return
	}
	replacer := replace.NewReplacer(r, g, now, w.kind)
	for _, i := range w.instances {
		if p.count() == w.most {
			break
		}
		if v := replacer.Decide(i); !p.add(i, v, w.reason) {
			p.kept.add(i, v.Obstacle)
			p.obstacle = cmp.Or(p.obstacle, v.Obstacle)
		}
	}
	if len(p.launchFirst) > 0 {
		p.removeFirst = nil // one way at a time
	}
	if p.count() == 0 {
		p.wakeAt(replacer.Wake())
	}
}

func (p *Maintenance) wakeAt(t autoscaling.Time) { p.wake = autoscaling.Earliest(p.wake, t) }

// zonesPause is how soon a group whose zones are uneven looks for room on hosts again.
const zonesPause = time.Minute

func (p *Maintenance) findMoves(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
	load func(autoscaling.InstanceID) (float64, bool), answers disruption.Answers) {
	z := replace.ZoneBalanceOf(r, g)
	uneven := z.Uneven()
	isPacked := g.NamesNoZone() && r.HostGroup(assess.ProviderOf(r, g)) != nil
	if uneven == "" || isPacked {
		p.endsRequest = g.RebalanceAsked
		return
	}
	why, settled := note.Note(""), hostsSettle(r, g)
	cause := disruption.ZoneRebalance
	if g.RebalanceAsked {
		cause = disruption.Rebalance
	}
	switch opening := disruption.NewDecider(r, g, now, nil).Opening(cause); {
	case !shouldRebalance(g):
		p.wakeAt(admission.NextBackoffEnd(g, now))
	case now < opening:
		p.wakeAt(opening)
		why = note.AwaitsWindow(opening)
	case replace.HostsAwaited(r, g, now) != nil:
		why = note.WaitsForRemovals()
	case now < g.RebalanceTime:
		p.wakeAt(g.RebalanceTime)
	case now < settled && !g.RebalanceAsked:
		p.wakeAt(settled)
		why = note.HostsSettle(settled)
	default:
		for a := range r.RunningActivities(g.UID) {
			if a.Kind == autoscaling.Rebalance && a.LaunchesFailed > 0 {
				p.atRest = false // it ends as a failure when its last instance has left
				return
			}
		}
		if p.moves, why = z.Moves(r, g, cause, now, load, answers); len(p.moves) > 0 {
			return
		}
		p.endsRequest = g.RebalanceAsked && !why.SameCode(note.StaysForTask(""))
		p.wakeAt(admission.NextBackoffEnd(g, now))
	}
	if shouldRebalance(g) && admission.HasFullZone(r, g, now) {
		p.wakeAt(now.Add(zonesPause))
	}
	for _, reclaim := range g.Reclaims {
		if reclaim.Demotes(now) {
			p.wakeAt(reclaim.Waves.End())
		}
	}
	reason, message := imbalanceReason(g, now, why, admission.DescribeHeldZone(r, g, now))
	p.imbalance = &autoscaling.Condition{Type: autoscaling.ConditionZoneImbalance, Reason: reason, Message: note.UnevenBecause(uneven, message)}
}

// Maintain replaces instances that are worn, makes zones even, and sets the condition
// ZONE_IMBALANCE when it cannot. If the group is no longer as it was found, it leaves that to
// the next pass.
func Maintain(tx *fsm.Tx, group autoscaling.UID, found *Maintenance) {
	g := tx.Group(group)
	if g != nil && len(found.forced) > 0 {
		forceOut(tx, group, found.forced)
		return
	}
	if g == nil || g.Revision != found.revision || !isAtRest(tx.Reader, g, tx.Now()) || !maps.Equal(crowdOf(tx.Reader, group), found.crowd) {
		return
	}
	if len(found.moves) > 0 {
		if moves := replace.PlanAgain(tx.Reader, g, tx.Now(), found.moves); len(moves) > 0 {
			g = found.show(tx, group)
			lifecycle.Rebalance(tx, g, autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, note.ZonesUneven(), moves)
		}
		return
	}
	var ids []autoscaling.InstanceID
	for _, i := range found.victims() {
		ids = append(ids, i.ID)
	}
	p := *found
	p.dueReplacements = dueReplacements{}
	still, _ := p.planReplacements(tx.Reader, g, tx.Now(), named(tx.Reader, group, ids))
	still.replace(tx, found.show(tx, group), &p)
}

// show ends a request to rebalance that has been carried out, and sets or clears
// ZONE_IMBALANCE.
func (p *Maintenance) show(tx *fsm.Tx, group autoscaling.UID) *autoscaling.Group {
	return tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if p.endsRequest {
			g.RebalanceAsked = false
		}
		switch {
		case !p.atRest:
		case p.imbalance != nil:
			lifecycle.RaiseCondition(tx, g, p.imbalance.Type, p.imbalance.Reason, p.imbalance.Message)
		case len(p.moves)+p.count() == 0:
			lifecycle.ClearCondition(tx, g, autoscaling.ConditionZoneImbalance)
		}
		return true
	})
}

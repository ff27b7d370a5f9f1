package replace

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// This file decides, for any instance that is to be replaced, whether the new one comes first, the old one leaves
// first, or neither happens now. The new one comes first if it can. causeRules has what depends on the cause.

// Order is how a replacement starts.
type Order uint8

const (
	Wait        Order = iota // nothing starts now
	LaunchFirst              // the instance leaves when its replacement serves
	LeaveFirst               // the replacement is launched afterwards
)

// Verdict is the decision about one instance.
type Verdict struct {
	Order Order
	// Obstacle is why the instance waits, or why no replacement can be launched beside it.
	Obstacle    *assess.Obstacle
	Replacement Replacement // with LaunchFirst
}

func waitFor(o *assess.Obstacle) Verdict { return Verdict{Order: Wait, Obstacle: o} }

// Obstacles that are the same for all instances. A pass over thousands of them allocates nothing.
var (
	// OthersGoFirst is the obstacle of an instance for which a pass has no capacity left.
	OthersGoFirst = &assess.Obstacle{Kind: assess.ByTurn, Why: note.OthersGoFirst()}
	// ReplacementUnderWay is the obstacle of an instance whose replacement is starting.
	ReplacementUnderWay = &assess.Obstacle{Kind: assess.ByReplacement, Why: note.ReplacementUnderWay()}

	canaryIsWatched = &assess.Obstacle{Kind: assess.ByRefresh, Why: note.CanaryIsWatched()}
	recoveryYields  = &assess.Obstacle{Kind: assess.ByTurn, Why: note.RecoveryYields()}
	noSurge         = &assess.Obstacle{Kind: assess.BySurge, Why: note.NoSurge()}
	minAllowsGap    = &assess.Obstacle{Kind: assess.BySurge, Why: note.MinAllowsGap()}
	HasNoTraffic    = &assess.Obstacle{Kind: assess.BySurge, Why: note.HasNoTraffic()}
)

// Replacer decides about instances of one group that are to be replaced for the same cause. Each verdict takes its
// capacity from those that follow. It writes nothing.
type Replacer struct {
	r     fsm.Reader
	g     *autoscaling.Group
	now   autoscaling.Time
	cause disruption.Cause

	stop     *assess.Obstacle // to all replacements
	halt     *assess.Obstacle // LAUNCH is suspended
	replaced map[autoscaling.InstanceID]bool

	// These are set by prepare, which unhealthy instances that leave first do not need.
	planner    *ReplacementPlanner
	blocked    *assess.Obstacle // why there is no planner
	noRoom     *assess.Obstacle // the quota or the hosts, before the first verdict
	awaitsRoom bool
	yields     bool

	roomWait *assess.Obstacle // noRoom, with what a host group does about it
	held     *assess.Obstacle // of the last instance that was held
	launched int
	leaving  int32 // capacity
	dip      int32 // capacity that may still leave first
}

// NewReplacer starts the decisions of one pass. For a refresh, g is the group at its goal.
func NewReplacer(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, cause disruption.Cause) *Replacer {
	p := &Replacer{r: r, g: g, now: now, cause: cause, halt: admission.LaunchSuspension(r, g, now)}
	p.dip = min(g.Dip()-r.Counts(g.UID).Unhealthy, admission.LaunchesLeft(g, now))
	p.replaced = assess.BeingReplaced(r, g.UID)
	p.stop = p.findStop(r, g, now)
	return p
}

// findStop returns the obstacle to all replacements, or nil.
func (p *Replacer) findStop(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	rule := &causeRules[p.cause]
	if rule.isBroken {
		return cmp.Or(admission.Suspension(g, autoscaling.ProcessReplaceUnhealthy, assess.ByReplaceSuspension),
			admission.ObstacleOf(r, g, now, ^(assess.ByPause|assess.ByDeletion|assess.ByProvider)), terminateSuspension(g))
	}
	if !rule.awaitsHost {
		return p.prepare()
	}
	if o := cmp.Or(terminateSuspension(g), p.halt); o != nil {
		return o
	}
	if o := HostsAwaited(r, g, now); o != nil {
		return o
	}
	if !admission.HasSurge(g) {
		return p.prepare()
	}
	return p.awaitRoom()
}

// awaitRoom lets a group with a surge wait for room that is on its way, so that no instance has to leave first.
func (p *Replacer) awaitRoom() *assess.Obstacle {
	o := p.obstacleOfStart()
	switch {
	case o.Is(assess.ByComingHost):
		return o
	case p.prepare() != nil:
		return p.blocked
	case o.Is(assess.ByFreedRoom):
		return o
	case len(p.planner.start.WarmToPreempt(1)) > 0:
		return &assess.Obstacle{Kind: assess.ByTurn, Why: note.WarmMakesRoom(), Wake: p.now.Add(assess.RoomInterval)}
	}
	return nil
}

func (p *Replacer) obstacleOfStart() *assess.Obstacle {
	o := admission.ReplacementStart(p.r, p.g, p.now, p.cause).Obstacle()
	if o != nil {
		o.Cause = p.cause
	}
	return o
}

// prepare finds the placements of replacements, once. It returns why none can be launched, or nil.
func (p *Replacer) prepare() *assess.Obstacle {
	if p.planner != nil || p.blocked != nil {
		return p.blocked
	}
	rule := &causeRules[p.cause]
	p.planner, p.blocked = newReplacementPlanner(p.r, p.g, p.now, p.cause, rule.ignores, rule.leastSurge(p.r, p.g))
	if p.blocked != nil {
		return p.blocked
	}
	if p.planner.lacksRoom() {
		p.noRoom = p.planner.start.LackOfRoom()
	}
	p.awaitsRoom = rule.awaitsRoom(p.r, p.g, p.now)
	if rule.isBroken && p.r.Counts(p.g.UID).Lost > 0 {
		recovery := RecoveryOf(p.r, p.g, p.now)
		p.planner.placements.Hosts.Limit(recovery.Room)
		p.yields = recovery.Yields
	}
	return nil
}

// Stop returns the obstacle to all replacements, or nil.
func (p *Replacer) Stop() *assess.Obstacle { return p.stop }

// AwaitsFreedRoom reports whether replacements could start once others have left.
func (p *Replacer) AwaitsFreedRoom() bool {
	return p.stop == nil && p.prepare() == nil && p.obstacleOfStart().Is(assess.ByFreedRoom)
}

// UnderWay returns the instance's replacement as its obstacle if that is starting, or nil.
func (p *Replacer) UnderWay(i *autoscaling.Instance) *assess.Obstacle {
	if p.replaced[i.ID] {
		return ReplacementUnderWay
	}
	return nil
}

// HeldBy returns the obstacle of an instance that may not go. Instances with the same reason share one.
func (p *Replacer) HeldBy(v disruption.Verdict) *assess.Obstacle {
	if p.held.Note() != v.Why() {
		p.held = &assess.Obstacle{Kind: assess.ByProtection, Why: v.Why(), Cause: p.cause}
	}
	return p.held
}

// Decide returns how the instance is replaced now. The caller fills in the Why of a Replacement.
func (p *Replacer) Decide(i *autoscaling.Instance) Verdict {
	rule := ruleFor(p.cause, i)
	if p.stop != nil {
		return waitFor(p.stop)
	}
	why := p.whyNeverBeside(rule, i)
	switch hold := disruption.Decide(p.r, p.g, i, p.cause, p.now); {
	case why != nil && rule.isBroken:
		return p.leave(i, why)
	case p.replaced[i.ID]:
		return waitFor(ReplacementUnderWay)
	case i.Canary && !rule.isRequested:
		return waitFor(canaryIsWatched) // it or its instance leaves when the wait for the canary ends
	case !hold.MayGo() && !rule.startsBesideHeld:
		return waitFor(p.HeldBy(hold))
	case p.prepare() != nil:
		return waitFor(p.blocked)
	case rule.mayReturn && p.yields:
		return waitFor(recoveryYields)
	}
	if o := p.tooManyFinish(rule, i); o != nil {
		return waitFor(o)
	}
	if why = cmp.Or(why, p.noRoom); why != nil && !rule.mayReturn {
		return p.leaveFirst(rule, i, why)
	}
	if placed, ok := p.planner.Plan(i, "", ""); ok {
		p.launched++
		return Verdict{Order: LaunchFirst, Replacement: placed}
	}
	surgeStaysShort := p.launched+len(p.replaced) == 0 // no replacement will give any of it back
	if !surgeStaysShort {
		return waitFor(p.whyNotPlaced())
	}
	if rule.mustEnd || p.isBrokenSurplus(rule, i) {
		return p.leaveFirst(rule, i, p.whyNotPlaced())
	}
	return waitFor(p.whyNotPlaced())
}

// isBrokenSurplus reports whether the instance is of little use, and its group has more than it wants. A sound instance
// never leaves for a surplus, which may be dead or lighter.
func (p *Replacer) isBrokenSurplus(rule *causeRule, i *autoscaling.Instance) bool {
	return p.isOfNoUse(rule, i) && assess.StandingCapacity(p.r, p.g.UID)-p.leaving-i.Capacity() >= p.g.Desired
}

// whyNeverBeside returns why no free capacity would let a replacement start beside the instance, or nil.
func (p *Replacer) whyNeverBeside(rule *causeRule, i *autoscaling.Instance) *assess.Obstacle {
	least, _ := p.g.HealthyPercents()
	servesNobody := i.Canary || !i.MachineRunning
	switch {
	case p.g.FailsOver(), !rule.mayReturn && !admission.HasSurge(p.g):
		return noSurge
	case !rule.mayReturn && rule.isBroken && least < 100:
		return minAllowsGap
	case p.halt != nil:
		return p.halt
	case rule.isBroken && servesNobody:
		return HasNoTraffic
	}
	heaviest := i.Capacity()
	if rule.isRequested || p.isOfNoUse(rule, i) {
		heaviest = min(heaviest, p.g.Surge())
	}
	if v := assess.ConfigurationOf(p.r, p.g); v != nil && assess.Lightest(v) > heaviest {
		return &assess.Obstacle{Kind: assess.ByWeight, Why: note.ReplacementTooBig(i.ID)}
	}
	return nil
}

// whyNotPlaced returns why the planner has found no placement.
func (p *Replacer) whyNotPlaced() *assess.Obstacle {
	switch {
	case p.g.Exclusive:
		return admission.Predecessor(p.r, p.g, p.now)
	case p.noRoom != nil:
		return p.waitForRoom()
	case p.launched > 0, p.planner.lacksRoom(): // earlier verdicts, or the pace of a recovery, have taken it
		return OthersGoFirst
	}
	return surgeInUse
}

// leaveFirst decides about an instance beside which no replacement can be launched, because of why.
func (p *Replacer) leaveFirst(rule *causeRule, i *autoscaling.Instance, why *assess.Obstacle) Verdict {
	least, _ := p.g.HealthyPercents()
	roomMatters := rule.isRequested || p.planner.lacksRoom()
	hold := disruption.Decide(p.r, p.g, i, p.cause, p.now)
	if hold.ByProtection() {
		return waitFor(p.HeldBy(hold))
	}
	if !hold.MayGo() || rule.keepsMinimum && least >= 100 {
		return waitFor(p.asWait(why))
	}
	if p.awaitsRoom && roomMatters {
		return waitFor(p.asWait(why))
	}
	if rule.isBroken || p.needsNoSuccessor(i) {
		return p.leave(i, why)
	}
	if roomMatters && !rule.isRequested && p.awaitsSuccessor() {
		return waitFor(p.asWait(why))
	}
	if o := assess.StaysForOthers(p.r, p.g, i, p.now); o != nil && !rule.isRequested {
		return waitFor(o)
	}
	if !rule.isRequested && p.noRoom != nil && admission.LaunchJobLacksRoom(p.r, p.g, i, p.now) {
		return waitFor(p.waitForRoom())
	}
	makesRoom := admission.MakesRoom(p.r, p.g, i, p.now)
	switch {
	case !makesRoom && !p.planner.HasRoomOnHosts(): // no other instance could take its place
		if !rule.mayLeaveGap || !p.allowsGap(i) {
			return waitFor(p.waitForRoom())
		}
	case i.Capacity() > p.dip && p.leaving > 0:
		return waitFor(OthersGoFirst)
	default:
		p.dip -= i.Capacity()
		if !makesRoom {
			p.planner.takeRoomOnHosts()
		}
	}
	return p.leave(i, why)
}

// needsNoSuccessor reports whether the instance gives way to the drain of its host, because no other host has room for its
// replacement. It stays on a host that its host group gives back, and allowsGap decides about anti_affinity.
func (p *Replacer) needsNoSuccessor(i *autoscaling.Instance) bool {
	if p.cause != disruption.Drain || !assess.GivesWay(p.g) || p.planner.HasRoomOnHosts() {
		return false
	}
	if h := p.r.Host(i.Provider, i.Host); h.Bought.Emptying || h.Bought.Leaving {
		return false
	}
	left := assess.RecordedCapacity(p.r, p.g.UID) - p.r.Counts(p.g.UID).Lost - p.leaving - i.Capacity()
	return left >= assess.Floor(p.g) && !p.waitForRoom().Is(assess.ByComingHost) && !admission.OnlyAntiAffinityKeepsOut(p.r, p.g, p.now)
}

// awaitsSuccessor reports whether the group lacks capacity while an instance that has left first still has its room.
func (p *Replacer) awaitsSuccessor() bool {
	return assess.RecordedCapacity(p.r, p.g.UID) < p.g.Desired && admission.FreesRoom(p.r, p.g)
}

// leave lets the instance leave first, and takes its capacity from the verdicts that follow.
func (p *Replacer) leave(i *autoscaling.Instance, why *assess.Obstacle) Verdict {
	p.leaving += i.Capacity()
	return Verdict{Order: LeaveFirst, Obstacle: why}
}

// asWait returns the obstacle as the reason of a wait.
func (p *Replacer) asWait(o *assess.Obstacle) *assess.Obstacle {
	if o == p.noRoom {
		return p.waitForRoom()
	}
	return o
}

// waitForRoom returns the lack of room, and says what a host group does about it. It does nothing for a request.
func (p *Replacer) waitForRoom() *assess.Obstacle {
	if p.roomWait == nil && p.noRoom.Is(assess.LackOfHosts) && !causeRules[p.cause].isRequested {
		p.roomWait = p.obstacleOfStart()
	}
	return cmp.Or(p.roomWait, p.noRoom, OthersGoFirst)
}

// allowsGap reports whether the instance may leave its host although only anti_affinity keeps other hosts from taking
// its replacement: min_healthy_percent allows that capacity to be missing until the host is back.
func (p *Replacer) allowsGap(i *autoscaling.Instance) bool {
	if !admission.OnlyAntiAffinityKeepsOut(p.r, p.g, p.now) {
		return false
	}
	left := p.r.Counts(p.g.UID).Capacity - p.leaving - i.Capacity()
	least, _ := p.g.Maintenance.Percents()
	return int64(left)*100 >= int64(p.g.Desired)*int64(least)
}

// Wake returns when to decide again if all instances had to wait; 0: when the group changes.
func (p *Replacer) Wake() autoscaling.Time {
	if p.stop != nil {
		return p.stop.Wake
	}
	wake := admission.NextBackoffEnd(p.g, p.now)
	if p.planner != nil && p.planner.lacksRoom() {
		return autoscaling.Earliest(wake, p.now.Add(assess.RoomInterval))
	}
	return wake
}

// tooManyFinish returns the obstacle of a replacement after which more than max_size could be finishing; else nil.
// Repairs, requests and rollbacks do not wait: the rest of the runaway bound is theirs.
func (p *Replacer) tooManyFinish(rule *causeRule, i *autoscaling.Instance) *assess.Obstacle {
	if rule.isBroken || rule.isRequested || !disruption.MayFinish(p.r, p.g, i, p.now) {
		return nil
	}
	if p.cause == disruption.Deploy && p.g.Refresh.GoesBack() {
		return nil
	}
	usage := p.r.Counts(p.g.UID).Usage
	planned := int32(len(p.replaced)+p.launched+1)*i.Capacity() + p.leaving
	if usage.Finishing == 0 || usage.LeavingServed+planned <= p.g.Max {
		return nil
	}
	return &assess.Obstacle{Kind: assess.ByRemovals, Why: note.Because(note.WaitsForRemovals(), note.ManyFinish(p.g.Max))}
}

package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// reportedWarmRemovals is after how many removals in a row the pool gets a condition.
const reportedWarmRemovals = 3

// Parking tells how compute providers park machines.
type Parking struct {
	// Modes returns the provider's modes; see assess.Platform. If it is nil, every provider has all.
	Modes func(provider string) []autoscaling.ParkMode
	// NeedsReadiness reports whether the provider must not park a new machine as soon as it runs. If it is nil, all may.
	NeedsReadiness func(provider string) bool
}

// warmPlan is what there is to do for a group's warm pool now.
type warmPlan struct {
	remove []placement.Choice
	fill   int32
	short  *autoscaling.Condition // WARM_POOL_SHORT as it should hold
	wake   autoscaling.Time
}

// WarmDue reports whether KeepWarm has something to write, and when to look again; 0: when something changes.
func WarmDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, parking Parking) (bool, autoscaling.Time) {
	p := planWarm(r, g, now, parking)
	return len(p.remove) > 0 || p.fill > 0 || !sameCondition(g, autoscaling.ConditionWarmPoolShort, p.short), p.wake
}

// KeepWarm removes the instances that are of no use to the group's warm pool, or else fills it. A condition says why it
// cannot.
func KeepWarm(tx *fsm.Tx, group autoscaling.UID, parking Parking) error {
	g := tx.Group(group)
	if g == nil || g.State == autoscaling.GroupDeleted {
		return nil
	}
	p := planWarm(tx.Reader, g, tx.Now(), parking)
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		return setCondition(tx, g, autoscaling.ConditionWarmPoolShort, p.short)
	})
	removeWarm(tx, group, p.remove)
	if p.fill > 0 && lifecycle.FillWarmPool(tx, *tx.Group(group), p.fill) == 0 {
		return ErrNothingChanged
	}
	return nil
}

func planWarm(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, parking Parking) (p warmPlan) {
	if !g.HasWarmPool() && r.Counts(g.UID).Warm == 0 {
		return p
	}
	p.findUseless(r, g, now)
	provider := assess.ProviderOf(r, g)
	if g.State != autoscaling.GroupActive || provider == "" {
		return p
	}
	if parking.Modes != nil {
		if why := admission.DescribeLackingMode(g, provider, parking.Modes(provider)); why != "" {
			p.hold(assess.ReasonModeLacking, why, now.Add(hostsPause)) // a plug-in names its modes once it responds
			return p
		}
	}
	needsReadiness := parking.NeedsReadiness != nil && parking.NeedsReadiness(provider)
	if needsReadiness && assess.LacksReadiness(r, g.ForVersion(assess.ConfigurationOf(r, g))) {
		p.hold(assess.ReasonReadinessUnknown, note.WarmLacksReadiness(provider), now.Add(hostsPause))
		return p
	}
	p.findMissing(r, g, now)
	if len(p.remove) > 0 {
		p.fill = 0 // the next pass sees what is left
	}
	return p
}

// hold sets the condition.
func (p *warmPlan) hold(reason string, why note.Note, until autoscaling.Time) {
	p.short = &autoscaling.Condition{Type: autoscaling.ConditionWarmPoolShort, Reason: reason, Message: why}
	p.wakeAt(until)
}

func (p *warmPlan) wakeAt(t autoscaling.Time) { p.wake = autoscaling.Earliest(p.wake, t) }

// findUseless finds the instances to remove. A group that removes nothing gives up only those that a drain forces out.
func (p *warmPlan) findUseless(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) {
	removes := g.State == autoscaling.GroupActive && !assess.Suspends(g, autoscaling.ProcessTerminate)
	fitness := admission.WarmFitnessOf(r, g, now)
	var unready, ready []*autoscaling.Instance
	for i := range r.WarmInstances(g.UID) {
		h := r.Host(i.Provider, i.Host)
		forced := h != nil && h.Drain != nil && h.Drain.Forces(now)
		if removable := removes || forced; !removable || !assess.IsStaying(i) {
			continue
		}
		switch why := fitness.Objection(i); {
		case why != "":
			p.remove = append(p.remove, placement.Choice{Instance: i, Why: why})
		case i.State == autoscaling.Warmed:
			ready = append(ready, i)
			p.wakeAt(fitness.Expiry(i))
		default:
			unready = append(unready, i)
			p.wakeAt(fitness.Expiry(i))
		}
	}
	// A group below desired is about to resume instances, so these are no surplus.
	keep := admission.WarmTarget(r, g, min(g.Desired, r.Counts(g.UID).Capacity))
	useful := slices.Concat(unready, ready)
	for _, i := range useful[:max(0, len(useful)-int(keep))] {
		p.remove = append(p.remove, placement.Choice{Instance: i, Why: note.WarmSurplus(keep)})
	}
	p.remove = p.remove[:min(len(p.remove), assess.Portion)]
}

// findMissing decides how many instances to launch for the pool. It comes after everything else that the group launches.
func (p *warmPlan) findMissing(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) {
	c, n := r.Counts(g.UID), admission.RoomInWarmPool(r, g)
	if waves := g.WarmRemovals.At(now); waves >= reportedWarmRemovals && !p.hasRecovered(r, g, now) {
		p.hold(assess.ReasonWarmRemoved, note.WarmRemoved(waves), g.WarmRemovals.End())
	}
	if g.WarmFailures > 0 && c.ByState[autoscaling.Warmed] < admission.WarmTarget(r, g, g.Desired) {
		p.hold("LAUNCHES_FAIL", note.WarmFailed(g.WarmError), 0)
		n = min(n, 1-c.Warming-c.ByState[autoscaling.Parking]) // one at a time, until one is parked
	}
	room, _ := c.Usage.Room(&g.GroupSpec)
	full := n <= 0 || room <= 0
	if full || !isAtRest(r, g, now) || isReplacing(g) || assess.CompletesWave(g) {
		return
	}
	const toldHere = assess.Delays | assess.ByQuota | assess.LackOfHosts
	if admission.ObstacleOf(r, g, now, toldHere) != nil {
		return
	}
	if o := admission.WarmStart(r, g, now).LackOfRoom(); o != nil {
		p.hold(o.Kind.Reason(), o.Why, o.Wake)
		return
	}
	backoff := admission.ObstacleOf(r, g, now, ^assess.Delays).Until()
	crashLoop, _ := holdAfterEarlyFailures(r, g, now) // resumed instances would pass this hold
	if until := max(g.WarmRetryTime, backoff, crashLoop); now < until {
		p.wakeAt(until)
		return
	}
	p.fill = min(n, assess.Portion)
}

// hasRecovered reports whether the pool is full of machines that are no longer new. While its new machines keep being removed,
// it is full for moments too.
func (p *warmPlan) hasRecovered(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	missing := admission.WarmTarget(r, g, g.Desired)
	for i := range r.WarmInstances(g.UID) {
		if newUntil := assess.RentalTime(i).Add(assess.UsefulService); now < newUntil {
			p.wakeAt(newUntil)
		} else if i.State == autoscaling.Warmed {
			missing--
		}
	}
	return missing <= 0
}

// isReplacing reports whether the group's refresh is about to launch a wave, or has one under way.
func isReplacing(g *autoscaling.Group) bool {
	return g.Refresh.Runs() && g.Refresh.WaitTime == autoscaling.Never && g.Refresh.FrozenTime == autoscaling.Never
}

// removeWarm removes instances of a group's warm pool in one activity.
func removeWarm(tx *fsm.Tx, group autoscaling.UID, victims []placement.Choice) {
	if len(victims) == 0 {
		return
	}
	g := tx.Group(group)
	a := lifecycle.OpenWarmActivity(tx, g, note.WarmRemoves(victims[0].ID, len(victims)-1, victims[0].Why))
	for _, v := range victims {
		lifecycle.BeginRemoval(tx, g, disruption.Confirm(tx, v.Instance, disruption.Cleanup), a, v.Why)
	}
	lifecycle.PutActivity(tx, a)
	lifecycle.SettleActivity(tx, a.ID)
}

// resumableCapacity returns how much of the missing capacity the warm pool has. Neither a backoff, nor the quota, nor
// full hosts keep the group from taking it.
func resumableCapacity(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, missing int32) (found int32) {
	room, _ := r.Counts(g.UID).Usage.Room(&g.GroupSpec)
	for _, i := range admission.Resumable(r, g, now) {
		if found+i.Capacity() <= room {
			found += i.Capacity()
		}
	}
	return min(found, missing)
}

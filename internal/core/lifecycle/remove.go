package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// maxSurvey is the number of live instances up to which a request picks its victims
// itself. In larger groups they are picked beside the writer.
const maxSurvey = 2000

// RemoveCapacity begins the removal of instances that add up to at most n of
// capacity: INITIAL ones first, then those that are still launching, then victims by
// the group's termination policy. It counts them in a.Removals. lowered is by how much
// desired was lowered for it; a ROLLBACK of a victim gives that back.
//
// Launches of other activities that have not begun are cancelled before all others. What
// exceeds a Portion is left to RemoveNext, in a.ToRemove; in a large group that is
// everything, and also if only the leader's loop knows which instances are idle. RemoveCapacity returns how much
// of n will leave, as far as that is known.
//
// a is the caller's own copy; it is put. Activities that lose instances may end, so
// the group's record may have changed when RemoveCapacity returns.
func RemoveCapacity(tx *fsm.Tx, platform Platform, g *autoscaling.Group, a *autoscaling.Activity, n, lowered int32) int32 {
	if n <= 0 {
		return 0
	}
	if Suspends(g, autoscaling.ProcessTerminate) {
		AddNote(a, note.TerminateSuspended())
		PutActivity(tx, a)
		return 0
	}
	NoteMissingDependencies(tx.Reader, platform, g, a)
	removed := cancelLaunches(tx, g, a, n)
	a.ToRemove = n - removed
	a.ToLower = min(a.ToRemove, lowered)
	takesOnlyIdle := g.AnyBusyCheck() != nil || g.SingleUse
	if a.ToRemove > 0 && tx.Counts(g.UID).Live <= maxSurvey && !takesOnlyIdle {
		victims := PickVictims(tx.Reader, platform, g, a, tx.Now(), Occupancy{})
		portion := victims[:min(len(victims), Portion)]
		removed += removeVictims(tx, g, a, portion)
		if len(portion) == len(victims) {
			giveUpRemovals(g, a, removed)
		}
	}
	PutActivity(tx, a)
	return removed + a.ToRemove
}

// NoteMissingDependencies adds a note to the activity if a pool or access list of the
// group cannot be used now. That does not keep instances from leaving: they are taken
// out of it as soon as it can be reached.
func NoteMissingDependencies(r fsm.Reader, platform Platform, g *autoscaling.Group, a *autoscaling.Activity) {
	if problem := CheckAttachments(platform, g, ConfigurationOf(r, g)); problem != nil {
		AddNote(a, problem.Note)
	}
}

// cancelLaunches cancels launches of running activities that have not begun, up to n of
// capacity, and returns how much. They count as if INITIAL instances had been removed by
// activity by, the caller's own copy.
func cancelLaunches(tx *fsm.Tx, g *autoscaling.Group, by *autoscaling.Activity, n int32) int32 {
	cancelled := reduce(tx, g.UID, n, func(a *autoscaling.Activity, left int32) int32 {
		some := min(left, a.ToLaunch)
		count := instancesFor(tx.Reader, g, some)
		a.ToLaunch -= some
		a.Launches += count
		a.LaunchesCancelled += count
		return some
	})
	count := instancesFor(tx.Reader, g, cancelled)
	by.Removals += count
	by.RemovalsDone += count
	return cancelled
}

// RemoveNext begins the removal of the next victims of a running activity, at most a
// Portion of those that PickVictims has picked. Without victims, there are none left:
// then the activity gives up the rest.
func RemoveNext(tx *fsm.Tx, id autoscaling.ActivityID, victims []placement.Choice) {
	running := tx.Activity(id)
	if running == nil || running.ToRemove == 0 {
		return
	}
	g, a := tx.Group(running.Group), *running
	switch {
	case Suspends(g, autoscaling.ProcessTerminate):
		AddNote(&a, note.TerminateSuspended())
		a.ToRemove, a.ToLower = 0, 0
	case len(victims) == 0:
		giveUpRemovals(g, &a, a.Removals)
	default:
		removeVictims(tx, g, &a, victims)
	}
	PutActivity(tx, &a)
	SettleActivity(tx, id)
}

// PickVictims picks instances that add up to at most a.ToRemove of capacity. If the service
// itself removes surplus, replacements that are starting and the instances that they
// replace are spared.
func PickVictims(r fsm.Reader, platform Platform, g *autoscaling.Group,
	a *autoscaling.Activity, now autoscaling.Time, o Occupancy) []placement.Choice {
	isHeld := outlastsScaleIn(r, g, now)
	if a.Decision != nil && a.Decision.NewestFail && !g.SingleUse {
		free := slices.DeleteFunc(slices.Collect(r.Instances(g.UID)), isHeld)
		return placement.PickNewest(slices.DeleteFunc(free, o.keeps), a.ToRemove)
	}
	rules := placement.VictimRules{Group: WithZones(r, g), Load: platform.Load, Clients: platform.Clients, Staying: r.StayingOnHost}
	rules.Catalog, rules.Now, rules.BoughtUse = r.Catalog, now, boughtHostUse(r, g)
	rules.Unreachable = platform.IsUnreachable
	rules.IsHeld = isHeld
	if a.Trigger.Kind == autoscaling.TriggerSystem {
		live, spared := removableSurplus(r, g)
		rules.Spare = spared
		return o.pick(rules, live, a.ToRemove)
	}
	rules.NewestLaunchFirst, rules.Spare = a.Trigger.Kind == autoscaling.TriggerRule, map[autoscaling.InstanceID]bool{}
	for _, i := range WarmingUp(r, g) {
		rules.Spare[i.ID] = i.Served && !disruption.Decide(r, g, i, disruption.Warmup, now).MayGo()
	}
	for canary, old := range StayingCanaries(r, g, now) {
		rules.Spare[canary.ID] = true
		rules.Spare[old.ID] = true
	}
	paired := o.spareBesideCanaries(r, g.UID, rules.Spare)
	return o.pick(rules, slices.Collect(r.Instances(g.UID)), a.ToRemove-paired)
}

// outlastsScaleIn returns a test for the instances that are held whatever they answer, or that leave anyway.
func outlastsScaleIn(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) func(*autoscaling.Instance) bool {
	return func(i *autoscaling.Instance) bool {
		return HasDoneTask(g, i) || !disruption.Decide(r, g, i, disruption.ScaleIn, now).MayGo()
	}
}

// removableSurplus returns the instances that surplus is picked from, and those of them
// that are replacements and therefore spared.
func removableSurplus(r fsm.Reader, g *autoscaling.Group) (live []*autoscaling.Instance, spared map[autoscaling.InstanceID]bool) {
	replaced := BeingReplaced(r, g.UID)
	spared = map[autoscaling.InstanceID]bool{}
	needsNoSuccessor := g.Desired == 0 && g.Refresh.Is(autoscaling.RefreshCanary) // or it would outlast the canary's wait
	for i := range r.Instances(g.UID) {
		if replaced[i.ID] && !needsNoSuccessor {
			continue
		}
		if i.Replacing() && replaced[i.Replaces] {
			spared[i.ID] = true
		}
		live = append(live, i)
	}
	return live, spared
}

// SurplusCapacity returns how much of n of surplus can leave. Launches that have not
// begun can always be cancelled.
func SurplusCapacity(r fsm.Reader, g *autoscaling.Group, n int32, now autoscaling.Time, o Occupancy) int32 {
	found := min(n, r.Counts(g.UID).ToLaunch)
	if n -= found; n == 0 {
		return found
	}
	live, spared := removableSurplus(r, g)
	rules := placement.VictimRules{Group: WithZones(r, g), Spare: spared, Staying: r.StayingOnHost}
	rules.BoughtUse = boughtHostUse(r, g)
	rules.IsHeld = outlastsScaleIn(r, g, now)
	if some, known := rules.Removable(live, n); known && !o.HasBusy() {
		return found + some
	}
	for _, i := range o.pick(rules, live, n) {
		found += i.Capacity()
	}
	return found
}

// removeVictims begins the removal of the victims as far as a.ToRemove allows, and
// returns their capacity. a is the caller's own copy.
func removeVictims(tx *fsm.Tx, g *autoscaling.Group, a *autoscaling.Activity, victims []placement.Choice) (removed int32) {
	for _, victim := range victims {
		now := LiveInstance(tx, g.UID, victim.ID)
		if now == nil || !now.Counted() || now.Capacity() > a.ToRemove {
			continue // the state has changed since the victims were picked
		}
		c := *now
		verdict := disruption.Confirm(tx, &c, disruption.ScaleIn)
		if !verdict.MayGo() {
			continue
		}
		// What exceeded desired leaves first: an instance that serves may come back by ROLLBACK.
		surplus := a.ToRemove - a.ToLower
		if c.LoweredDesired = surplus < c.Capacity() && c.Capacity() <= a.ToLower; c.LoweredDesired {
			a.ToLower -= c.Capacity()
		}
		a.ToRemove -= c.Capacity()
		a.ToLower = min(a.ToLower, a.ToRemove)
		if victim.Why != "" {
			addVictim(a, c.ID, victim.Why)
		}
		if why := note.RemovedBy(a.Kind, a.ID, victim.Why); verdict.Action == disruption.Finish || !reuse(tx, g, &c, a, why) {
			BeginRemoval(tx, g, verdict, a, why)
		}
		removed += c.Capacity()
	}
	return removed
}

// giveUpRemovals drops what the activity cannot remove.
func giveUpRemovals(g *autoscaling.Group, a *autoscaling.Activity, removed int32) {
	if a.ToRemove > 0 && g.AnyBusyCheck() != nil {
		AddNote(a, note.TooFewIdle(removed, removed+a.ToRemove))
	} else if a.ToRemove > 0 {
		AddNote(a, note.RemovedFewer(removed, removed+a.ToRemove))
	}
	a.ToRemove, a.ToLower = 0, 0
}

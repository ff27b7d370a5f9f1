package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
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
func RemoveCapacity(tx *fsm.Tx, platform assess.Platform, g *autoscaling.Group, a *autoscaling.Activity, n, lowered int32) int32 {
	if n <= 0 {
		return 0
	}
	if assess.Suspends(g, autoscaling.ProcessTerminate) {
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
		victims := admission.PickVictims(tx.Reader, platform, g, a, tx.Now(), admission.Occupancy{})
		portion := victims[:min(len(victims), assess.Portion)]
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
func NoteMissingDependencies(r fsm.Reader, platform assess.Platform, g *autoscaling.Group, a *autoscaling.Activity) {
	if problem := assess.CheckAttachments(platform, g, assess.ConfigurationOf(r, g)); problem != nil {
		AddNote(a, problem.Note)
	}
}

// cancelLaunches cancels launches of running activities that have not begun, up to n of
// capacity, and returns how much. They count as if INITIAL instances had been removed by
// activity by, the caller's own copy.
func cancelLaunches(tx *fsm.Tx, g *autoscaling.Group, by *autoscaling.Activity, n int32) int32 {
	cancelled := reduce(tx, g.UID, n, func(a *autoscaling.Activity, left int32) int32 {
		some := min(left, a.ToLaunch)
		count := assess.InstancesFor(tx.Reader, g, some)
		a.ToLaunch -= some
		a.Launches += count
		a.LaunchesCancelled += count
		return some
	})
	count := assess.InstancesFor(tx.Reader, g, cancelled)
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
	case assess.Suspends(g, autoscaling.ProcessTerminate):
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
		mustEnd := verdict.Action == disruption.Finish || placement.IsGoingAnyway(g, &c)
		if why := note.RemovedBy(a.Kind, a.ID, victim.Why); mustEnd || !reuse(tx, g, &c, a, why) {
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

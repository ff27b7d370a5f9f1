package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// BeginRemoval begins the removal of the verdict's live instance as part of activity a: an
// INITIAL instance ends at once, any other one is drained, stopped and deleted. It
// reports false, and does nothing, if the instance may not go or is leaving already.
//
// It counts the instance in a.Removals, and in a.RemovalsDone if it ended at once. a
// is the caller's own copy. The caller puts it when all removals have begun, and then
// calls SettleActivity.
func BeginRemoval(tx *fsm.Tx, g *autoscaling.Group, v disruption.Verdict, a *autoscaling.Activity, reason note.Note) bool {
	i := v.Instance()
	if !v.MayGo() || !assess.IsStaying(i) {
		return false
	}
	c := *i
	waiting := awaitingActivity(i)
	c.Leaving, c.Moving = a.ID, 0
	if c.IsForcedOut() && a.Kind != autoscaling.Remove { // the forced removal has not happened
		c.ChangeTrouble(func(t *autoscaling.Trouble) { t.ForcedOut = false })
	}
	a.Removals++
	if a.Kind != autoscaling.DeleteGroup { // a deletion chooses no victims
		addVictim(a, i.ID, reason)
	}
	EnterStateUncounted(tx, g, &c, firstStateOfRemoval(c.State), reason)
	CountLeaving(tx, a, &c)
	if c.State.Final() {
		a.RemovalsDone++
	}
	cancelMove(tx, i, waiting)
	if i.Leaving != 0 { // a scale-in was parking it
		countParked(tx, i, c.State)
	}
	return true
}

// addVictim records why the activity removes the instance. The first reason stays.
func addVictim(a *autoscaling.Activity, id autoscaling.InstanceID, why note.Note) {
	if len(a.Victims) >= autoscaling.MaxVictims || reasonForVictim(a, id) != "" {
		return
	}
	a.Victims = append(slices.Clip(a.Victims), autoscaling.Victim{Instance: id, Why: why})
}

// reasonForVictim returns why the activity removes the instance; "" if it does not.
func reasonForVictim(a *autoscaling.Activity, id autoscaling.InstanceID) note.Note {
	for _, v := range a.Victims {
		if v.Instance == id {
			return v.Why
		}
	}
	return ""
}

// awaitingActivity returns the activity that waits for the instance to enter service
// or standby; 0: none does.
func awaitingActivity(i *autoscaling.Instance) autoscaling.ActivityID {
	switch {
	case i.Arriving():
		return launchedBy(i)
	case i.State == autoscaling.EnteringStandby:
		return i.Moving
	}
	return 0
}

// launchedBy returns the activity that waits for the instance to enter service; 0:
// none does, because it comes back after a ROLLBACK.
func launchedBy(i *autoscaling.Instance) autoscaling.ActivityID {
	switch {
	case i.Moving != 0:
		return i.Moving
	case i.Served:
		return 0
	}
	return i.Activity
}

// cancelMove counts in the activity that an instance will not get where it was
// going. was is the instance before it was removed.
func cancelMove(tx *fsm.Tx, was *autoscaling.Instance, activity autoscaling.ActivityID) {
	changeRunningActivity(tx, activity, func(a *autoscaling.Activity) {
		if was.Arriving() {
			a.LaunchesCancelled++
		} else {
			a.RemovalsCancelled++
		}
		if was.Moving == activity {
			addMoveOutcome(tx, a, tx.Instance(was.Group, was.ID), autoscaling.OutcomeCancelled, "")
		}
	})
	SettleActivity(tx, activity)
}

// firstStateOfRemoval returns the state that an instance in state s enters when it
// is removed.
func firstStateOfRemoval(s autoscaling.InstanceState) autoscaling.InstanceState {
	switch s {
	case autoscaling.Initial:
		return autoscaling.Terminated
	case autoscaling.PendingWait:
		return autoscaling.TerminatingProceed
	}
	return autoscaling.Terminating
}

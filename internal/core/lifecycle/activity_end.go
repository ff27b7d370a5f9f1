package lifecycle

import (
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// SettleActivity ends the activity if each of its instances has reached its goal or
// failed: it writes status, outcomes, cooldown and events. Call it after the
// activity's counts changed; while an instance is under way, it at most starts the cooldown.
func SettleActivity(tx *fsm.Tx, id autoscaling.ActivityID) {
	a := tx.Activity(id)
	if a == nil || a.Status != autoscaling.ActivityInProgress {
		return
	}
	if a.ToLaunch+a.ToRemove > 0 || a.Launching() > 0 || a.RemovalsDone+a.RemovalsCancelled < a.Removals {
		coolDownAfterService(tx, a)
		return
	}
	if g := tx.Group(a.Group); g != nil && g.DeleteActivity == id {
		return // FinishDeletion ends it, so that whoever waits for it finds the group gone
	}
	if !a.AwaitsMove() {
		EndActivity(tx, a)
	}
}

// EndActivity ends the activity as it is and updates its group: cooldown, desired
// capacity where it follows the actual one, and the pause after a failed rebalance. It
// returns the activity as it ended.
func EndActivity(tx *fsm.Tx, a *autoscaling.Activity) *autoscaling.Activity {
	c := *a
	c.EndTime = tx.Now()
	keepVictims(tx.Reader, &c)
	c.Status = statusOf(&c)
	if a.Launches+a.Removals > 0 {
		live, final := assess.LaunchCandidates(tx.Reader, a), tx.FinalInstances(a.Group)
		c.Outcomes = slices.Concat(a.Outcomes, outcomesOf(&c, live, final)) // moves into and out of standby have theirs already
	}
	if c.Message == "" {
		c.Message = firstError(c.Outcomes)
	}
	tx.PutActivity(&c)
	if tx.Group(c.Group) == nil {
		return &c
	}
	tx.Emit(autoscaling.Event{
		Type: autoscaling.EventActivityEnded, Namespace: c.Namespace, GroupID: c.GroupID, Group: c.Group, Activity: c.ID,
		Message: describeEnd(&c), Details: autoscaling.NewDetails("kind", string(c.Kind), "status", string(c.Status)),
	})
	noteEndOnGroup(tx, &c)
	return &c
}

// noteEndOnGroup updates the group of an ended activity, unless it is DELETED.
func noteEndOnGroup(tx *fsm.Tx, a *autoscaling.Activity) {
	g := *tx.Group(a.Group)
	if g.State == autoscaling.GroupDeleted || a.Kind == autoscaling.ChangeWarmPool || a.Kind == autoscaling.MoveVolume {
		return
	}
	changed := g.Converging == a.ID
	if changed {
		g.Converging = 0
	}
	changed = coolDownAfterEnd(tx, &g, a) || changed
	changed = followActualCapacity(tx, &g) || changed
	changed = noteRebalanced(tx, &g, a) || changed
	if changed {
		PutGroup(tx, &g)
	}
}

// statusOf returns the status of an activity that ends with the counts that it has.
func statusOf(a *autoscaling.Activity) autoscaling.ActivityStatus {
	worked := a.LaunchesDone+a.RemovalsDone > 0
	switch {
	case a.Kind == autoscaling.MoveVolume:
		return a.Move.Result
	case a.LaunchesFailed > 0 && worked:
		return autoscaling.ActivityPartial
	case a.LaunchesFailed > 0:
		return autoscaling.ActivityFailed
	case a.LaunchesCancelled+a.RemovalsCancelled > 0:
		return autoscaling.ActivityCancelled
	}
	return autoscaling.ActivitySuccessful
}

// followActualCapacity sets desired to the actual capacity in groups whose desired
// follows it. What cannot be launched yet, or is still being launched or removed by another
// activity, leaves desired alone. followActualCapacity reports whether it changed the group.
func followActualCapacity(tx *fsm.Tx, g *autoscaling.Group) bool {
	if !assess.DesiredFollows(tx.Reader, g) || g.State != autoscaling.GroupActive || admission.DescribeLaunchHold(g) != "" ||
		assess.HasCondition(g, autoscaling.ConditionRestored) || assess.HasRunningActivity(tx.Reader, g.UID) {
		return false
	}
	desired := min(max(assess.StandingCapacity(tx.Reader, g.UID), g.AutomaticMin()), g.Max)
	if desired == g.Desired || admission.ObstacleOf(tx.Reader, g, tx.Now(), ^assess.ComingRoom) != nil {
		return false
	}
	tx.Emit(autoscaling.Event{
		Type: autoscaling.EventDesiredChanged, Namespace: g.Namespace, GroupID: g.ID, Group: g.UID,
		Message: note.DesiredFollows(g.Desired, desired),
	})
	SetDesired(tx.Reader, g, desired)
	nextGeneration(g)
	return true
}

// maxReads bounds the instances of each kind that outcomesOf reads. Other activities may launch or remove
// any number at the same time.
const maxReads = 2000

// outcomesOf returns what became of the activity's instances, at most MaxOutcomes.
// No instance appears twice: an activity never both launches and removes the same
// instance. Of the instances that are not final, only those that it launched matter: it
// ends after the last one that it removes.
func outcomesOf(a *autoscaling.Activity, live, final iter.Seq[*autoscaling.Instance]) []autoscaling.Outcome {
	all := make([]autoscaling.Outcome, 0, min(autoscaling.MaxOutcomes-len(a.Outcomes), int(a.Launches+a.Removals)))
	for _, instances := range []iter.Seq[*autoscaling.Instance]{live, final} {
		read := 0
		for i := range instances {
			if read++; read > maxReads || i.State.Final() && i.EndTime < a.StartTime {
				break // the newest end comes first
			}
			switch {
			case i.ParkMode != "" && a.HasOutcome(i.ID): // recorded when it reached the warm pool
			case a.ID == i.Activity:
				all = append(all, launchOutcome(i, a))
			case a.ID == i.Leaving:
				all = append(all, removalOutcome(i))
			}
			if len(all) == cap(all) {
				return all // the others of a large group need not be read
			}
		}
	}
	return all
}

func launchOutcome(i *autoscaling.Instance, a *autoscaling.Activity) autoscaling.Outcome {
	o := autoscaling.Outcome{
		Instance: i.ID, Direction: autoscaling.DirectionLaunch, StartTime: max(i.CreateTime, a.StartTime),
		EndTime: i.StateTime, State: i.State,
	}
	if i.Origin == autoscaling.OriginAttached {
		o.Direction = autoscaling.DirectionAttach
	}
	switch {
	case i.Served:
		o.Status = autoscaling.OutcomeSuccessful
	case i.Failure() != "":
		o.Status, o.Error = autoscaling.OutcomeFailed, i.Failure()
	default:
		o.Status, o.Cause = autoscaling.OutcomeCancelled, i.StatusReason
	}
	return o
}

func removalOutcome(i *autoscaling.Instance) autoscaling.Outcome {
	o := autoscaling.Outcome{
		Instance: i.ID, Direction: autoscaling.DirectionTerminate, Status: autoscaling.OutcomeSuccessful,
		StartTime: assess.LeftAt(i), EndTime: i.EndTime, State: i.State, Cause: i.UnhealthyReason(),
	}
	if i.State == autoscaling.Detached {
		o.Direction = autoscaling.DirectionDetach
	}
	return o
}

func firstError(outcomes []autoscaling.Outcome) note.Note {
	for _, o := range outcomes {
		if o.Error != "" {
			return o.Error
		}
	}
	return ""
}

// describeEnd returns how the activity ended, such as
// "SCALE_OUT PARTIAL: 1 of 2 launched, 1 failed".
func describeEnd(a *autoscaling.Activity) note.Note {
	results := append(make([]any, 0, 4), a.Kind, a.Status)
	if a.Kind == autoscaling.MoveVolume {
		return note.ActivityEnded(a.Kind, a.Status, a.Message)
	}
	if a.Launches > 0 {
		joined := note.LaunchedOf
		switch a.Kind {
		case autoscaling.Attach:
			joined = note.AttachedOf
		case autoscaling.ExitStandby:
			joined = note.BackInServiceOf
		}
		results = append(results, joined(a.LaunchesDone, a.Launches, a.LaunchesFailed, a.LaunchesCancelled))
	}
	if a.Removals > 0 {
		left := note.RemovedOf
		switch a.Kind {
		case autoscaling.Detach:
			left = note.DetachedOf
		case autoscaling.EnterStandby:
			left = note.OnStandbyOf
		}
		results = append(results, left(a.RemovalsDone, a.Removals, a.RemovalsCancelled))
	}
	if a.Launches+a.Removals == 0 {
		results = append(results, note.NothingStarted())
		for _, n := range a.Notes {
			results = append(results, n)
		}
	}
	return note.ActivityEnded(results...)
}

package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// EnterStandby begins the way of an instance in service to standby as part of
// activity a, and counts it in a. a is the caller's own copy.
func EnterStandby(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, a *autoscaling.Activity, reason note.Note) {
	c := *i
	c.Moving = a.ID
	a.Removals++
	EnterStateUncounted(tx, g, &c, autoscaling.EnteringStandby, reason)
	if c.State != autoscaling.Standby {
		return
	}
	// The instance is behind no balancer and had nothing to wait for.
	a.RemovalsDone++
	c.Moving = 0
	PutInstance(tx, &c)
	addMoveOutcome(tx, a, &c, autoscaling.OutcomeSuccessful, "")
}

// ExitStandby begins the way of an instance on standby back into service as part of
// the running activity. Its machine runs, even if the state does not know that yet.
func ExitStandby(tx *fsm.Tx, i *autoscaling.Instance, activity autoscaling.ActivityID, reason note.Note) {
	c := *i
	if c.Stopped {
		ReviveMachine(tx, &c)
	}
	c.Moving = activity
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.WithdrawTime = 0 })
	EnterState(tx, &c, autoscaling.PendingProceed, reason)
}

// finishMove ends the way of an instance into or out of standby and counts it in the
// activity that moved it.
func finishMove(tx *fsm.Tx, i *autoscaling.Instance, count func(*autoscaling.Activity)) {
	activity := i.Moving
	i.Moving = 0
	PutInstance(tx, i)
	changeRunningActivity(tx, activity, func(a *autoscaling.Activity) {
		count(a)
		addMoveOutcome(tx, a, i, autoscaling.OutcomeSuccessful, "")
	})
	SettleActivity(tx, activity)
}

// addMoveOutcome records in the activity what became of an instance that went into or
// out of standby. It is recorded when it is known, because the instance does not
// remember which activity moved it.
func addMoveOutcome(tx *fsm.Tx, a *autoscaling.Activity, i *autoscaling.Instance, status autoscaling.OutcomeStatus,
	failure note.Note) {
	o := autoscaling.Outcome{
		Instance: i.ID, Direction: autoscaling.DirectionDetach, Status: status, StartTime: a.StartTime,
		EndTime: tx.Now(), State: i.State, Error: failure,
	}
	if a.Kind == autoscaling.ExitStandby {
		o.Direction = autoscaling.DirectionAttach
	}
	a.Outcomes = append(slices.Clone(a.Outcomes), o)
}

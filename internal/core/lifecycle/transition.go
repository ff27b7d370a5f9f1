package lifecycle

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// EnterState moves the instance into state s, which the lifecycle table must allow,
// and on through the states in which it has nothing to do: an instance without
// balancers passes through PENDING_PROCEED at once. Each state on the way has its entry
// in the timeline and its event; the record is put once. Then EnterState counts in the
// activity that the instance has arrived, which may end the activity.
//
// i is the caller's own copy. Afterwards it has the instance's new state.
func EnterState(tx *fsm.Tx, i *autoscaling.Instance, s autoscaling.InstanceState, message note.Note) {
	passTo(tx, tx.Group(i.Group), i, s, message)
	first := i.State == autoscaling.InService && !i.Served && i.Moving == 0 && !i.ID.IsJob()
	i.Served = i.Served || first
	if i.State == autoscaling.Warmed {
		arriveInPool(tx, i)
		return
	}
	PutInstance(tx, i)
	countArrival(tx, i, first)
	countDeadlineMet(tx, i)
}

// EnterStateUncounted is EnterState for callers that count in the activity by
// themselves.
func EnterStateUncounted(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, s autoscaling.InstanceState, message note.Note) {
	passTo(tx, g, i, s, message)
	PutInstance(tx, i)
	countDeadlineMet(tx, i)
}

// passTo is EnterState without putting the record and without counting.
func passTo(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, s autoscaling.InstanceState, message note.Note) {
	if s.LeavingForGood() {
		presumeStart(tx, g, i)
	}
	s = detourThroughHooks(tx, g, i, s)
	// The loop ends because each next state is later in the order of life.
	for {
		if i.State != 0 && !i.State.CanBecome(s) {
			panic(fmt.Sprintf("lifecycle: %s cannot go from %s to %s", i.ID, i.State, s))
		}
		leaveWaits(tx, i)
		waited := i.State == autoscaling.PendingWait
		i.State, i.Step = s, autoscaling.StepNone
		i.StateTime, i.Deadline = tx.Now(), 0
		i.RetryTime, i.Attempts = 0, 0
		if message != "" {
			i.StatusReason = message
		}
		AddTimelineEntry(tx, i, autoscaling.StepNone, message)
		if s == autoscaling.Pending || (s == autoscaling.PendingProceed && (i.Served || waited)) {
			i.LaunchDeadline = tx.Now().Add(assess.LaunchTimeout(g.For(i)))
		}
		if s == autoscaling.PendingProceed && i.Served {
			// The group and the program on the machine may have changed while the
			// instance was out of service.
			FitInstance(tx.Reader, tx.Now(), g, i)
			i.ProbeChecked, i.ProbeHealthy = false, false
		}
		reserveFinish(tx, g, i)
		beginStep(tx, g, i, nextStep(tx, g, i, autoscaling.StepNone))
		if s == autoscaling.Initial {
			i.Deadline = tx.Now().Add(assess.LaunchTimeout(g.For(i))) // INITIAL has no step that sets one
		}
		applyState(tx, g, i)
		EmitInstanceEvent(tx, g, i, autoscaling.EventInstanceState, autoscaling.StepNone, message)
		announceWaits(tx, g, i)
		next, ok := nextState(tx, g, i)
		if !ok {
			return
		}
		s, message = next, ""
	}
}

// FinishStep ends the current step and begins the next one, in the same state or in
// the next. i is the caller's own copy; it is put.
func FinishStep(tx *fsm.Tx, i *autoscaling.Instance, message note.Note) {
	g := tx.Group(i.Group)
	PassStep(tx, g, i, message)
	if next, ok := nextState(tx, g, i); ok {
		EnterState(tx, i, next, "")
		return
	}
	PutInstance(tx, i)
	announceWaits(tx, g, i)
}

// PassStep ends the current step and begins the next one of the same state, if there is one. It
// does not put the instance.
func PassStep(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, message note.Note) {
	done, line := i.Step, message
	if done == autoscaling.StepCreate {
		line = "" // the message is the machine's id, which the record has already
	}
	AddTimelineEntry(tx, i, done, line)
	EmitInstanceEvent(tx, g, i, autoscaling.EventInstanceStep, done, message)
	i.RetryTime, i.Attempts = 0, 0
	if done == autoscaling.StepDrain && i.Leaving != 0 {
		countDrained(tx, i.Leaving)
	}
	beginStep(tx, g, i, nextStep(tx, g, i, done))
}

// nextState returns the state that follows when the instance has no step left in its
// current one. It reports false while there is a step, and in states that last.
func nextState(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) (autoscaling.InstanceState, bool) {
	if i.Step != autoscaling.StepNone {
		return 0, false
	}
	switch i.State {
	case autoscaling.Pending:
		if isHeldByHooks(tx, g, i) {
			return autoscaling.PendingWait, true
		}
		return autoscaling.PendingProceed, true
	case autoscaling.PendingWait:
		return autoscaling.PendingProceed, true
	case autoscaling.PendingProceed:
		if i.Warm {
			return autoscaling.Parking, true
		}
		return autoscaling.InService, true
	case autoscaling.Parking:
		return autoscaling.Warmed, true
	case autoscaling.EnteringStandby:
		return autoscaling.Standby, true
	case autoscaling.Detaching:
		return autoscaling.Detached, true
	case autoscaling.Terminating:
		if isHeldByHooks(tx, g, i) {
			return autoscaling.TerminatingWait, true
		}
		return autoscaling.TerminatingProceed, true
	case autoscaling.TerminatingWait:
		return autoscaling.TerminatingProceed, true
	case autoscaling.TerminatingProceed:
		if assess.LeavesAlive(i) {
			return autoscaling.Detached, true
		}
		return autoscaling.Terminated, true
	}
	return 0, false
}

// applyState sets the fields that follow from the state that the instance has just
// entered, before the record is put.
func applyState(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	now := tx.Now()
	i.Canary = i.Canary && i.State.Counted()
	switch i.State {
	case autoscaling.Initial, autoscaling.Pending, autoscaling.PendingProceed:
		RecordVolumes(tx, g, i)
	case autoscaling.InService:
		RecordVolumes(tx, g, i)
		i.Health = autoscaling.HealthHealthy
		i.ClearUnhealthy()
		if g != nil {
			i.GraceUntil = now.Add(g.For(i).HealthCheck.GracePeriod)
			i.WarmUntil = now.Add(assess.InstanceWarmup(tx.Reader, g.For(i), i))
			i.LifetimeUntil = assess.LifetimeEnd(g, i)
			FitInstance(tx.Reader, now, g, i)
			i.Deadline = drainUntil(now, i)
		}
	case autoscaling.Warmed:
		i.Balancers, i.AccessLists, i.LoweredDesired, i.StatusReason = nil, nil, false, ""
	case autoscaling.Terminated, autoscaling.Detached:
		i.EndTime = now
		i.MachineRunning = i.MachineRunning && i.State == autoscaling.Detached
	}
	if g != nil && assess.FollowsAccessLists(i.State) {
		FitAccessLists(g, i) // the group may have changed since the state before
	}
}

// countArrival counts in the activity that the instance has got where it was going. first says
// that it serves for the first time.
func countArrival(tx *fsm.Tx, i *autoscaling.Instance, first bool) {
	served := func(a *autoscaling.Activity) {
		a.LaunchesDone++
		a.LastServed = max(a.LastServed, tx.Now())
	}
	switch {
	case i.State == autoscaling.InService && i.Moving != 0: // back from standby
		finishMove(tx, i, served)
	case i.State == autoscaling.Standby && i.Moving != 0:
		finishMove(tx, i, func(a *autoscaling.Activity) { a.RemovalsDone++ })
	case first:
		forgetLaunchFailures(tx, i)
		changeRunningActivity(tx, i.Activity, served)
		removeReplaced(tx, i)
		continueRemoval(tx, i.Activity)
		SettleActivity(tx, i.Activity)
	case i.State.Final() && i.Leaving != 0:
		countRemoval(tx, i.Leaving)
	}
}

// countRemoval counts in the activity that one of its removals is done.
func countRemoval(tx *fsm.Tx, id autoscaling.ActivityID) {
	changeRunningActivity(tx, id, func(a *autoscaling.Activity) { a.RemovalsDone++ })
	continueRemoval(tx, id)
	SettleActivity(tx, id)
}

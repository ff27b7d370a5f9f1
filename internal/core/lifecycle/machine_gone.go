package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// EndMachine records that the machine of a live instance has ended without being
// stopped: the provider lists it as stopped, with message, or no longer lists it
// (lost). It does nothing if the instance has no machine, or if that is known.
func EndMachine(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, lost bool, message note.Note) {
	if i := LiveInstance(tx, group, id); lost && i != nil && i.MachineRemains() {
		endMachine(tx, i, note.MachineLost(), false)
		return
	}
	if lost {
		if i := LiveInstance(tx, group, id); i != nil {
			countLoss(tx, i)
		}
		EndMachineFor(tx, group, id, note.MachineLost())
		return
	}
	EndMachineFor(tx, group, id, note.MachineEnded(message))
}

// EndMachineFor is EndMachine with the whole reason.
func EndMachineFor(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, reason note.Note) {
	i := LiveInstance(tx, group, id)
	if i == nil || i.MachineID == "" || i.Stopped {
		return
	}
	endMachine(tx, i, reason, false)
}

func endMachine(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note, remains bool) {
	c := *i
	c.MachineRunning, c.Stopped = false, true
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.MachineRemains = remains })
	if reason == note.MachineLost() {
		tx.Emit(InstanceEvent(tx, i, autoscaling.EventMachineLost, reason))
	}
	if i.ID.IsJob() { // see ExitJob for one with an exit code
		EndJob(tx, &c, autoscaling.JobUnknown, reason)
		return
	}
	if !c.State.Launching() && assess.NextJobWait(&c) >= 0 { // a job may have to clean up after the machine
		endProgramWaits(tx, &c, autoscaling.ResultContinue, assess.EndedByMachine)
		c.StatusReason = reason
		continueWaits(tx, &c, reason)
		return
	}
	switch c.State {
	case autoscaling.Pending, autoscaling.PendingWait, autoscaling.PendingProceed:
		FailLaunch(tx, &c, reason)
	case autoscaling.Parking, autoscaling.Warmed:
		if assess.IsInterruption(reason) && !c.Arriving() {
			EnterState(tx, &c, autoscaling.Terminating, reason)
			return
		}
		FailWarm(tx, &c, reason)
	case autoscaling.TerminatingWait:
		EnterState(tx, &c, autoscaling.TerminatingProceed, reason)
	case autoscaling.Detaching:
		endMachineDetaching(tx, &c, reason)
	case autoscaling.TerminatingProceed:
		if c.Step == autoscaling.StepStop {
			FinishStep(tx, &c, reason)
			return
		}
		PutInstance(tx, &c)
	default:
		c.StatusReason = reason
		c.ChangeTrouble(func(t *autoscaling.Trouble) { t.HealthMessage = reason })
		if c.Step == autoscaling.StepDrain {
			c.Deadline = tx.Now().Add(beginDrain(&c))
		}
		PutInstance(tx, &c)
		if !versions.HasCountedFailure(i) {
			countEnd(tx, &c, reason)
		}
	}
}

// countEnd tells a refresh of an end at once, since a suspension or a removal may keep the instance from becoming unhealthy.
func countEnd(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) {
	g := tx.Group(i.Group)
	mayPredateRestore := tx.Hold() != nil // the service may have removed the machine itself
	if g != nil && assess.IsStaying(i) && !mayPredateRestore && !assess.HasDoneTask(g, i) {
		CountRefreshFailure(tx, i, reason)
	}
}

// endMachineDetaching continues the detachment of an instance whose machine has
// ended: it waits neither for hooks nor for open requests.
func endMachineDetaching(tx *fsm.Tx, c *autoscaling.Instance, reason note.Note) {
	switch c.Step {
	case autoscaling.StepHooks:
		leaveWaits(tx, c)
		FinishStep(tx, c, reason)
		return
	case autoscaling.StepDrain:
		c.Deadline = tx.Now().Add(beginDrain(c))
	}
	c.StatusReason = reason
	PutInstance(tx, c)
}

// ExtendComeback adds to that time what of it the provider has been unreachable. g is the caller's own copy, and
// still has the condition.
func ExtendComeback(g *autoscaling.Group, now autoscaling.Time) {
	for _, c := range g.Conditions {
		if c.Type == autoscaling.ConditionProviderDown && c.Time < assess.ComebackEnd(g) {
			g.ResumeTime = g.ResumeTime.Add(now.Sub(max(c.Time, g.ResumeTime)))
		}
	}
}

package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// ExpireDeadline acts on a deadline of the instance that has passed: a launch fails, a
// drain ends, a removal is tried again. It does nothing before the deadline.
func ExpireDeadline(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	g, i := tx.Group(group), LiveInstance(tx, group, id)
	if g == nil || i == nil {
		return
	}
	if assess.SkipsHooks(g, i) {
		skipWaits(tx, i)
		return
	}
	if admission.MustStopWaiting(tx.Reader, g, i) {
		stopWaiting(tx, i)
		return
	}
	if d := assess.DeadlineOf(g, i); d == 0 || tx.Now() < d {
		return
	}
	c := *i
	switch {
	case i.Step == autoscaling.StepHooks:
		expireWaits(tx, g, &c)
	case i.State == autoscaling.Initial:
		FailLaunch(tx, i, note.LaunchNotBegun(assess.LaunchTimeout(g.For(i)), launchObstacle(g)))
	case mayServeUnnamed(tx.Reader, g, i):
		JoinNames(tx, &c)
	case i.Restarts() && i.Step == autoscaling.StepPark:
		AbandonBackupStop(tx, i, describeParkingTimeout(i))
	case i.Step == autoscaling.StepBackup:
		EndBackupStop(tx, i)
	case outlastsLaunchTimeout(tx.Reader, g, i, tx.Now()):
		c.LaunchDeadline = tx.Now().Add(assess.LaunchTimeout(g.For(i)))
		c.Deadline = c.LaunchDeadline
		PutInstance(tx, &c)
	case i.State.Launching() && i.Step != autoscaling.StepDrain:
		FailLaunch(tx, i, describeTimeout(g, i))
	case i.State == autoscaling.Parking && i.Step != autoscaling.StepDrain:
		FailWarm(tx, i, describeParkingTimeout(i))
	case assess.DrainsHost(i), i.State == autoscaling.TerminatingProceed, i.State == autoscaling.Detaching && i.Step != autoscaling.StepDrain:
		retryRemoval(tx, &c)
	case wouldFreezeClients(i):
		recordCutDrain(tx, &c)
		setBalancers(&c, autoscaling.AttachmentRemoving, autoscaling.AttachmentDraining)
		EnterState(tx, &c, autoscaling.Terminating, note.DrainTimedOut())
	case assess.HasBalancerIn(i, autoscaling.AttachmentDraining):
		recordCutDrain(tx, &c)
		setBalancers(&c, autoscaling.AttachmentRemoving, autoscaling.AttachmentDraining)
		c.Deadline = tx.Now().Add(assess.DeregisterPatience)
		if c.Step != autoscaling.StepDrain {
			c.Deadline = 0 // the instance is in service and the group has left the pool
		}
		c.StatusReason = note.DrainTimedOut()
		PutInstance(tx, &c)
	case c.Step == autoscaling.StepDrain:
		// The pool does not respond. The instance continues; step REVOKE takes its
		// address out before it is final.
		FinishStep(tx, &c, note.DrainUnconfirmed())
	default:
		c.Deadline = 0
		PutInstance(tx, &c)
	}
}

// describeTimeout returns why a launch has timed out.
func describeTimeout(g *autoscaling.Group, i *autoscaling.Instance) note.Note {
	last := note.Note("")
	switch {
	case i.AwaitsChecks() && i.HealthMessage() != "":
		last = i.HealthMessage()
	case i.Attempts > 0 && i.StatusReason != "":
		last = i.StatusReason
	}
	return note.StepTimedOut(i.Step, assess.LaunchTimeout(g.For(i)), last)
}

// launchObstacle returns why instances of the group were not started.
func launchObstacle(g *autoscaling.Group) note.Note {
	if why := admission.DescribeLaunchHold(g); why != "" {
		return why
	}
	for _, c := range g.Conditions {
		switch c.Type {
		case autoscaling.ConditionProviderDown, autoscaling.ConditionLaunchSuspended, autoscaling.ConditionBelowDesired:
			return c.Message
		}
	}
	return note.LaunchesWereHeld()
}

// retryRemoval gives a step of a removal more time: an instance never stays behind half
// removed. upkeep raises INSTANCE_OVERDUE on the group meanwhile.
func retryRemoval(tx *fsm.Tx, c *autoscaling.Instance) {
	c.Deadline = tx.Now().Add(assess.RemovalPatience)
	c.RetryTime = 0
	if c.Attempts == 0 || c.StatusReason == "" {
		c.StatusReason = note.StepTakesLong(c.Step)
	}
	PutInstance(tx, c)
}

// A machine boots and takes a task also while its provider cannot say so. This file keeps that task whole.

// awaitsStartReport reports whether the instance's machine may run, and its provider has yet to confirm that. On a host,
// it must have been seen to start: a host that does not answer is judged as a whole.
func awaitsStartReport(i *autoscaling.Instance) bool {
	isStarting := assess.IsFirstLaunch(i) && i.Step == autoscaling.StepStart && !i.MachineRunning && !i.Stopped
	isUnanswered := i.Attempts > 0 && i.Host == ""
	mayRun := i.RunningSince != 0 || isUnanswered
	return isStarting && mayRun && !i.ID.IsJob()
}

// presumeStart lets such an instance finish if it has a busy check. Its ordinary stop could reach the machine before a
// listing does. i is the caller's own copy, and is about to leave.
func presumeStart(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	if i.RunningSince != 0 || !awaitsStartReport(i) {
		return
	}
	started := *i
	started.RunningSince = tx.Now()
	if disruption.MayBeBusy(g, &started) {
		*i = started
	}
}

// outlastsLaunchTimeout reports whether such an instance is held, since it could not finish its task after a failed launch.
func outlastsLaunchTimeout(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	if assess.AwaitsContact(i) { // without that wait it would be in service, where each protection counts
		return !disruption.Decide(r, g, i, disruption.UnseenStart, now).MayGo()
	}
	return awaitsStartReport(i) && !disruption.Decide(r, g, i, disruption.UnconfirmedStart, now).MayGo()
}

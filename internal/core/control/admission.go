package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// refusal is why a request is not accepted.
type refusal struct {
	reason  autoscaling.Reason
	message note.Note
	retry   autoscaling.Time // when to ask again; 0: waiting alone does not help
	// violations are the items of a batch that were refused.
	violations []autoscaling.Violation
}

func refuse(reason autoscaling.Reason, message note.Note) *refusal {
	return &refusal{reason: reason, message: message}
}

// refuseRequest returns why the group does not accept the request now, whatever the
// request would change; nil: it does.
func refuseRequest(tx *fsm.Tx, g *autoscaling.Group, a *capacityRequest) *refusal {
	switch {
	case g.State == autoscaling.GroupDeleting:
		return refuse(autoscaling.GroupIsDeleting, note.GroupDeleting(g.ID))
	case g.State == autoscaling.GroupPaused && !a.allowPaused:
		return refuse(autoscaling.GroupIsPaused, note.GroupPaused(g.ID))
	case a.trigger.Kind == autoscaling.TriggerAlarm && assess.Suspends(g, autoscaling.ProcessAlarm):
		return processSuspended(g, autoscaling.ProcessAlarm)
	}
	if !a.allowBusy {
		if by := blockingActivity(tx, g); by != nil {
			return refuse(autoscaling.ActivityRunning, note.ActivityRunning(by.ID, by.Kind, g.ID))
		}
	}
	if g.CooldownUntil > tx.Now() && (!a.allowInCooldown || g.CooldownScope == autoscaling.CooldownAll) {
		r := refuse(autoscaling.Cooldown, note.CoolsDown(g.ID, g.CooldownUntil, g.CooldownCause))
		r.retry = g.CooldownUntil
		return r
	}
	return nil
}

// blockingActivity returns the activity that simple rules have to wait for; nil: there
// is none. Activities of the service itself do not block rules: they only make up for
// what is missing. Nor do those whose instances have left service.
func blockingActivity(tx *fsm.Tx, g *autoscaling.Group) *autoscaling.Activity {
	for a := range tx.RunningActivities(g.UID) {
		switch a.Kind {
		case autoscaling.ScaleOut, autoscaling.ScaleIn, autoscaling.Attach, autoscaling.Detach:
			isRequested := a.Trigger.Kind != autoscaling.TriggerSystem && a.Trigger.Kind != autoscaling.TriggerHealthCheck
			if isRequested && !assess.HasLeftService(a) {
				return a
			}
		}
	}
	return nil
}

// describeUnchanged returns why a proposal leaves the desired capacity as it is.
func describeUnchanged(g *autoscaling.Group, p scaling.Proposal) note.Note {
	switch p.Clamp {
	case scaling.ClampMin:
		return note.HeldAtMin(g.ID, g.Min)
	case scaling.ClampMax:
		return note.HeldAtMax(g.ID, g.Max)
	}
	return note.DesiredHeld(g.ID, p.To)
}

// refuseChange returns why desired may not be changed to the value; nil: it may.
func (o Operations) refuseChange(tx *fsm.Tx, g *autoscaling.Group, to int32) *refusal {
	switch {
	case to > g.Desired && assess.Suspends(g, autoscaling.ProcessLaunch):
		return processSuspended(g, autoscaling.ProcessLaunch)
	case to < g.Desired && assess.Suspends(g, autoscaling.ProcessTerminate):
		return processSuspended(g, autoscaling.ProcessTerminate)
	case to > g.Desired && g.State == autoscaling.GroupActive:
		if problem := o.checkLaunchable(tx.Reader, g); problem != nil {
			return refuse(problem.Reason, problem.Note)
		}
	}
	return nil
}

// processSuspended returns the refusal of an operation whose process is suspended.
func processSuspended(g *autoscaling.Group, p autoscaling.Process) *refusal {
	return refuse(autoscaling.ProcessSuspended, note.ProcessHeld(p, g.ID))
}

// refuseOutOfBounds refuses a desired capacity outside min_size and max_size.
func refuseOutOfBounds(g *autoscaling.Group, desired int32) *refusal {
	if g.Override != nil && g.Clamp(desired) != desired {
		return refuse(autoscaling.OutOfRange, note.OutsideOverride(desired, g.Min, g.Max, g.ID, g.Override.Order.EndTime))
	}
	if desired < g.Min {
		return refuse(autoscaling.OutOfRange, note.BelowMin(desired, g.Min, g.ID))
	}
	if desired > g.Max {
		return refuse(autoscaling.OutOfRange, note.AboveMax(desired, g.Max, g.ID))
	}
	return nil
}

// err returns the refusal as the error of a request that has no activity to record it
// in.
func (r *refusal) err(tx *fsm.Tx, g *autoscaling.Group) error {
	err := autoscaling.Refusal(r.reason, r.message)
	err.Resource = groupResource(g)
	err.Violations = r.violations
	if r.retry > tx.Now() {
		err.RetryAfter = r.retry.Sub(tx.Now())
	}
	return err
}

package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// recordRefusal records a refusal as an activity with status REJECTED. Equal refusals share
// one activity until another activity begins, without events of their own, so that alarms that are
// refused all night fill neither the list of activities nor the event log.
func recordRefusal(tx *fsm.Tx, g *autoscaling.Group, a *capacityRequest, r *refusal) *autoscaling.Activity {
	if last := repeatedRefusal(tx, g, a, r); last != nil {
		noteNewestRefusal(tx, g.UID, last.ID)
		return tx.ChangeActivity(last.ID, func(last *autoscaling.Activity) bool {
			last.Repeats++
			last.LastTime, last.EndTime = tx.Now(), tx.Now()
			last.Cause, last.Message, last.RetryTime, last.Violations = a.action, r.message, r.retry, r.violations
			return true
		})
	}
	rejected := &autoscaling.Activity{
		ID: tx.NewActivityID(), Namespace: g.Namespace, GroupID: g.ID, Group: g.UID,
		Kind: a.kind, Status: autoscaling.ActivityRejected, Trigger: a.trigger, Cause: a.action,
		From: g.Desired, To: g.Desired,
		Reason: r.reason, Message: r.message, RetryTime: r.retry, Violations: r.violations, Repeats: 1,
		StartTime: tx.Now(), EndTime: tx.Now(), LastTime: tx.Now(),
	}
	a.announce(tx, g)
	tx.PutActivity(rejected)
	e := assess.GroupEvent(g, autoscaling.EventRequestRefused, a.subject, r.message)
	e.Activity = rejected.ID
	e.Details = autoscaling.NewDetails("reason", string(r.reason), "trigger", string(a.trigger.Kind), "rule", a.trigger.Rule)
	tx.Emit(e)
	noteNewestRefusal(tx, g.UID, rejected.ID)
	return rejected
}

func noteNewestRefusal(tx *fsm.Tx, group autoscaling.UID, id autoscaling.ActivityID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		changed := g.RefusalActivity != id
		g.RefusalActivity = id
		return changed
	})
}

// maxFoldedSources bounds how many alarms and tasks may be refused in turns without filling the
// list of activities.
const maxFoldedSources = 20

// repeatedRefusal returns the activity that records the same refusal, if there were only refusals
// since; nil: there is none. A caller's request is compared only with the newest one, so that the
// list shows what callers asked for, in order.
func repeatedRefusal(tx *fsm.Tx, g *autoscaling.Group, a *capacityRequest, r *refusal) *autoscaling.Activity {
	most := maxFoldedSources
	if a.trigger.Kind == autoscaling.TriggerManual {
		most = 1
	}
	for last := range tx.Activities(g.UID) {
		if most--; last.Status != autoscaling.ActivityRejected || most < 0 {
			return nil
		}
		was, is := last.Trigger, a.trigger
		was.RequestID, is.RequestID = "", ""
		if was == is && last.Reason == r.reason && last.Kind == a.kind {
			return last
		}
	}
	return nil
}

// RefusalError returns the error for the caller of a refused request, whose metadata
// name the activity; nil: the activity was not refused.
func RefusalError(a *autoscaling.Activity) *autoscaling.Error {
	if a.Status != autoscaling.ActivityRejected {
		return nil
	}
	err := autoscaling.Refusal(a.Reason, a.Message)
	err.Resource = autoscaling.GroupResource(a.Namespace, a.GroupID)
	err.Violations = a.Violations
	err.Metadata = map[string]string{"activity": autoscaling.ActivityResource(a.Namespace, a.GroupID, a.ID)}
	if values, found := a.Message.Find(note.JobGroupInUse("", "", "")); found {
		err.Metadata["hook"] = values[1].String()
	}
	if a.RetryTime > a.LastTime {
		err.RetryAfter = a.RetryTime.Sub(a.LastTime)
	}
	return err
}

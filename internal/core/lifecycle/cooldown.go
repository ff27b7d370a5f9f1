package lifecycle

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A cooldown follows an activity once that has changed the capacity that serves. For an activity that only removes
// instances, that is when the last one has left service. Their hooks and stops may take hours more, and hold no rule.

// CountLeaving records whether an instance that has begun to leave is out of service already, or drains first. a is the
// caller's own copy.
func CountLeaving(tx *fsm.Tx, a *autoscaling.Activity, i *autoscaling.Instance) {
	if i.Step == autoscaling.StepDrain {
		a.Draining++
	} else {
		a.LastServed = max(a.LastServed, tx.Now())
	}
}

// countDrained records that an instance of the activity has left service.
func countDrained(tx *fsm.Tx, id autoscaling.ActivityID) {
	changeRunningActivity(tx, id, func(a *autoscaling.Activity) {
		a.LastServed = max(a.LastServed, tx.Now())
		a.Draining = max(0, a.Draining-1)
	})
	if a := tx.Activity(id); a != nil && a.Status == autoscaling.ActivityInProgress {
		coolDownAfterService(tx, a)
	}
}

// coolDownAfterService starts the cooldown of a running activity if its instances have left service.
func coolDownAfterService(tx *fsm.Tx, a *autoscaling.Activity) {
	if !assess.HasLeftService(a) || !extendsCooldown(tx.Group(a.Group), a, tx.Now()) {
		return
	}
	tx.ChangeGroup(a.Group, func(g *autoscaling.Group) bool {
		g.CooldownUntil = cooldownEnd(a)
		g.CooldownCause = note.CooldownAfterService(a.ID, a.Kind)
		return true
	})
}

// coolDownAfterEnd starts the cooldown of an ended activity that has launched or removed something, and reports whether
// it has changed g, the caller's own copy. The event comes here even if the cooldown has begun earlier, since programs
// take it for the last one of an activity.
func coolDownAfterEnd(tx *fsm.Tx, g *autoscaling.Group, a *autoscaling.Activity) bool {
	starts := a.LaunchesDone+a.RemovalsDone > 0 && extendsCooldown(g, a, tx.Now())
	isRunning := a.Removals > 0 && g.CooldownUntil > tx.Now() && g.CooldownCause == note.CooldownAfterService(a.ID, a.Kind)
	if !starts && !isRunning {
		return false
	}
	until := cooldownEnd(a)
	g.CooldownUntil = until
	g.CooldownCause = note.CooldownBecause(a.ID, a.Kind, a.Status)
	tx.Emit(autoscaling.Event{
		Type: autoscaling.EventCooldownStarted, Namespace: a.Namespace, GroupID: a.GroupID, Group: a.Group, Activity: a.ID,
		Message: note.CooldownStarted(until), Details: autoscaling.NewDetails("until", until.String()),
	})
	return true
}

// ForgetStartedCooldowns keeps running activities from starting a cooldown again that a caller has ended.
func ForgetStartedCooldowns(tx *fsm.Tx, group autoscaling.UID) {
	for _, a := range slices.Collect(tx.RunningActivities(group)) {
		if a.Cooldown() > 0 && assess.HasLeftService(a) {
			changeRunningActivity(tx, a.ID, func(a *autoscaling.Activity) { a.CooldownMicros = 0 })
		}
	}
}

// cooldownEnd counts from when the activity's last instance entered or left service.
func cooldownEnd(a *autoscaling.Activity) autoscaling.Time {
	return cmp.Or(a.LastServed, a.EndTime).Add(a.Cooldown())
}

func extendsCooldown(g *autoscaling.Group, a *autoscaling.Activity, now autoscaling.Time) bool {
	return a.Cooldown() > 0 && cooldownEnd(a) > max(now, g.CooldownUntil)
}

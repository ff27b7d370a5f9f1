package control

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// capacityRequest is a request to change capacity, with its origin and with what may
// refuse it. All triggers go through the same functions with it: users, rules, alarms
// and schedules.
type capacityRequest struct {
	trigger autoscaling.Trigger
	kind    autoscaling.ActivityKind // of the activity that records a refusal
	subject string                   // id of the rule or task, for events
	// action is what was done, such as "alarm task cpu-high requested rule add-two"; reason
	// is what led to it and may be empty.
	action, reason note.Note
	// clamp is the bound that limited the change, and wanted the capacity without it.
	clamp  scaling.Clamp
	wanted int64
	// cooldown is what the activity starts; 0: none.
	cooldown time.Duration
	decision *autoscaling.Decision // of continuous rules

	allowPaused     bool // accepted by a paused group, to take effect on resume
	allowBusy       bool // accepted while an activity runs that simple rules wait for
	allowInCooldown bool // accepted during a cooldown unless its scope is ALL

	announced bool // its event TRIGGER_FIRED is written
}

// newManualRequest returns a caller's request to change a group. action is
// what the caller did.
func newManualRequest(c Caller, action note.Note) capacityRequest {
	return capacityRequest{
		trigger: autoscaling.Trigger{Kind: autoscaling.TriggerManual, Principal: c.Principal, RequestID: c.RequestID},
		action:  action,
	}
}

// describeMove returns the cause of an activity that changes desired.
func (a *capacityRequest) describeMove(from, to int32) note.Note {
	switch {
	case from == to:
		return note.DesiredStays(a.action, to, a.reason)
	case a.clamp == scaling.ClampMin:
		return note.DesiredAtMin(a.action, from, to, a.wanted, a.reason)
	case a.clamp == scaling.ClampMax:
		return note.DesiredAtMax(a.action, from, to, a.wanted, a.reason)
	}
	return note.DesiredMoved(a.action, from, to, a.reason)
}

// announce emits TRIGGER_FIRED, the first event of what the request leads to, once.
func (a *capacityRequest) announce(tx *fsm.Tx, g *autoscaling.Group) {
	if a.announced {
		return
	}
	a.announced = true
	message := a.action
	if a.reason != "" {
		message = note.Because(a.action, a.reason)
	}
	e := assess.GroupEvent(g, autoscaling.EventTriggerFired, a.subject, message)
	e.Details = autoscaling.NewDetails("trigger", string(a.trigger.Kind), "source", a.trigger.Source, "rule",
		a.trigger.Rule, "principal", a.trigger.Principal)
	tx.Emit(e)
}

// resize changes desired, opens the activity for it, and begins to launch or to remove
// instances. Capacity that other activities have under way counts already, so that it
// is neither launched nor removed twice. What the activity cannot do now, convergence
// does later.
//
// The request has been accepted. g is the caller's own copy with all other changes; it
// is put.
func (o Operations) resize(tx *fsm.Tx, g *autoscaling.Group, to int32, a *capacityRequest) *autoscaling.Activity {
	from, there := g.Desired, assess.PlannedCapacity(tx.Reader, g.UID)
	kind := autoscaling.ScaleOut
	if to < from {
		kind = autoscaling.ScaleIn
	}
	a.announce(tx, g)
	activity := lifecycle.BeginActivity(tx, g, autoscaling.Activity{
		Kind: kind, Trigger: a.trigger, Cause: a.describeMove(from, to), From: from, To: to, CooldownMicros: a.cooldown.Microseconds(),
		Decision: a.decision,
	})
	lifecycle.MoveDesired(tx, g, to, a.action, activity.ID)
	if g.State != autoscaling.GroupActive {
		lifecycle.AddNote(activity, note.StartsOnResume())
		return lifecycle.EndActivity(tx, activity)
	}
	lifecycle.PutActivity(tx, activity)
	if kind == autoscaling.ScaleOut {
		lifecycle.Launch(tx, g, activity, min(to-from, to-assess.StandingCapacity(tx.Reader, g.UID)))
	} else {
		for _, spared := range admission.StayingCanaries(tx.Reader, g, tx.Now()) {
			there -= spared.Capacity()
		}
		lifecycle.RemoveCapacity(tx, o.Platform, g, activity, there-to, from-to)
	}
	lifecycle.PutActivity(tx, activity)
	lifecycle.SettleActivity(tx, activity.ID)
	return tx.Activity(activity.ID)
}

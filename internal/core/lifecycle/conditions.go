package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// RaiseCondition sets a condition on the caller's own copy of the group. It emits an
// event when the condition begins, and reports whether it changed the group.
func RaiseCondition(tx *fsm.Tx, g *autoscaling.Group, t autoscaling.ConditionType, reason string, message note.Note) bool {
	at, found := slices.BinarySearchFunc(g.Conditions, t, assess.CompareCondition)
	if found && g.Conditions[at].Reason == reason && g.Conditions[at].Message == message {
		return false
	}
	c := autoscaling.Condition{Type: t, Reason: reason, Message: message, Time: tx.Now()}
	g.Conditions = slices.Clone(g.Conditions)
	if found {
		c.Time = g.Conditions[at].Time
		g.Conditions[at] = c
		return true
	}
	g.Conditions = slices.Insert(g.Conditions, at, c)
	tx.Emit(assess.GroupEvent(g, autoscaling.EventConditionRaised, string(t), message))
	return true
}

// ClearCondition ends a condition on the caller's own copy of the group, with an event.
// It reports whether the condition held.
func ClearCondition(tx *fsm.Tx, g *autoscaling.Group, t autoscaling.ConditionType) bool {
	at, found := slices.BinarySearchFunc(g.Conditions, t, assess.CompareCondition)
	if !found {
		return false
	}
	g.Conditions = slices.Delete(slices.Clone(g.Conditions), at, at+1)
	tx.Emit(assess.GroupEvent(g, autoscaling.EventConditionCleared, string(t), ""))
	return true
}

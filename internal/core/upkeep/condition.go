package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// sameCondition reports whether the group's condition of the type is want; nil: the
// group does not have the condition.
func sameCondition(g *autoscaling.Group, t autoscaling.ConditionType, want *autoscaling.Condition) bool {
	for _, is := range g.Conditions {
		if is.Type == t {
			return want != nil && is.Reason == want.Reason && is.Message == want.Message
		}
	}
	return want == nil
}

// setCondition makes the condition of the type want, on the caller's own copy of the group. It
// reports whether it changed the group.
func setCondition(tx *fsm.Tx, g *autoscaling.Group, t autoscaling.ConditionType, want *autoscaling.Condition) bool {
	if want == nil {
		return lifecycle.ClearCondition(tx, g, t)
	}
	return lifecycle.RaiseCondition(tx, g, t, want.Reason, want.Message)
}

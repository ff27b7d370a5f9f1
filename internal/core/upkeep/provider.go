package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// ProviderDownIsOver reports whether the condition PROVIDER_UNREACHABLE is about a
// provider that the group no longer launches from. No report about that provider would
// clear it.
func ProviderDownIsOver(r fsm.Reader, g *autoscaling.Group) bool {
	for _, c := range g.Conditions {
		if c.Type == autoscaling.ConditionProviderDown {
			return c.Reason != assess.ProviderOf(r, g)
		}
	}
	return false
}

// EndProviderDown clears such a condition.
func EndProviderDown(tx *fsm.Tx, group autoscaling.UID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		return ProviderDownIsOver(tx.Reader, g) && lifecycle.ClearCondition(tx, g, autoscaling.ConditionProviderDown)
	})
}

// HasLostMachine reports whether the instance has a machine that was given up with its
// provider.
func HasLostMachine(r fsm.Reader, i *autoscaling.Instance) bool {
	if i.MachineID == "" || i.Stopped {
		return false
	}
	s := r.ProviderStore(i.Provider)
	return s != nil && s.Gone
}

// EndLostMachine records that such a machine has ended.
func EndLostMachine(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	if i := tx.Instance(group, id); i != nil && HasLostMachine(tx.Reader, i) {
		lifecycle.EndMachine(tx, group, id, true, "")
	}
}

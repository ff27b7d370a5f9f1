package autoscaling

import "github.com/asctl/as/internal/autoscaling/note"

// The conditions that follow from a group's MaxConnections.
const (
	// ConditionConnectionsMayRunOut says that the group's clients can grow to more connections than it takes.
	ConditionConnectionsMayRunOut ConditionType = "CONNECTIONS_MAY_RUN_OUT"
	// ConditionConnectionsLow says that a service which the group uses has too few connections left for it.
	ConditionConnectionsLow ConditionType = "CONNECTIONS_LOW"
)

// The reasons of ConditionConnectionsLow.
const (
	ConnectionsUsedUp     = "USED_UP"
	ConnectionsTooFewLeft = "TOO_FEW_LEFT" // for the instances that a launch or a deploy adds
)

// ConditionOf returns the group's condition of the type, or the zero value if it does not hold.
func (g *GroupStatus) ConditionOf(t ConditionType) Condition {
	for _, c := range g.Conditions {
		if c.Type == t {
			return c
		}
	}
	return Condition{}
}

// LowConnections says which service has too few connections left for new instances of the group; "": none.
func (g *GroupStatus) LowConnections() note.Note {
	return g.ConditionOf(ConditionConnectionsLow).Message
}

// UsedUpConnections says which service that the group uses has no connections left; "": none.
func (g *GroupStatus) UsedUpConnections() note.Note {
	if c := g.ConditionOf(ConditionConnectionsLow); c.Reason == ConnectionsUsedUp {
		return c.Message
	}
	return ""
}

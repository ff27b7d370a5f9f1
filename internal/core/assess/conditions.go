package assess

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// CompareCondition orders conditions by their type, as a group keeps them.
func CompareCondition(c autoscaling.Condition, t autoscaling.ConditionType) int {
	return strings.Compare(string(c.Type), string(t))
}

// HasCondition reports whether the condition holds.
func HasCondition(g *autoscaling.Group, t autoscaling.ConditionType) bool {
	_, found := slices.BinarySearchFunc(g.Conditions, t, CompareCondition)
	return found
}

// Suspends reports whether the process of the group is suspended.
func Suspends(g *autoscaling.Group, p autoscaling.Process) bool {
	return g != nil && slices.Contains(g.Suspended, p)
}

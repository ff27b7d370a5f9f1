package readiness

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// Group is what a verdict needs to know of a group as a whole.
type Group struct {
	State      autoscaling.GroupState
	Suspended  []autoscaling.Process
	Conditions []autoscaling.Condition
	// Command returns the command line of asctl with these words before the group's id, and the rest after it.
	Command func(words string, rest ...string) string
	// HasMaxOfZero reports that it may have no instance.
	HasMaxOfZero bool

	Deploy Deploy
	// Shortage is nil if it has the capacity that it needs.
	Shortage *Shortage
}

func (g Group) relayDoubts() []Doubt {
	c := g.condition(func(c autoscaling.Condition) bool { return c.Type == autoscaling.ConditionRelayFailing })
	if c == nil {
		return nil
	}
	d := Doubt{Code: RelayFailing, Reason: c.Message.String(), Command: g.Command("explain group"), Since: c.Time}
	switch c.Reason {
	case autoscaling.ReasonNamesLate:
		d.Code = NamesLate
	case autoscaling.ReasonNoConnection:
		d.Code = NoConnection
		d.IsRetrying = g.Deploy.runs() // its next instances may be reached
	}
	return []Doubt{d}
}

func (g Group) condition(matches func(autoscaling.Condition) bool) *autoscaling.Condition {
	if n := slices.IndexFunc(g.Conditions, matches); n >= 0 {
		return &g.Conditions[n]
	}
	return nil
}

// SourceDoubt is for a rule whose source has no number. A group of size 0 would stay empty.
func SourceDoubt(rule, source, failure string) Doubt {
	reason := fmt.Sprintf("rule %s starts no instance until source %s has a number: %s", rule, source, failure)
	return Doubt{Code: SourceFailing, Reason: reason}
}

// RuleDoubt is for a request about a rule that the group does not have.
func RuleDoubt(rule string) Doubt {
	return Doubt{Code: RuleMissing, Reason: "rule " + rule + " does not exist"}
}

// AnswerDoubt is for a version whose workers are in service, and have not answered. failure may be empty.
func AnswerDoubt(failure, command string) Doubt {
	return Doubt{Code: Unanswered, Reason: "no answer to its busy check: " + cmp.Or(failure, "none yet"), Command: command}
}

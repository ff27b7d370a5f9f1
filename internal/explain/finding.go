package explain

import "github.com/asctl/as/internal/autoscaling"

// Finding is something that is late or wrong.
type Finding struct {
	Kind     string // for programs; see the constants
	Severity Severity
	Resource string // full name of the resource concerned
	Group    string // full name of its group, if it has one
	Problem  string // what is late or wrong, in one sentence
	Cause    string // why, if known
	Next     string // what the service does next, and when
	Advice   string // what to check or change, if the other fields do not say it
	Command  string // what solves the problem; empty: it can only be waited for
	Since    autoscaling.Time
	Deadline autoscaling.Time // when it ends or should have ended; Never: unknown

	class string // of the cause, if Cause is a sentence that can stand alone; see causeTable
}

// Severity is the urgency of a finding.
type Severity uint8

const (
	Notice  Severity = iota + 1 // no action is needed
	Warning                     // the problem may end by itself
	Error                       // the problem does not end by itself
)

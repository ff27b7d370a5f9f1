package assess

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Reading is one series that a rule or an alarm reads. One of Rule and Alarm is set.
type Reading struct {
	autoscaling.MetricInput
	Rule  *autoscaling.Rule
	Alarm *autoscaling.AlarmTask
}

// Reader names the rule or the alarm.
func (r Reading) Reader() string {
	if r.Rule != nil {
		return "rule " + r.Rule.ID
	}
	return "alarm task " + r.Alarm.ID
}

// IsEnabled reports whether the rule or the alarm is evaluated.
func (r Reading) IsEnabled() bool {
	if r.Rule != nil {
		return !r.Rule.Disabled
	}
	return !r.Alarm.Disabled
}

// Readings returns all that the rules and then the alarms of a group read, disabled ones included.
func Readings(r fsm.Reader, group autoscaling.UID) iter.Seq[Reading] {
	return func(yield func(Reading) bool) {
		for rule := range r.Rules(group) {
			m, _ := rule.Measures()
			for input := range m.Reads() {
				if !yield(Reading{MetricInput: input, Rule: rule}) {
					return
				}
			}
		}
		for alarm := range r.AlarmTasks(group) {
			for input := range alarm.Metric.Reads() {
				if !yield(Reading{MetricInput: input, Alarm: alarm}) {
					return
				}
			}
		}
	}
}

// InputGroup returns the group that has the samples of an input of the reader, or nil if it does not exist.
func InputGroup(r fsm.Reader, reader *autoscaling.Group, input autoscaling.MetricInput) *autoscaling.Group {
	if input.IsOf(reader) {
		return reader
	}
	return r.GroupByID(reader.Namespace, input.Group)
}

// ReadersOf returns the other groups whose formulas name the group, each with its reading. It leaves out those that are
// being deleted, and looks at all groups of the namespace.
func ReadersOf(r fsm.Reader, g *autoscaling.Group) iter.Seq2[*autoscaling.Group, Reading] {
	return func(yield func(*autoscaling.Group, Reading) bool) {
		for other := range r.Groups(g.Namespace) {
			if other.UID == g.UID || other.State == autoscaling.GroupDeleting {
				continue
			}
			for reading := range Readings(r, other.UID) {
				if reading.Group == g.ID && !yield(other, reading) {
					return
				}
			}
		}
	}
}

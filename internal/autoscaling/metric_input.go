package autoscaling

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling/formula"
	"github.com/asctl/as/internal/autoscaling/note"
)

// A rule or an alarm watches a Metric. That is either one series of samples, or a formula over several, such as "jobs /
// max(workers, 1)", whose inputs may belong to other groups. This file presents both as a list of MetricInput, so that callers
// need not tell them apart. An input's source is where its samples come from, such as the group's provider or a configured
// metric source. Its reader is the group that has the rule or the alarm.

// SizeMetrics are the metrics of the built-in source "group": the sizes of a group.
var SizeMetrics = []string{"desired", "in_service", "pending", "min", "max"}

// MetricInput is one series that a metric reads.
type MetricInput struct {
	ID        string    `cbor:"1,keyasint,omitempty"` // its name in the formula; "": the metric has no formula
	Group     string    `cbor:"2,keyasint,omitempty"` // an id in the namespace; "": the reader's own group
	Source    string    `cbor:"3,keyasint,omitempty"`
	Name      string    `cbor:"4,keyasint,omitempty"`
	Query     string    `cbor:"5,keyasint,omitempty" text:"lines"`
	Statistic Statistic `cbor:"6,keyasint,omitempty"`
}

// Metric returns the input as a metric of the group that has its samples.
func (in MetricInput) Metric() Metric {
	return Metric{Source: in.Source, Name: in.Name, Query: in.Query, Statistic: in.Statistic}
}

// IsSize reports whether the input is one of SizeMetrics. An input of a configured source that is also called "group" has no
// Name, which tells the two apart.
func (in MetricInput) IsSize() bool { return in.Source == MetricSourceGroup && in.Name != "" }

// IsPolled reports whether the leader asks a metric source for the input.
func (in MetricInput) IsPolled() bool { return !HasNames(in.Source) && !in.IsSize() }

// IsOf reports whether the input belongs to the group whose rule or alarm reads it.
func (in MetricInput) IsOf(reader *Group) bool { return in.Group == "" || in.Group == reader.ID }

// Locate turns an error about a field of "metric" into one about that field of the input.
func (in MetricInput) Locate(err error) error {
	if in.ID == "" {
		return err
	}
	return Relocate("metric.", "metric.inputs["+in.ID+"].", err)
}

// Describe names the input in a note about it, if it has a name.
func (in MetricInput) Describe(why note.Note) note.Note {
	if in.ID == "" || why == "" {
		return why
	}
	return note.AboutInput(in.ID, why)
}

// Reads returns what the metric reads: the inputs of its formula, or else its one series. Whoever needs to know the
// sources, queries or groups behind a metric asks here. m may be nil.
func (m *Metric) Reads() iter.Seq[MetricInput] {
	return func(yield func(MetricInput) bool) {
		switch {
		case m == nil:
		case m.Formula == "":
			yield(MetricInput{Source: m.Source, Name: m.Name, Query: m.Query, Statistic: m.Statistic})
		default:
			for _, in := range m.Inputs {
				if !yield(in) {
					return
				}
			}
		}
	}
}

// ReadsAny reports whether one of the metric's Reads matches.
func (m *Metric) ReadsAny(matches func(MetricInput) bool) bool {
	for in := range m.Reads() {
		if matches(in) {
			return true
		}
	}
	return false
}

// Compile returns the metric's formula, which takes values in the order of Inputs. cache may be nil.
func (m *Metric) Compile(cache *formula.Cache) (*formula.Formula, error) {
	ids := make([]string, len(m.Inputs))
	for n, in := range m.Inputs {
		ids[n] = in.ID
	}
	return cache.Compile(m.Formula, ids)
}

// Arithmetic returns a note for people that shows the formula with the values of its inputs and its result.
func (m *Metric) Arithmetic(values []float64, result float64) note.Note {
	parts := []any{m.Formula, result}
	for n, value := range values {
		parts = append(parts, note.InputValue(m.Inputs[n].ID, value))
	}
	return note.FormulaYields(parts...)
}

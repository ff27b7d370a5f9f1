package plan

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Accepted returns the facts of Written for the instances that the provider has not rejected.
func (w *Whole) Accepted(v fsm.View, p *providers.Partial) []Fact {
	accepted := Whole{Key: w.Key}
	for _, s := range w.waiting {
		adding := s.Adding
		s.Adding = nil
		for _, id := range adding {
			if i := v.Instance(s.Group, id); i != nil && w.rejection(i, p) == nil {
				s.Adding = append(s.Adding, id)
			}
		}
		accepted.waiting = append(accepted.waiting, s)
	}
	return accepted.Written()
}

// Exceptions returns the facts that record the exceptions of a partial write, each on its own instance. They precede
// those of Accepted, which may end the instance's activity.
func (w *Whole) Exceptions(v fsm.View, p *providers.Partial) []Fact {
	kind, adding := "access list ", autoscaling.StepAllow
	if w.Key.Kind == Pool {
		kind, adding = "pool ", autoscaling.StepRegister
	}
	var facts []Fact
	record := func(i *autoscaling.Instance, step autoscaling.Step, why error) {
		if why == nil {
			return
		}
		because := note.Text(kind + w.Key.Provider + "/" + w.Key.Name + ": " + why.Error())
		switch {
		case step != adding || i.Step != adding:
			facts = append(facts, func(tx *fsm.Tx) { reports.RecordSetException(tx, i.Group, i.ID, step, because) })
		case i.StatusReason != because:
			facts = append(facts, Machine{Instance: i}.Failure(because, 0))
		}
	}
	for _, s := range w.waiting {
		for _, id := range s.Adding {
			if i := v.Instance(s.Group, id); i != nil {
				record(i, adding, w.rejection(i, p))
			}
		}
		for _, id := range s.Removing {
			if i := v.Instance(s.Group, id); i != nil {
				record(i, autoscaling.StepRevoke, p.Lingering(i.Addresses...))
			}
		}
	}
	return facts
}

// WithRejected adds the statuses of draining targets that the pool has rejected: they have no open requests. p may be nil.
func (w *Whole) WithRejected(statuses []providers.TargetStatus, p *providers.Partial) []providers.TargetStatus {
	if p == nil {
		return statuses
	}
	for _, t := range w.Targets {
		known := func(s providers.TargetStatus) bool { return s.Instance == t.Instance }
		if t.Drain && p.Rejected(t.Instance) != nil && !slices.ContainsFunc(statuses, known) {
			statuses = append(statuses, providers.TargetStatus{Instance: t.Instance, Health: providers.TargetUnknown})
		}
	}
	return statuses
}

func (w *Whole) rejection(i *autoscaling.Instance, p *providers.Partial) error {
	if w.Key.Kind == Pool {
		return p.Rejected(string(i.ID))
	}
	return p.Rejected(i.Addresses...)
}

// Registered reports whether the instance is a member that does not wait to be added.
func (w *Whole) Registered(instance string) bool {
	return !slices.ContainsFunc(w.waiting, func(s Share) bool { return slices.Contains(s.Adding, autoscaling.InstanceID(instance)) })
}

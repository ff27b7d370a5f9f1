package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// ReconcileGroup records an event, on which the leader compares what the group has at
// its providers with the state. A new leader does so in any case, so nothing else has to
// be recorded.
func (o Operations) ReconcileGroup(tx *fsm.Tx, req GroupRequest) (*autoscaling.Group, error) {
	g, err := FindGroup(tx.Reader, req.Name)
	if err != nil {
		return nil, err
	}
	tx.Emit(assess.GroupEvent(g, autoscaling.EventReconcileRequested, "", note.ReconcileAsked(req.name(), g.ID)))
	return g, nil
}

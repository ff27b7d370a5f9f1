package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// RemoveMachineRequest asks to remove a machine without an instance.
type RemoveMachineRequest struct {
	Caller
	Provider  string
	MachineID string
}

// RemoveMachine has a machine removed that the cluster made and that belongs to no instance.
// The provider's next listing leads to its removal.
func (o Operations) RemoveMachine(tx *fsm.Tx, req RemoveMachineRequest) error {
	orphan := tx.OrphanedMachine(req.Provider, req.MachineID)
	if orphan == nil {
		return autoscaling.Errorf(autoscaling.NotFound, "provider %s has no machine %s that the cluster made and has no instance for",
			req.Provider, req.MachineID)
	}
	if attaching := beingAttached(tx.Reader, req.Provider)[req.MachineID]; attaching != "" {
		return autoscaling.Errorf(autoscaling.InUse, "%s", attaching)
	}
	removed := *orphan
	removed.RemoveAfter = tx.Now()
	tx.PutOrphan(&removed)
	tx.Emit(autoscaling.Event{
		Type: autoscaling.EventOrphanFound, Instance: orphan.Instance, Subject: orphan.Provider,
		Message: note.MachineCondemned(req.name(), orphan.MachineID),
	})
	return nil
}

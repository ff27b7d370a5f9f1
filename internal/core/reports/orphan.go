package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RecordOrphan records a machine with our tag that belongs to no live instance. It is
// removed at RemoveAfter, if that is set, unless it is gone by then.
func RecordOrphan(tx *fsm.Tx, orphan autoscaling.Orphan) {
	i := tx.FindInstance(orphan.Instance)
	isLive := i != nil && !i.State.Final()
	isNewer := isLive && tx.Hold() != nil && i.MachineID != orphan.MachineID // the state was saved during its launch
	if isLive && !isNewer {
		return
	}
	if tx.Orphan(orphan.Provider, orphan.Instance) != nil {
		return
	}
	message := note.MachineUnrecorded(orphan.MachineID)
	if orphan.RemoveAfter != 0 {
		message = note.OrphanFound(orphan.MachineID, orphan.RemoveAfter)
	}
	tx.PutOrphan(&orphan)
	if tx.Hold() != nil { // the confirmation may still adopt the machine
		return
	}
	tx.Emit(autoscaling.Event{
		Type: autoscaling.EventOrphanFound, Instance: orphan.Instance, Subject: orphan.Provider, Message: message,
	})
}

// RecordOrphanGone ends a quarantine. removed says that the service has removed the
// machine; otherwise it was gone by itself.
func RecordOrphanGone(tx *fsm.Tx, provider string, instance autoscaling.InstanceID, removed bool) {
	known := tx.Orphan(provider, instance)
	if known == nil {
		return
	}
	tx.DeleteOrphan(provider, instance)
	if removed {
		tx.Emit(autoscaling.Event{
			Type: autoscaling.EventOrphanRemoved, Instance: instance, Subject: provider,
			Message: note.OrphanRemoved(known.MachineID),
		})
	}
}

// RecordExtra records an attempt to remove a machine that was created for an instance, but is not its own. After a
// failure it is an orphan, which users are shown.
func RecordExtra(tx *fsm.Tx, extra autoscaling.Orphan, failure error) {
	e := autoscaling.Event{Type: autoscaling.EventOrphanRemoved, Message: note.ExtraRemoved(extra.MachineID)}
	switch known := tx.Orphan(extra.Provider, extra.Instance); {
	case failure != nil && known != nil:
		return
	case failure != nil:
		extra.FirstSeen, extra.RemoveAfter = tx.Now(), tx.Now()
		tx.PutOrphan(&extra)
		e.Type, e.Message = autoscaling.EventOrphanFound, note.ExtraRemains(extra.MachineID, failure)
	case known != nil:
		tx.DeleteOrphan(extra.Provider, extra.Instance)
	}
	if i := tx.FindInstance(extra.Instance); i != nil {
		e = lifecycle.InstanceEvent(tx, i, e.Type, e.Message)
	}
	e.Instance, e.Subject = extra.Instance, extra.Provider
	tx.Emit(e)
}

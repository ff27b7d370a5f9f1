package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// MachineGone says that a machine has ended although the service did not stop it.
type MachineGone struct {
	Group    autoscaling.UID
	Instance autoscaling.InstanceID
	// Lost says that the provider no longer lists the machine; otherwise it lists it as
	// stopped.
	Lost    bool
	Message note.Note
}

// RecordMachineGone records the end of a machine. A launch fails, hooks hold the
// instance no longer, a removal skips the rest of its drain. An instance in service is
// marked as unhealthy by the next pass, and replaced.
func RecordMachineGone(tx *fsm.Tx, r MachineGone) {
	lifecycle.EndMachine(tx, r.Group, r.Instance, r.Lost, r.Message)
}

// RecordMachineUnlisted holds the removal of an instance whose machine was created, and has never been shown.
func RecordMachineUnlisted(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	if i := lifecycle.LiveInstance(tx, group, id); i != nil {
		lifecycle.SetUnlisted(tx, *i, true)
	}
}

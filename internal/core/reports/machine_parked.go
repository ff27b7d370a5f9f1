package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RecordMachineParked records that the instance's machine is parked, with the addresses that it has kept.
func RecordMachineParked(tx *fsm.Tx, r Machine) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil || i.Step != autoscaling.StepPark {
		return
	}
	if r.Killed && i.Restarts() {
		RecordMachineKilled(tx, r.Group, r.Instance)
	}
	c := *tx.Instance(r.Group, r.Instance)
	c.MachineRunning, c.RunningSince = false, 0
	c.Addresses = r.Addresses
	lifecycle.Republish(tx, &c, r.Published)
	lifecycle.FinishStep(tx, &c, note.Text(string(c.ParkMode)))
}

// RecordParkingFailed records that the provider refuses to park a machine. That ends its backup, or its instance.
func RecordParkingFailed(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, message note.Note) {
	switch i := lifecycle.LiveInstance(tx, group, id); {
	case i == nil || i.Step != autoscaling.StepPark:
	case i.Restarts():
		lifecycle.AbandonBackupStop(tx, i, message)
	default:
		lifecycle.FailWarm(tx, i, message)
	}
}

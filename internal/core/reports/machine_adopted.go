package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RecordMachineAdopted records that the machine of an attached instance runs and bears
// our mark.
func RecordMachineAdopted(tx *fsm.Tx, r Machine) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil || i.Origin != autoscaling.OriginAttached || i.Adopted || i.State == autoscaling.Initial {
		return
	}
	c := *i
	c.Adopted, c.MachineRunning = true, !c.Stopped
	c.Addresses = r.Addresses
	learnRunning(tx, &c, r)
	if r.CreateTime != 0 {
		c.MachineCreateTime = r.CreateTime
	}
	if r.Type != "" { // which has its price
		c.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.InstanceType = r.Type })
	}
	tx.DeleteReleased(c.Provider, c.MachineID)
	if o := tx.OrphanedMachine(c.Provider, c.MachineID); o != nil {
		tx.DeleteOrphan(o.Provider, o.Instance)
	}
	tx.Emit(lifecycle.InstanceEvent(tx, &c, autoscaling.EventMachineAdopted, note.Text(c.MachineID)))
	if isAt(i, autoscaling.Pending, autoscaling.StepCreate) {
		if admitEndpoints(tx, &c, r) {
			lifecycle.FinishStep(tx, &c, note.Text(c.MachineID))
		}
		return
	}
	// The instance began to leave before the provider returned: its removal needs the mark.
	lifecycle.PutInstance(tx, &c)
}

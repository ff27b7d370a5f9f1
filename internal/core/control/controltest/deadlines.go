package controltest

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// Gone reports that an instance's machine has ended by itself.
func (w *World) Gone(i *autoscaling.Instance) {
	w.Write(func(tx *fsm.Tx) {
		reports.RecordMachineGone(tx, reports.MachineGone{Group: i.Group, Instance: i.ID, Message: "killed"})
	})
}

// Expire writes what plan.Look decides about every group, as on passed deadlines, and finishes
// no step: the world responds late.
func (w *World) Expire() {
	for g := range w.View().Groups("") {
		w.reconcile(g.UID)
	}
}

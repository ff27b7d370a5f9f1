package controltest

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

// Answer reports that the instance's current step is done, as a world without faults
// would. It is for tests that have a state of their own.
func Answer(tx *fsm.Tx, ops control.Operations, i *autoscaling.Instance) {
	known := NewPlatform()
	known.Machines[i.Provider+"/"+i.MachineID] = ops.Platform.Machine(i.Provider, i.MachineID)
	(&World{Ops: ops, Platform: known}).answer(tx, i)
}

// Decide writes what one pass of the scheduler decides about every group.
func Decide(tx *fsm.Tx, ops control.Operations) error {
	for _, g := range slices.Collect(tx.Groups("")) {
		for _, d := range plan.Look(tx.Reader, g.UID, tx.Now(), plan.Outside{}).Decisions {
			if err := d.Apply(tx, ops); err != nil {
				return err
			}
		}
	}
	return nil
}

package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// MayHaveEnteredStandby reports whether the instance of a restored state could have been put on standby since that was saved.
func MayHaveEnteredStandby(g *autoscaling.Group, i *autoscaling.Instance) bool {
	hasStandby := ReusesMachines(g) && !g.Exclusive && g.State != autoscaling.GroupDeleting
	return hasStandby && i.State == autoscaling.InService && i.RemovalDeadline() == nil
}

// RecordOnStandby puts such instances on standby because their machines are off. A restored state cannot tell a crash from a
// person's work on a machine, so it keeps the disk. Convergence launches others in their place.
func RecordOnStandby(tx *fsm.Tx, group autoscaling.UID, machines []ListedMachine) {
	for _, m := range machines {
		g, i := tx.Group(group), LiveInstance(tx, group, m.Instance)
		cause := note.Because(note.PutOnStandby("the restore", i.ID, g.ID), note.GoneSinceSaved())
		a := OpenActivity(tx, g, autoscaling.Activity{
			Kind: autoscaling.EnterStandby, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, Cause: cause,
			From: g.Desired, To: g.Desired,
		})
		EnterStandby(tx, g, i, a, cause)
		PutActivity(tx, a)
		EndRestartableMachine(tx, group, i.ID, note.MachineEnded(""))
		SettleActivity(tx, a.ID)
	}
}

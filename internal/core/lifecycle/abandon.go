package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// AbandonMachines ends all instances of the group at once, as if nothing was left of their machines.
// Nothing outside is asked, so the machines must never count as the cluster's again.
func AbandonMachines(tx *fsm.Tx, group autoscaling.UID, why note.Note) {
	var live []autoscaling.InstanceID
	for i := range tx.LiveRecords(group) {
		live = append(live, i.ID)
	}
	if len(live) == 0 {
		return
	}
	a := OpenActivity(tx, tx.Group(group), autoscaling.Activity{
		Kind: autoscaling.Remove, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, Cause: why,
	})
	for _, id := range live {
		if i := LiveInstance(tx, group, id); i != nil && id.IsJob() {
			EndJob(tx, i, autoscaling.JobUnknown, why)
		} else if i != nil {
			BeginRemoval(tx, tx.Group(group), disruption.Confirm(tx, i, disruption.Cleanup), a, why)
		}
	}
	PutActivity(tx, a)
	for _, id := range live {
		const maxSteps = 100 // each round ends a step, and there are few until the end of life
		for i, steps := LiveInstance(tx, group, id), 0; i != nil; i, steps = LiveInstance(tx, group, id), steps+1 {
			if steps == maxSteps {
				panic("lifecycle: the removal of " + string(id) + " does not end")
			}
			c := *i
			c.MachineRunning, c.Stopped = false, true
			all := []autoscaling.AttachmentState{
				autoscaling.AttachmentPending, autoscaling.AttachmentAdding, autoscaling.AttachmentActive,
				autoscaling.AttachmentDraining, autoscaling.AttachmentRemoving,
			}
			setLists(&c, autoscaling.AttachmentRemoved, all...)
			setBalancers(&c, autoscaling.AttachmentRemoved, all...)
			leaveWaits(tx, &c)
			FinishStep(tx, &c, why)
		}
	}
	SettleActivity(tx, a.ID)
}

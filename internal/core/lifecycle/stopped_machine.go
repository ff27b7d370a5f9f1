package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// This file handles a cloud machine that has been switched off. The cloud keeps it with its disk, so a person may start it again.
// Its instance is Stopped, like one whose container has ended, and also has MachineRemains until the machine runs again or is
// lost. A termination hook may still wait for such a machine, but not at the cost of a successor.

// EndRestartableMachine records that the instance's machine is off, but still exists. A single-use group and a host group never
// use a machine again, so their instances do not get MachineRemains.
func EndRestartableMachine(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, reason note.Note) {
	i := LiveInstance(tx, group, id)
	if i == nil || i.MachineID == "" || i.Stopped {
		return
	}
	endMachine(tx, i, reason, assess.ReusesMachines(tx.Group(group)))
}

// ReviveMachine records that a stopped machine runs again, and clears an unhealthy verdict that came from the provider. c is the
// caller's own copy.
func ReviveMachine(tx *fsm.Tx, c *autoscaling.Instance) {
	c.MachineRunning = true
	c.Stopped = false
	c.StatusReason = ""
	c.ChangeTrouble(func(t *autoscaling.Trouble) {
		t.MachineRemains = false
		t.HealthMessage = ""
	})
	if c.UnhealthySource() == autoscaling.SourceProvider {
		c.Health = autoscaling.HealthHealthy
		c.ClearUnhealthy()
		tx.Emit(InstanceEvent(tx, c, autoscaling.EventInstanceHealth, note.Healthy()))
	}
}

// StopWaitsWhileOff ends the hook waits of the group's terminating instances whose machines are off, so that those are deleted.
// It is called when a launch has failed for lack of capacity or quota, which these machines may be taking up.
func StopWaitsWhileOff(tx *fsm.Tx, group autoscaling.UID) {
	if tx.Counts(group).ByState[autoscaling.TerminatingWait] == 0 {
		return
	}
	for _, i := range slices.Collect(tx.Instances(group)) {
		if assess.WaitsWhileOff(i) {
			stopWaiting(tx, i)
		}
	}
}

func stopWaiting(tx *fsm.Tx, i *autoscaling.Instance) {
	c := *i
	endProgramWaits(tx, &c, autoscaling.ResultContinue, assess.EndedByMachine)
	continueWaits(tx, &c, note.StoppedMachineMustGo())
}

package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// A cloud keeps a machine that is off, with its disk. Its instance is Stopped like one whose container has ended, and also has
// MachineRemains. That lasts until the machine runs again or is lost.

// ReusesMachines reports whether a machine of the group is of any use after its end. A single-use one has had its task,
// and a host is fenced.
func ReusesMachines(g *autoscaling.Group) bool { return !g.SingleUse && g.HostGroup == nil }

// EndRestartableMachine is EndMachineFor for a machine that still exists, and that people may start again.
func EndRestartableMachine(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, reason note.Note) {
	i := LiveInstance(tx, group, id)
	if i == nil || i.MachineID == "" || i.Stopped {
		return
	}
	endMachine(tx, i, reason, ReusesMachines(tx.Group(group)))
}

// ReviveMachine takes back the end of a machine that runs again, and the verdict that it led to. c is the caller's own copy.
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

// waitsWhileOff reports whether a machine that is off waits for a program or a person.
func waitsWhileOff(i *autoscaling.Instance) bool {
	isForProgram := func(w autoscaling.HookWait) bool { return w.Open() && w.Job == nil }
	return i.MachineRemains() && i.State == autoscaling.TerminatingWait && slices.ContainsFunc(i.Waits, isForProgram)
}

// MustStopWaiting reports whether such a wait delays a successor or the deletion of the group. It ends with the next pass;
// see ExpireDeadline.
func MustStopWaiting(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	if !waitsWhileOff(i) {
		return false
	}
	if g.State == autoscaling.GroupDeleting {
		return true
	}
	counts := r.Counts(g.UID)
	if g.Exclusive {
		return g.Desired > 0
	}
	isFull := counts.Usage.HasTooManyLeaving(&g.GroupSpec) || RoomInQuota(r, g) == 0
	return isFull && counts.Capacity < g.Desired
}

// StopWaitsWhileOff ends all such waits of a group, whose provider has no capacity for a successor.
func StopWaitsWhileOff(tx *fsm.Tx, group autoscaling.UID) {
	if tx.Counts(group).ByState[autoscaling.TerminatingWait] == 0 {
		return
	}
	for _, i := range slices.Collect(tx.Instances(group)) {
		if waitsWhileOff(i) {
			stopWaiting(tx, i)
		}
	}
}

func stopWaiting(tx *fsm.Tx, i *autoscaling.Instance) {
	c := *i
	endProgramWaits(tx, &c, autoscaling.ResultContinue, endedByMachine)
	continueWaits(tx, &c, note.StoppedMachineMustGo())
}

package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// HasOtherCheck reports whether RecordMachineCheck has something to write.
func HasOtherCheck(i *autoscaling.Instance, check autoscaling.MachineCheck) bool {
	return i.MachineRunning && i.Check != check
}

// RecordMachineCheck records a change of what the platform's own check finds.
func RecordMachineCheck(tx *fsm.Tx, r Machine) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil || !HasOtherCheck(i, r.Check) {
		return
	}
	c := *i
	learnCheck(tx, &c, r)
	putChecked(tx, &c)
}

func learnCheck(tx *fsm.Tx, c *autoscaling.Instance, r Machine) {
	if c.Check == r.Check {
		return
	}
	failed, message := c.FailsCheck(), c.HealthMessage()
	c.Check = r.Check
	switch {
	case r.Check == autoscaling.CheckFailing:
		message = note.MachineCheckFails(r.CheckMessage)
	case c.AwaitsMachineCheck():
		message = note.MachineCheckPending()
	case c.FailingPool() != nil: // its own words were overwritten
		message = note.PoolFindsUnhealthy(c.FailingPool().Provider, c.FailingPool().Pool)
	case !c.FailsCheck():
		message = ""
	}
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.HealthMessage = message })
	trackFailure(tx, c, failed)
}

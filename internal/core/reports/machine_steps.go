package reports

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RecordMachineCreated records that the instance's machine exists.
func RecordMachineCreated(tx *fsm.Tx, r Machine) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil || i.State == autoscaling.Initial || i.MachineID != "" {
		return
	}
	c := *i
	learnMachine(tx, &c, r)
	if isAt(i, autoscaling.Pending, autoscaling.StepCreate) {
		lifecycle.FinishStep(tx, &c, note.Text(r.MachineID))
		return
	}
	// The instance began to leave before the provider returned: its removal needs the machine.
	lifecycle.PutInstance(tx, &c)
}

// RecordMachineRunning records that the instance's machine runs. If access lists or
// balancers need its address, step START ends only when the address is known.
func RecordMachineRunning(tx *fsm.Tx, r Machine) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i != nil && i.State.LeavingForGood() && i.MachineID != "" {
		c := *i
		learnMachine(tx, &c, r)
		lifecycle.FinishAfterLateStart(tx, &c)
		return
	}
	if i == nil || i.State != autoscaling.Pending || (i.Step != autoscaling.StepStart && i.Step != autoscaling.StepCreate) {
		return
	}
	c := *i
	recordRunning(tx, i, &c, r)
}

// RecordMachineLaunched records what RecordMachineCreated and then RecordMachineRunning do. If no
// step is between them, it puts the instance only once.
func RecordMachineLaunched(tx *fsm.Tx, created, running Machine) {
	i := lifecycle.LiveInstance(tx, created.Group, created.Instance)
	if i == nil || !isAt(i, autoscaling.Pending, autoscaling.StepCreate) || i.MachineID != "" || i.MachineRunning || len(i.AccessLists) > 0 {
		RecordMachineCreated(tx, created)
		RecordMachineRunning(tx, running)
		return
	}
	c := *i
	learnMachine(tx, &c, created)
	lifecycle.PassStep(tx, tx.Group(c.Group), &c, note.Text(created.MachineID))
	recordRunning(tx, i, &c, running)
}

// recordRunning records that the machine of instance i runs. c is the caller's own copy of i.
func recordRunning(tx *fsm.Tx, i, c *autoscaling.Instance, r Machine) {
	learnMachine(tx, c, r)
	hasRunBefore := c.Resumed() || c.Restarts()
	if hasRunBefore {
		lifecycle.ReaddressResumed(c, r.Addresses)
	}
	learnRunning(tx, c, r)
	if c.ID.IsJob() { // it has no endpoints, and no min_uptime
		c.MachineRunning, c.RunningSince, c.StatusReason = true, tx.Now(), ""
		c.ChangeJob(func(job *autoscaling.Job) { job.EntryPoint = r.CheckMessage })
		lifecycle.FinishStep(tx, c, "")
		return
	}
	if !admitEndpoints(tx, c, r) {
		return
	}
	needsUptime := !hasRunBefore || lifecycle.RepeatsLaunchJobs(tx, c) // they may rely on it, as in the first launch
	if c.Step == autoscaling.StepStart && needsUptime && isYoung(tx, c, r.MinUptime) {
		if c.RetryTime != i.RetryTime || c.Step != i.Step {
			lifecycle.PutInstance(tx, c)
		}
		return
	}
	c.MachineRunning = true
	if c.Restarts() {
		c.Waits = nil // the new run of the program gets its own terminating jobs
	}
	if c.Step == autoscaling.StepCreate {
		lifecycle.FinishStep(tx, c, note.Text(r.MachineID))
		return
	}
	if len(c.Addresses) == 0 && len(c.Balancers)+len(c.AccessLists) > 0 {
		if !i.MachineRunning {
			c.StatusReason = note.AwaitsAddress()
			lifecycle.PutInstance(tx, c)
		}
		return
	}
	c.StatusReason = ""
	lifecycle.FinishStep(tx, c, "")
}

// isYoung reports whether the instance's machine, which runs, has not run for the
// min_uptime of its group. If so, the provider is asked again at the end of that time: the
// machine may have ended meanwhile.
func isYoung(tx *fsm.Tx, c *autoscaling.Instance, providers time.Duration) bool {
	if c.RunningSince == 0 {
		c.RunningSince = tx.Now()
	}
	least := assess.MinUptime(tx.Group(c.Group).For(c), providers)
	until := c.RunningSince.Add(least)
	if tx.Now() >= until {
		return false
	}
	c.RetryTime, c.Attempts = until, 0
	c.StatusReason = note.MustStayUp(least)
	return true
}

// RecordMachineStopped records that the machine was stopped by the service.
func RecordMachineStopped(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil || !isAt(i, autoscaling.TerminatingProceed, autoscaling.StepStop) {
		return
	}
	c := *i
	c.MachineRunning, c.Stopped = false, true
	lifecycle.FinishStep(tx, &c, "")
}

// RecordMachineDeleted records that nothing is left of the machine.
func RecordMachineDeleted(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil || !isAt(i, autoscaling.TerminatingProceed, autoscaling.StepDelete) {
		return
	}
	c := *i
	lifecycle.FinishStep(tx, &c, "")
}

// learnMachine copies what the provider returned into the instance.
func learnMachine(tx *fsm.Tx, c *autoscaling.Instance, r Machine) {
	if c.MachineID == "" {
		c.MachineID = r.MachineID
		c.MachineCreateTime = r.CreateTime
		if c.MachineCreateTime == 0 {
			c.MachineCreateTime = tx.Now()
		}
		if r.ImageDigest != "" {
			c.ChangeSpec(func(s *autoscaling.InstanceSpec) {
				s.ImageDigest = r.ImageDigest
				s.ImageGone = r.ImageGone
			})
		}
		lifecycle.RecordPreDeployImage(tx, c, r.ImageID)
		if r.Adopted {
			tx.Emit(lifecycle.InstanceEvent(tx, c, autoscaling.EventMachineAdopted, note.Text(r.MachineID)))
		}
	}
	if len(c.Addresses) == 0 {
		c.Addresses = r.Addresses
	}
	if c.Published == nil {
		c.Published = r.Published
	}
}

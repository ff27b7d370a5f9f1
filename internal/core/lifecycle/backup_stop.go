package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// A backup stops an instance by taking it back to PENDING, where it stays counted. It passes the steps DRAIN, HOOKS, PARK and
// BACKUP, and from START on those of any launch. If one of these fails, it is replaced.

// BeginBackupStop takes an instance in service out of it for the job, which has its StopDeadline.
func BeginBackupStop(tx *fsm.Tx, i *autoscaling.Instance, job autoscaling.InstanceID) {
	c := *i
	c.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.StoppedFor = job })
	c.Health = autoscaling.HealthInitializing
	c.ClearUnhealthy()
	c.Waits = nil
	EnterState(tx, &c, autoscaling.Pending, note.BackupStops(job))
}

// IsStoppedByBackup reports whether a backup needs the instance's machine stopped now.
func IsStoppedByBackup(r fsm.Reader, i *autoscaling.Instance) bool {
	if !i.Restarts() {
		return false
	}
	g := r.Group(i.Group)
	j := RunningBackup(r, g)
	return g.Exclusive && j != nil && j.Job.Backup.StopDeadline != 0
}

// EndBackupStop has the machine of an instance at step BACKUP started again.
func EndBackupStop(tx *fsm.Tx, i *autoscaling.Instance) {
	c := *i
	c.LaunchDeadline = tx.Now().Add(LaunchTimeout(tx.Group(i.Group).For(i)))
	c.StatusReason = ""
	FinishStep(tx, &c, "")
}

// AbandonBackupStop fails the backup of an instance whose machine cannot be parked. The machine may or may not run, and
// its start is harmless in both cases.
func AbandonBackupStop(tx *fsm.Tx, i *autoscaling.Instance, why note.Note) {
	if j := LiveInstance(tx, i.Group, i.StoppedFor); j != nil {
		EndJob(tx, j, autoscaling.JobFailed, why)
	}
	c := *i
	if c.RunningSince == 0 && disruption.MayBeBusy(tx.Group(i.Group), i) { // it may finish if it leaves before that start
		c.RunningSince = tx.Now()
	}
	c.MachineRunning = false
	FinishStep(tx, &c, why)
}

// ReturningInstance returns the instance of an exclusive group that is on its way back into service, or nil.
func ReturningInstance(r fsm.Reader, g *autoscaling.Group) *autoscaling.Instance {
	if !g.Exclusive {
		return nil
	}
	for i := range r.Instances(g.UID) {
		if i.Returns() {
			return i
		}
	}
	return nil
}

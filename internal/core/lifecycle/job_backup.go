package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// StartBackup records the job of a backup. It runs from now on, since no provider has to create anything.
func StartBackup(tx *fsm.Tx, g *autoscaling.Group, job autoscaling.Job) *autoscaling.Instance {
	RecordHostname(tx, g.UID)
	j := *tx.Instance(g.UID, StartJobInInstance(tx, g, assess.ConfigurationOf(tx.Reader, g), job))
	j.MachineID = string(j.ID)
	j.MachineCreateTime = tx.Now()
	j.MachineRunning = true
	j.RunningSince = tx.Now()
	j.StatusReason = note.BackupQueued()
	FinishStep(tx, &j, "")
	return tx.Instance(g.UID, j.ID)
}

// concludeBackup tells the volumes that the job has not saved. A run that was preempted, or that a restored state has
// brought back, does not count for their schedule.
func concludeBackup(tx *fsm.Tx, j *autoscaling.Instance) {
	if j.Job.Result == autoscaling.JobUnknown || j.Job.Reason == note.BackupPreempted() {
		return
	}
	for _, key := range j.Job.Backup.Keys {
		tx.ChangeBackupRecord(key, func(b *autoscaling.BackupRecord) {
			b.RunTime = tx.Now()
			if j.Job.Result == autoscaling.JobFailed {
				b.Job = j.ID
				b.Failure = j.Job.Reason
			}
			switch isScheduled := j.Job.Caller == ""; {
			case !isScheduled:
			case j.Job.Result == autoscaling.JobFailed && !j.Job.Backup.HasStopped:
				b.Retries++
			default:
				b.Retries = 0
			}
		})
	}
}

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

// EndBackupStop has the machine of an instance at step BACKUP started again.
func EndBackupStop(tx *fsm.Tx, i *autoscaling.Instance) {
	c := *i
	c.LaunchDeadline = tx.Now().Add(assess.LaunchTimeout(tx.Group(i.Group).For(i)))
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

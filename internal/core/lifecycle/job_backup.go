package lifecycle

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// MaxBackupStop is how long a backup may keep its group stopped.
const MaxBackupStop = 10 * time.Minute

// StartBackup records the job of a backup. It runs from now on, since no provider has to create anything.
func StartBackup(tx *fsm.Tx, g *autoscaling.Group, job autoscaling.Job) *autoscaling.Instance {
	RecordHostname(tx, g.UID)
	j := *tx.Instance(g.UID, StartJobInInstance(tx, g, ConfigurationOf(tx.Reader, g), job))
	j.MachineID = string(j.ID)
	j.MachineCreateTime = tx.Now()
	j.MachineRunning = true
	j.RunningSince = tx.Now()
	j.StatusReason = note.BackupQueued()
	FinishStep(tx, &j, "")
	return tx.Instance(g.UID, j.ID)
}

// RunningBackup returns the group's unfinished backup, or nil.
func RunningBackup(r fsm.Reader, g *autoscaling.Group) *autoscaling.Instance {
	if r.Counts(g.UID).Jobs == 0 {
		return nil
	}
	for j := range r.Jobs(g.UID) {
		if j.IsBackup() && j.Job.Result == "" {
			return j
		}
	}
	return nil
}

// PreemptsBackup reports whether the group has a deploy, a move or a restore. None of them waits for a backup.
func PreemptsBackup(r fsm.Reader, g *autoscaling.Group) bool {
	return AwaitsMove(r, g) || g.Refresh.Runs()
}

// AwaitsMove reports whether a volume of the group is being moved or restored.
func AwaitsMove(r fsm.Reader, g *autoscaling.Group) bool {
	return slices.ContainsFunc(slices.Collect(r.RunningActivities(g.UID)), (*autoscaling.Activity).AwaitsMove)
}

// BackupEnd returns the result with which the service ends a backup now, and why; "": it does not.
func BackupEnd(r fsm.Reader, j *autoscaling.Instance, now autoscaling.Time) (autoscaling.JobState, note.Note) {
	g := r.Group(j.Group)
	stopDeadline := j.Job.Backup.StopDeadline
	switch {
	case j.Job.Result != "": // after a restore of the state
		return j.Job.Result, j.Job.Reason
	case g.State == autoscaling.GroupDeleting:
		return autoscaling.JobCancelled, note.GroupIsDeleted()
	case PreemptsBackup(r, g):
		return autoscaling.JobCancelled, note.BackupPreempted()
	case stopDeadline != 0 && now >= stopDeadline:
		return autoscaling.JobFailed, note.BackupStopTimedOut(MaxBackupStop)
	case now >= j.RunningSince.Add(j.Job.Spec.Timeout):
		return autoscaling.JobFailed, note.JobTimedOut(j.Job.Spec.Timeout, j.StatusReason)
	}
	return "", ""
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

package assess

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// JobMayHaveStarted reports whether the provider may have been asked to start the command of an unfinished job.
func JobMayHaveStarted(j *autoscaling.Instance) bool {
	return j.MachineRunning || j.Step == autoscaling.StepStart
}

// DescribeJob returns the state of the job and its reason.
func DescribeJob(j *autoscaling.Instance) note.Note {
	return note.JobEntered(j.ID, string(j.JobState()), j.Job.Reason)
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

// MaxBackupStop is how long a backup may keep its group stopped.
const MaxBackupStop = 10 * time.Minute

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

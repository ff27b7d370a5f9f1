package upkeep

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// JobDue reports whether KeepJob has something to write about a live job, and when to check again; 0: when something
// changes.
func JobDue(r fsm.Reader, j *autoscaling.Instance, now autoscaling.Time) (bool, autoscaling.Time) {
	if result, _ := jobEnd(r, j, now); result != "" || !followsHost(r, j) || HasLostMachine(r, j) {
		return true, 0
	}
	wake := jobDeadline(j)
	if j.State == autoscaling.Initial {
		place, why := admission.FindJobPlace(r, j, now)
		return place != nil || why != j.StatusReason || now >= wake, min(wake, now.Add(hostsPause))
	}
	return now >= wake, wake
}

// KeepJob ends a job that must not go on, places one that waits, and lets the removal of an ended one get on.
func KeepJob(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	j := lifecycle.LiveInstance(tx, group, id)
	if j == nil {
		return
	}
	if result, why := jobEnd(tx.Reader, j, tx.Now()); result != "" {
		lifecycle.EndJob(tx, j, result, why)
	} else if j.State == autoscaling.Initial {
		lifecycle.PlaceJob(tx, j)
	}
	EndLostMachine(tx, group, id)
	lifecycle.FollowHost(tx, group, id)
	lifecycle.ExpireDeadline(tx, group, id)
}

func followsHost(r fsm.Reader, j *autoscaling.Instance) bool {
	return storage.FollowsHost(r, r.Host(j.Provider, j.Host), j)
}

// jobDeadline returns when the job's command times out, or else its present step.
func jobDeadline(j *autoscaling.Instance) autoscaling.Time {
	if j.State != autoscaling.InService {
		return j.Deadline
	}
	timeout := j.RunningSince.Add(j.Job.Spec.TimeoutOrDefault())
	if j.IsBackup() {
		return autoscaling.Earliest(timeout, j.Job.Backup.StopDeadline)
	}
	return max(timeout, j.RetryTime) // see jobLookTime
}

// jobEnd returns the result with which the service ends the job now, and why; "": it does not.
func jobEnd(r fsm.Reader, j *autoscaling.Instance, now autoscaling.Time) (autoscaling.JobState, note.Note) {
	g, h := r.Group(j.Group), cmp.Or(r.Host(j.Provider, j.Host), &autoscaling.Host{})
	late, started := now >= jobDeadline(j), assess.JobMayHaveStarted(j)
	isUnwanted := j.Job.PreDeploy && !versions.DeployAwaits(r, g, j)
	isAwaited := j.Job.Hook != nil && !g.SkipHooks
	switch {
	case !assess.IsStaying(j):
		return "", ""
	case j.IsBackup():
		return assess.BackupEnd(r, j, now)
	case h.LostSince != 0 && !storage.NeedsConfirmation(r, h, j):
		return autoscaling.JobUnknown, note.HostIsLost(h.ID)
	case late && started && h.IsSilent():
		return autoscaling.JobUnknown, note.HostIsSilent(h.ID)
	case late && j.Step == autoscaling.StepStart:
		return autoscaling.JobUnknown, note.StepTimedOut(j.Step, assess.LaunchTimeout(g), j.StatusReason)
	case late && j.State == autoscaling.InService && j.RunsInInstance(): // the signal may not reach the command
		return autoscaling.JobUnknown, note.JobTimedOut(j.Job.Spec.TimeoutOrDefault(), j.StatusReason)
	case late && j.State == autoscaling.InService:
		return autoscaling.JobFailed, describeJobTimeout(j.Job)
	case isAwaited && j.State == autoscaling.Initial: // its placement decides
		return "", ""
	case late && j.State == autoscaling.Initial && !admission.AwaitsFreedRoom(j), late && j.RunsInInstance():
		return autoscaling.JobFailed, note.LaunchNotBegun(assess.LaunchTimeout(g), j.StatusReason)
	case g.State == autoscaling.GroupDeleting && !isAwaited:
		return autoscaling.JobCancelled, note.GroupIsDeleted()
	case h.Drain != nil && h.Drain.Forces(now) && admission.VolumeHolding(r, g, j) == nil:
		return autoscaling.JobCancelled, note.JobDrained(h.ID)
	case isUnwanted && !started:
		return autoscaling.JobCancelled, note.PreDeployNotNeeded()
	}
	return "", ""
}

func describeJobTimeout(job *autoscaling.Job) note.Note {
	if job.EntryPoint != "" { // the more likely cause
		return note.JobTimedOut(job.Spec.TimeoutOrDefault(), note.JobEntryPoint(job.EntryPoint))
	}
	return note.JobTimedOut(job.Spec.TimeoutOrDefault(), raiseTimeout(job))
}

// raiseTimeout names the setting that has the job's timeout.
func raiseTimeout(job *autoscaling.Job) note.Note {
	switch {
	case job.PreDeploy:
		return note.RaiseTimeout("the group's rollout.preDeploy.timeout")
	case job.Hook != nil:
		return note.RaiseTimeout("the hook's job.timeout")
	case job.Task != "":
		return note.RaiseTimeout("the task's job.timeout")
	}
	return note.RaiseTimeout("--job-timeout")
}

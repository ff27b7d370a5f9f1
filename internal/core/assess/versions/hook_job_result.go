package versions

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A lifecycle hook can run a command (a job) while an instance waits to enter service or to leave. This file turns the job's end
// into the hook's result. After a success, the instance continues. A launch hook whose command ran and failed abandons the
// launch, except after a stop for a backup, or in the repair of an exclusive group (isRepairedWithout). Any other hook continues
// after a failed command. If the command never ran, or its outcome is unknown, the hook's default result applies.
// That repair goes on after any end of its job but an accident, so also after a timeout.

// JobVerdict is how an instance's wait for the job of a lifecycle hook ends.
type JobVerdict struct {
	Result    autoscaling.HookResult // empty: the wait goes on
	Why       note.Note
	Succeeded bool
	// IsAccident is set if the cluster has lost or displaced the job, which says nothing about the instance's version.
	IsAccident bool
}

// JudgeJobWait returns the verdict on the instance's next wait for a job.
func JudgeJobWait(r fsm.Reader, i *autoscaling.Instance) JobVerdict {
	w := &i.Waits[assess.NextJobWait(i)]
	j := assess.JobOfWait(r, w)
	switch {
	// A restore of the cluster's state gives a job its result while the command may still run. The wait lasts until that ends.
	case j != nil && j.Job.Result != "" && j.State != autoscaling.InService:
		verdict := judgeEndedJob(w, j)
		if !verdict.IsAccident && isRepairedWithout(r, i, w.Hook) {
			verdict.Result = autoscaling.ResultContinue
		}
		return verdict
	case j != nil && assess.JobMayHaveStarted(j) && i.Stopped:
		// The wait goes on: the command itself may have stopped the machine, and can still be reported as a success.
	case w.Job.InInstance && !assess.IsReachable(i):
		return JobVerdict{Result: w.DefaultResult, Why: note.HookMachineIsDown(), IsAccident: true}
	case j == nil && w.Job.Spec == nil:
		return JobVerdict{Result: w.DefaultResult, Why: note.HookJobUnrecorded(), IsAccident: true}
	}
	return JobVerdict{}
}

func judgeEndedJob(w *autoscaling.HookWait, j *autoscaling.Instance) JobVerdict {
	verdict := JobVerdict{Result: w.DefaultResult, Why: assess.DescribeJob(j), Succeeded: j.Job.Result == autoscaling.JobSucceeded}
	ranAndFailed := j.Job.Result == autoscaling.JobFailed && j.RunningSince != 0
	switch {
	case ranAndFailed && j.Job.Hook.Transition == autoscaling.TransitionLaunching && w.Job.Cause != autoscaling.CauseBackup:
		verdict.Result = autoscaling.ResultAbandon
	case ranAndFailed, verdict.Succeeded:
		verdict.Result = autoscaling.ResultContinue
	case j.Job.Result == autoscaling.JobUnknown:
		verdict.IsAccident = !j.Job.Reason.SameCode(note.JobTimedOut("", ""))
	case j.Job.Reason.SameCode(note.JobDrained("")):
		verdict.IsAccident = true
	}
	return verdict
}

// isRepairedWithout reports whether the instance may serve although the hook's job has failed. That takes an exclusive group, a
// hook with OptionalInRepair, and a version that is not being deployed and has served before or has restored data. Such a group
// has no other instance, so a job that succeeds only once would keep it down.
func isRepairedWithout(r fsm.Reader, i *autoscaling.Instance, hook string) bool {
	g := r.Group(i.Group)
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	if !g.Exclusive || v == nil {
		return false
	}
	if isDeployed := g.Refresh.Advances() && g.Refresh.Target.Digest == v.Digest; isDeployed {
		return false
	}
	for h := range r.HooksWithRetired(g.UID) {
		if h.ID == hook && h.OptionalInRepair {
			hasRestoredData := g.VolumeRestoreTime != 0 // which may have served in a cluster that is lost
			return hasRestoredData || HasServed(r, g.UID, MatchVersion(r, v.Digest), 0)
		}
	}
	return false
}

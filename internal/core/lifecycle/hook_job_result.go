package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// JobVerdict is how the wait for a job ends.
type JobVerdict struct {
	Result    autoscaling.HookResult // empty: it goes on
	Why       note.Note
	Succeeded bool
	// IsAccident is set if the cluster has lost or displaced the job, which says nothing about the instance's version.
	IsAccident bool
}

// JudgeJobWait returns the verdict on the instance's next wait for a job.
func JudgeJobWait(r fsm.Reader, i *autoscaling.Instance) JobVerdict {
	w := &i.Waits[NextJobWait(i)]
	j := JobOfWait(r, w)
	switch {
	case j != nil && j.Job.Result != "" && j.State != autoscaling.InService: // after a restore, the command runs on
		verdict := judgeEndedJob(w, j)
		if !verdict.IsAccident && isRepairedWithout(r, i, w.Hook) {
			verdict.Result = autoscaling.ResultContinue
		}
		return verdict
	case j != nil && JobMayHaveStarted(j) && i.Stopped: // the command may have stopped the machine, with success
	case w.Job.InInstance && !isReachable(i):
		return JobVerdict{Result: w.DefaultResult, Why: note.HookMachineIsDown(), IsAccident: true}
	case j == nil && w.Job.Spec == nil:
		return JobVerdict{Result: w.DefaultResult, Why: note.HookJobUnrecorded(), IsAccident: true}
	}
	return JobVerdict{}
}

func judgeEndedJob(w *autoscaling.HookWait, j *autoscaling.Instance) JobVerdict {
	verdict := JobVerdict{Result: w.DefaultResult, Why: describeJob(j), Succeeded: j.Job.Result == autoscaling.JobSucceeded}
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

// isRepairedWithout reports whether the instance may serve although the hook's job has failed. Its group has no other
// instance, and a job that works only once would keep it down.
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

// EndJobWait ends the instance's next wait for a job. A terminating job ends no other hook, whatever its result.
func EndJobWait(tx *fsm.Tx, i *autoscaling.Instance, verdict JobVerdict) {
	n := NextJobWait(i)
	c := *i
	cloneWaits(&c)
	endWait(tx, &c, n, verdict.Result, endedByJob, verdict.Why)
	recordVerdict(tx, &c, &c.Waits[n], verdict)
	said := note.HookJobDecided(c.Waits[n].Hook, verdict.Why)
	if verdict.Result == autoscaling.ResultAbandon && c.State == autoscaling.PendingWait {
		endWaits(tx, &c, autoscaling.ResultAbandon, endedByOtherHook)
		failLaunch(tx, &c, said, !verdict.IsAccident)
		return
	}
	continueWaits(tx, &c, said)
}

// recordVerdict keeps a failure on the hook and in the activity. A later success makes up only for a launch that was given
// up: any other instance has gone on without its job.
func recordVerdict(tx *fsm.Tx, i *autoscaling.Instance, w *autoscaling.HookWait, verdict JobVerdict) {
	if !verdict.Succeeded {
		NoteOnActivity(tx, ActivityOf(i), note.HookJobFailed(w.Hook, i.ID, verdict.Why))
	}
	was := tx.LifecycleHook(i.Group, w.Hook)
	if was == nil {
		return
	}
	h := *was
	switch {
	case !verdict.Succeeded:
		h.Failure = &autoscaling.HookFailure{Instance: i.ID, JobGroup: w.Job.Group, Job: w.Job.ID, Reason: verdict.Why, Time: tx.Now()}
	case h.Failure != nil && transitionOf(i) == autoscaling.TransitionLaunching && !stays(tx.Reader, i.Group, h.Failure.Instance):
		h.Failure = nil
	default:
		return
	}
	tx.PutLifecycleHook(&h)
}

// recordCutJob records as a failure that a caller or the deadline has ended wait n in place of its job, if it has one.
func recordCutJob(tx *fsm.Tx, i *autoscaling.Instance, n int) {
	if w := &i.Waits[n]; w.Job != nil {
		recordVerdict(tx, i, w, JobVerdict{Why: note.HookEnded(w.Hook, DescribeEndedWait(w), "")})
	}
}

func stays(r fsm.Reader, group autoscaling.UID, id autoscaling.InstanceID) bool {
	i := r.Instance(group, id)
	return i != nil && IsStaying(i)
}

// endProgramWaits ends the open waits that have no job. c is the caller's own copy.
func endProgramWaits(tx *fsm.Tx, c *autoscaling.Instance, result autoscaling.HookResult, by string) {
	cloneWaits(c)
	for n, w := range c.Waits {
		if w.Open() && w.Job == nil {
			endWait(tx, c, n, result, by, "")
		}
	}
}

package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// EndJobWait ends the instance's next wait for a job. A terminating job ends no other hook, whatever its result.
func EndJobWait(tx *fsm.Tx, i *autoscaling.Instance, verdict versions.JobVerdict) {
	n := assess.NextJobWait(i)
	c := *i
	cloneWaits(&c)
	endWait(tx, &c, n, verdict.Result, assess.EndedByJob, verdict.Why)
	recordVerdict(tx, &c, &c.Waits[n], verdict)
	said := note.HookJobDecided(c.Waits[n].Hook, verdict.Why)
	if verdict.Result == autoscaling.ResultAbandon && c.State == autoscaling.PendingWait {
		endWaits(tx, &c, autoscaling.ResultAbandon, assess.EndedByOtherHook)
		failLaunch(tx, &c, said, !verdict.IsAccident)
		return
	}
	continueWaits(tx, &c, said)
}

// recordVerdict keeps a failure on the hook and in the activity. A later success makes up only for a launch that was given
// up: any other instance has gone on without its job.
func recordVerdict(tx *fsm.Tx, i *autoscaling.Instance, w *autoscaling.HookWait, verdict versions.JobVerdict) {
	if !verdict.Succeeded {
		NoteOnActivity(tx, assess.ActivityOf(i), note.HookJobFailed(w.Hook, i.ID, verdict.Why))
	}
	was := tx.LifecycleHook(i.Group, w.Hook)
	if was == nil {
		return
	}
	h := *was
	switch {
	case !verdict.Succeeded:
		h.Failure = &autoscaling.HookFailure{Instance: i.ID, JobGroup: w.Job.Group, Job: w.Job.ID, Reason: verdict.Why, Time: tx.Now()}
	case h.Failure != nil && assess.TransitionOf(i) == autoscaling.TransitionLaunching && !stays(tx.Reader, i.Group, h.Failure.Instance):
		h.Failure = nil
	default:
		return
	}
	tx.PutLifecycleHook(&h)
}

// recordCutJob records as a failure that a caller or the deadline has ended wait n in place of its job, if it has one.
func recordCutJob(tx *fsm.Tx, i *autoscaling.Instance, n int) {
	if w := &i.Waits[n]; w.Job != nil {
		recordVerdict(tx, i, w, versions.JobVerdict{Why: note.HookEnded(w.Hook, assess.DescribeEndedWait(w), "")})
	}
}

func stays(r fsm.Reader, group autoscaling.UID, id autoscaling.InstanceID) bool {
	i := r.Instance(group, id)
	return i != nil && assess.IsStaying(i)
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

package explain

import (
	"fmt"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// hookFailureShownFor is how long the failure of a hook's job is a finding.
const hookFailureShownFor = 24 * time.Hour

// failedHookJob adds the last job of the hook that has not succeeded.
func (f *finder) failedHookJob(g *autoscaling.Group, h *autoscaling.LifecycleHook) {
	failure := h.Failure
	if failure == nil || f.now.Sub(failure.Time) >= hookFailureShownFor {
		return
	}
	found := Finding{
		Kind: "JOB_FAILED", Severity: Warning, Resource: autoscaling.LifecycleHookResource(g.Namespace, g.ID, h.ID),
		Group:   autoscaling.GroupResource(g.Namespace, g.ID),
		Problem: fmt.Sprintf("the job of hook %s did not succeed for instance %s", h.ID, failure.Instance),
		Cause:   failure.Reason.String(), Since: failure.Time,
		Next:    "it is not repeated for that instance; this finding ends after a day, or when the hook's job changes",
		Command: asctl(g.Namespace, "hook get", g.ID+"/"+h.ID),
	}
	if i := f.Instance(g.UID, failure.Instance); h.OptionalInRepair && i != nil && i.State == autoscaling.InService {
		found.Problem += ", which serves without it"
	}
	if j := f.FindInstance(failure.Job); j != nil && j.RunningSince != 0 {
		found.Command = asctl(g.Namespace, "job logs", failure.JobGroup+"/"+string(j.ID))
	}
	f.add(found)
}

// isOfPastHookJob reports whether a finding is that of failedHookJob, which tells nothing of the group's present state.
func isOfPastHookJob(f Finding) bool {
	return f.Kind == "JOB_FAILED" && strings.HasPrefix(f.Resource, f.Group+"/lifecycleHooks/")
}

// describeJobWait says how far the job of an open wait is.
func describeJobWait(r fsm.Reader, w *autoscaling.HookWait) string {
	j := assess.JobOfWait(r, w)
	if j == nil {
		return fmt.Sprintf("its job waits for its turn: an instance has one hook job at a time, and a group %d", autoscaling.MaxHookJobs)
	}
	name := fmt.Sprintf("its job %s/%s", w.Job.Group, j.ID)
	if j.JobState() == autoscaling.JobRunning {
		return name + " runs, at most until " + formatTime(j.RunningSince.Add(j.Job.Spec.TimeoutOrDefault()))
	}
	return withReason(name+" is "+string(j.JobState()), j.StatusReason.String())
}

// refineHookWait adapts the finding about a wait that no program completes.
func (f *finder) refineHookWait(found Finding, g *autoscaling.Group, i *autoscaling.Instance, w *autoscaling.HookWait) Finding {
	if h := f.LifecycleHook(g.UID, w.Hook); h != nil && h.Kept == i.ID {
		found.Cause = "the instance has failed, and is kept for inspection"
	}
	if w.Job == nil {
		return found
	}
	found.Cause = describeJobWait(f.Reader, w)
	if w.Job.ID == "" && assess.AwaitsVeto(f.Reader, g, i) {
		found.Cause = "its job starts after the hooks without a job, which may answer ROLLBACK"
	}
	found.Next = "the instance goes on when the job ends; completing the hook cancels the job"
	j := assess.JobOfWait(f.Reader, w)
	if j != nil && j.State == autoscaling.Initial && !admission.AwaitsHost(j) && !admission.AwaitsFreedRoom(j) {
		found.Severity = Warning
		found.Next = fmt.Sprintf("unless the job starts by %s, the result becomes %s", formatTime(j.Deadline), w.DefaultResult)
		found.Deadline = j.Deadline
	}
	return found
}

package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// What a job does in an instance belongs to one run of its program. So when a backup stops the machine, the terminating jobs
// in it run first, at step HOOKS of PENDING, and its launch jobs follow the new start. None of them can cost the machine.

// isRestarting reports whether a backup has taken the instance out of service, and it is on its way back.
func isRestarting(i *autoscaling.Instance) bool { return i.Returns() && i.StoppedFor != "" }

func needsStopJobs(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) bool {
	if !assess.IsStoppedByBackup(tx.Reader, i) {
		return false
	}
	waiting := *i
	waiting.Step = autoscaling.StepHooks
	return isHeldByHooks(tx, g, &waiting)
}

// RepeatsLaunchJobs reports whether launch jobs follow the start of a machine that a backup has stopped.
func RepeatsLaunchJobs(tx *fsm.Tx, i *autoscaling.Instance) bool {
	if !i.Restarts() {
		return false
	}
	waiting := *i
	waiting.State = autoscaling.PendingWait
	return isHeldByHooks(tx, tx.Group(i.Group), &waiting)
}

// holdsRestart is hookHolds for an instance that is restarting. A hook with causes is only for removals.
func holdsRestart(h *autoscaling.LifecycleHook, i *autoscaling.Instance) bool {
	job, _ := h.JobFor(i.Configuration, i.Version)
	if job == nil || !job.InInstance || len(h.Causes) > 0 {
		return false
	}
	if h.Transition == autoscaling.TransitionTerminating || i.State == autoscaling.PendingWait {
		return true
	}
	isNewStart := func(e autoscaling.TimelineEntry) bool { return e.Step == autoscaling.StepStart && e.Time > i.StateTime }
	return slices.ContainsFunc(i.Timeline.Entries(), isNewStart) // the backup may have ended during the drain
}

// stopJobOf returns the job that the hook has started among these waits for a backup's stop, or nil. A removal takes it over.
func stopJobOf(waits []autoscaling.HookWait, h *autoscaling.LifecycleHook) *autoscaling.WaitJob {
	for _, w := range waits {
		if w.Hook == h.ID && hasStartedJob(w) && w.Job.Cause == autoscaling.CauseBackup {
			return w.Job
		}
	}
	return nil
}

func hasStartedJob(w autoscaling.HookWait) bool { return w.Job != nil && w.Job.ID != "" }

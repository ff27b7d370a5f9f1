package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// A lifecycle hook holds an instance before it enters service, or before it is stopped. The instance has one wait for each such
// hook. A hook may name a job, a command whose end ends the wait. The job runs in a machine of its own, or with InInstance inside
// the waiting instance, whose machine must then keep running. This file answers questions about those jobs.

// NextJobWait returns the index of the wait whose job runs now or next, or -1. The jobs of an instance run in the order of
// their hooks' ids.
func NextJobWait(i *autoscaling.Instance) int {
	return slices.IndexFunc(i.Waits, func(w autoscaling.HookWait) bool { return w.Open() && w.Job != nil })
}

// staysForHookJob reports whether a hook's job needs the instance's machine, or has delayed a stop that may still be under way.
func staysForHookJob(i *autoscaling.Instance, now autoscaling.Time) bool {
	return slices.ContainsFunc(i.Waits, func(w autoscaling.HookWait) bool {
		mayBeStopping := now < w.EndTime.Add(StopTimeout(i)+StopPatience)
		isUnfinished := w.Open() || mayBeStopping
		return w.Job != nil && w.Job.InInstance && isUnfinished
	})
}

// AwaitsHookJob reports whether an instance of the group waits for the job of a hook, which may be queued or in another group.
func AwaitsHookJob(r fsm.Reader, group autoscaling.UID) bool {
	for a := range PendingActions(r, group) {
		if a.Job != nil {
			return true
		}
	}
	return false
}

// JobOfWait returns the record of the wait's job, or nil.
func JobOfWait(r fsm.Reader, w *autoscaling.HookWait) *autoscaling.Instance {
	if w.Job == nil || w.Job.ID == "" {
		return nil
	}
	return r.FindInstance(w.Job.ID)
}

// NewerLaunchHook returns the id of a launch hook with a job that was created or changed after the instance, or "". The instance
// may not have run that job, and so must not enter service from the warm pool.
func NewerLaunchHook(r fsm.Reader, i *autoscaling.Instance) string {
	for h := range r.LifecycleHooks(i.Group) {
		job, _ := h.JobFor(i.Configuration, i.Version)
		if job != nil && h.Transition == autoscaling.TransitionLaunching && max(h.CreateTime, h.UpdateTime) > i.CreateTime {
			return h.ID
		}
	}
	return ""
}

// IsReachable reports whether a command can run in the instance.
func IsReachable(i *autoscaling.Instance) bool { return i.MachineRunning && !i.Stopped && !i.HostLost }

// RunsJobInVictims reports whether a hook runs a job inside the instances that leave for the cause. Those cannot return to the
// warm pool, since no job can run in a machine that is parked there.
func RunsJobInVictims(r fsm.Reader, g *autoscaling.Group, cause autoscaling.HookCause) bool {
	for h := range r.LifecycleHooks(g.UID) {
		isForCause := len(h.Causes) == 0 || slices.Contains(h.Causes, cause)
		if h.Transition == autoscaling.TransitionTerminating && isForCause && h.Job != nil && h.Job.InInstance {
			return true
		}
	}
	return false
}

// HasStopJobs reports whether the jobs of terminating hooks run, or have run, because a backup stops the instance and then starts
// it again. They may end its program, which is no failure. It is false from step START on. The waits stay until the program
// runs, so that a removal can take their jobs over.
func HasStopJobs(i *autoscaling.Instance) bool {
	return i.Restarts() && len(i.Waits) > 0 && i.Step != autoscaling.StepStart
}

// TransitionOf returns the transition whose hooks hold the instance now, or next.
func TransitionOf(i *autoscaling.Instance) autoscaling.Transition {
	isBeforeStop := i.Restarts() && i.Step == autoscaling.StepHooks
	if i.State.Launching() && !isBeforeStop {
		return autoscaling.TransitionLaunching
	}
	return autoscaling.TransitionTerminating
}

package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// hookHolds reports whether a hook of the instance's transition holds it. Only a job outside the instance has a use for a
// machine that has ended, or is not recorded yet. One that remains is also worth a look, or a notification.
func hookHolds(r fsm.Reader, g *autoscaling.Group, h *autoscaling.LifecycleHook, i *autoscaling.Instance, now autoscaling.Time) bool {
	if isRestarting(i) {
		return holdsRestart(h, i)
	}
	if h.Transition == autoscaling.TransitionLaunching {
		return holdsLaunch(r, g, h, i)
	}
	if len(h.Causes) > 0 && !slices.Contains(h.Causes, hookCause(r, g, i)) {
		return false
	}
	switch {
	case !i.HasMachine():
		mayBeCreated := i.Origin == autoscaling.OriginCreated && i.Failure() == "" // by a call that is under way
		return mayBeCreated && h.Job != nil && !h.Job.InInstance
	case h.Job != nil:
		return !h.Job.InInstance || owesJobInside(i)
	case keepsForInspection(r, g, h, i):
		mustGo := g.State == autoscaling.GroupDeleting || assess.AwaitsMove(r, g)
		return canBeInspected(i) && !mustGo && !keepsAnother(r, h, i) && !blocksSuccessor(r, g, i, now)
	case i.MachineRemains():
		if h.NotificationTarget == "" || i.State == autoscaling.Detaching {
			return false
		}
	case i.Stopped, i.StoppedFor != "" && !i.MachineRunning:
		return false
	}
	isRemovedAfterService := i.Served && i.Leaving != 0
	return isRemovedAfterService || !endsBeforeTraffic(i)
}

func holdsLaunch(r fsm.Reader, g *autoscaling.Group, h *autoscaling.LifecycleHook, i *autoscaling.Instance) bool {
	n := autoscaling.FormerIndex(h.Former, i.Configuration, i.Version)
	if n < 0 {
		return !h.Retired
	}
	return h.Former[n].ByProgram || newWaitJob(r, g, h, i) != nil
}

// owesJobInside reports whether a leaving instance waits for a job in it. In one that a backup has stopped, the job has run
// before, or is reported as missed. A machine that is not the group's to end gets the job only on request.
func owesJobInside(i *autoscaling.Instance) bool {
	if i.OnlyReleased() && i.State != autoscaling.Detaching {
		return false
	}
	isParked := i.StoppedFor != "" && !i.Stopped && !i.HostLost
	return assess.IsReachable(i) || isParked
}

// EndInspections lets the instances go that the group's hooks keep for inspection.
func EndInspections(tx *fsm.Tx, group autoscaling.UID) {
	for _, a := range slices.Collect(assess.PendingActions(tx.Reader, group)) {
		if h := tx.LifecycleHook(group, a.Hook); h == nil || h.Kept != a.Instance || a.Job != nil {
			continue
		}
		c := *tx.Instance(group, a.Instance)
		cloneWaits(&c)
		n := slices.IndexFunc(c.Waits, func(w autoscaling.HookWait) bool { return w.Hook == a.Hook })
		endWait(tx, &c, n, autoscaling.ResultContinue, assess.EndedByRemoval, "")
		continueWaits(tx, &c, note.InstanceRemoved())
	}
}

// canBeInspected reports whether a person can look into the instance, or at its disk.
func canBeInspected(i *autoscaling.Instance) bool { return assess.IsReachable(i) || i.MachineRemains() }

// endsBeforeTraffic reports whether the instance leaves without having been TERMINATING, as a failed launch does.
func endsBeforeTraffic(i *autoscaling.Instance) bool {
	isTerminating := func(e autoscaling.TimelineEntry) bool { return e.State == autoscaling.Terminating }
	return i.State == autoscaling.TerminatingWait && !slices.ContainsFunc(i.Timeline.Entries(), isTerminating)
}

// detourThroughHooks returns the state that the instance enters in place of next. A launch that ends early is not drained,
// but what its machine or its launch jobs have done may have to be cleaned up.
func detourThroughHooks(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, next autoscaling.InstanceState,
) autoscaling.InstanceState {
	if next != autoscaling.TerminatingProceed || !i.State.Launching() {
		return next
	}
	waiting := *i
	waiting.State = autoscaling.TerminatingWait
	if isHeldByHooks(tx, g, &waiting) {
		return autoscaling.TerminatingWait
	}
	return next
}

func keepsForInspection(r fsm.Reader, g *autoscaling.Group, h *autoscaling.LifecycleHook, i *autoscaling.Instance) bool {
	return h.KeepsUnhealthy() && hookCause(r, g, i) == autoscaling.CauseUnhealthy
}

// keepsAnother reports whether the hook still holds the last instance that it kept for inspection.
func keepsAnother(r fsm.Reader, h *autoscaling.LifecycleHook, i *autoscaling.Instance) bool {
	kept := r.Instance(h.Group, h.Kept)
	if kept == nil || kept.ID == i.ID || !canBeInspected(kept) {
		return false
	}
	return slices.ContainsFunc(kept.Waits, func(w autoscaling.HookWait) bool { return w.Hook == h.ID && w.Open() })
}

// blocksSuccessor reports whether the group needs the place of a leaving instance to reach its desired capacity. The user
// of an exclusive group has been warned that it always does.
func blocksSuccessor(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	others := r.Counts(g.UID).Capacity
	if stored := r.Instance(g.UID, i.ID); stored != nil && stored.Counted() {
		others -= i.Capacity()
	}
	if g.Exclusive || others >= g.Desired {
		return false
	}
	canRent := r.HostGroup(i.Provider) != nil
	areHostsFull := !canRent && admission.NextStart(r, g, now).DescribeLack() != ""
	return admission.RoomInQuota(r, g) == 0 || areHostsFull
}

// hookCause returns why the instance is launched or removed. Its own condition goes before its activity.
func hookCause(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) autoscaling.HookCause {
	if isRestarting(i) {
		return autoscaling.CauseBackup
	}
	if i.State.Launching() {
		return causeOfActivity(r.Activity(i.Activity))
	}
	isDone := func(e autoscaling.TimelineEntry) bool { return e.Message.SameCode(note.TaskDone("")) }
	hasFinished := i.Served && i.Stopped && assess.IsWorker(g, i) && assess.HasFinished(i.HealthMessage())
	hasFailed := i.Leaving == 0 // nothing but a failure removes an instance without an activity
	switch {
	case hasFinished, slices.ContainsFunc(i.Timeline.Entries(), isDone):
		return autoscaling.CauseFinished
	case hasFailed, i.Health == autoscaling.HealthUnhealthy:
		return autoscaling.CauseUnhealthy
	}
	if cause := causeOfActivity(r.Activity(i.Leaving)); cause != autoscaling.CauseScaleOut {
		return cause
	}
	return autoscaling.CauseOther
}

func causeOfActivity(a *autoscaling.Activity) autoscaling.HookCause {
	switch {
	case a == nil:
		return autoscaling.CauseOther
	case a.Trigger.Kind == autoscaling.TriggerHealthCheck:
		return autoscaling.CauseUnhealthy
	case a.Kind == autoscaling.Refresh:
		return autoscaling.CauseDeploy
	case a.Kind == autoscaling.ScaleIn:
		return autoscaling.CauseScaleIn
	case a.Kind == autoscaling.ScaleOut:
		return autoscaling.CauseScaleOut
	}
	return autoscaling.CauseOther
}

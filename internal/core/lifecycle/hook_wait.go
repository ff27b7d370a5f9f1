package lifecycle

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// holdingHooks returns the hooks that hold the instance in its current transition.
func holdingHooks(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) []*autoscaling.LifecycleHook {
	switch {
	case g == nil, i.ID.IsJob():
		return nil
	case isRestarting(i):
	case i.State.Launching() && i.Resumed(): // the launch hooks ran before it was parked
		return nil
	case i.State.Launching():
	case g.SkipHooks:
		return nil
	case i.State == autoscaling.Detaching && !i.RunHooks:
		return nil
	}
	if i.Origin == autoscaling.OriginAttached && !i.RunHooks && (i.State.Launching() || !i.Entrusted) {
		return nil // it is attached, or detached in the end
	}
	hooks := slices.Collect(tx.HooksWithRetired(g.UID)) // a loop over the iterator would move each caller's i to the heap
	return slices.DeleteFunc(hooks, func(h *autoscaling.LifecycleHook) bool {
		return h.Transition != assess.TransitionOf(i) || !hookHolds(tx.Reader, g, h, i, tx.Now())
	})
}

// isHeldByHooks reports whether hooks hold the instance in its current transition.
func isHeldByHooks(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) bool {
	return len(holdingHooks(tx, g, i)) > 0
}

// openWaits opens the waits of a transition, all at once. They replace those of the
// transition before.
func openWaits(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	hooks := holdingHooks(tx, g, i)
	now := tx.Now()
	before := i.Waits
	i.Waits = make([]autoscaling.HookWait, len(hooks))
	for n, h := range hooks {
		i.Waits[n] = autoscaling.HookWait{
			Token: autoscaling.HookToken(i.ID, tx.NewUID()), Hook: h.ID, Metadata: h.Metadata,
			HeartbeatTimeout: h.HeartbeatTimeout, DefaultResult: h.DefaultResult,
			StartTime: now, Job: cmp.Or(stopJobOf(before, h), newWaitJob(tx.Reader, g, h, i)),
		}
		if isRestarting(i) || keepsForInspection(tx.Reader, g, h, i) { // ABANDON would end the other hooks' waits
			i.Waits[n].DefaultResult = autoscaling.ResultContinue
		}
		next, last := i.Waits[n].Timeouts()
		i.Waits[n].Deadline = now.Add(next)
		i.Waits[n].LastDeadline = now.Add(last)
		if keepsForInspection(tx.Reader, g, h, i) {
			keeping := *h
			keeping.Kept = i.ID
			tx.PutLifecycleHook(&keeping)
		}
	}
	limitWaits(i)
	i.Deadline = assess.EarliestWaitDeadline(i)
}

// announceWaits emits an event for each wait that has just been opened, with all that a
// program needs to end it. The event goes to the hook's own notification target as
// well. It does nothing at other steps.
func announceWaits(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	if i.Step != autoscaling.StepHooks {
		return
	}
	for n := range i.Waits {
		w, a := &i.Waits[n], assess.ActionOf(i, n)
		if w.Job != nil { // no program is to end it
			continue
		}
		target := ""
		if h := tx.LifecycleHook(g.UID, w.Hook); h != nil {
			target = h.NotificationTarget
		}
		e := InstanceEvent(tx, i, autoscaling.EventHookWaiting,
			note.HookWaits(w.Hook, w.Deadline, w.DefaultResult))
		e.Subject = w.Hook
		e.Details = autoscaling.NewDetails("token", string(w.Token), "hook", w.Hook, "instance", string(i.ID), "transition",
			string(a.Transition),
			"deadline", w.Deadline.String(), "last_deadline", w.LastDeadline.String(), "heartbeat_timeout",
			w.HeartbeatTimeout.String(),
			"default_result", string(w.DefaultResult), "metadata", w.Metadata, "target", target)
		tx.Emit(e)
	}
}

// PostponeWait moves the deadline of wait n to heartbeat_timeout from now, at most to
// the wait's last deadline. It returns the action as it is then.
func PostponeWait(tx *fsm.Tx, i *autoscaling.Instance, n int, by string) assess.PendingAction {
	c := *i
	cloneWaits(&c)
	w := &c.Waits[n]
	w.Deadline = min(tx.Now().Add(w.HeartbeatTimeout), w.LastDeadline)
	c.Deadline = assess.EarliestWaitDeadline(&c)
	PutInstance(tx, &c)
	e := InstanceEvent(tx, &c, autoscaling.EventHookHeartbeat, note.HookPostponed(by, w.Hook, w.Deadline))
	e.Subject = w.Hook
	e.Details = autoscaling.NewDetails("token", string(w.Token), "hook", w.Hook, "deadline", w.Deadline.String())
	tx.Emit(e)
	return assess.ActionOf(&c, n)
}

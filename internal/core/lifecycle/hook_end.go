package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// What ended a wait that no caller completed.
const (
	endedByDeadline  = "deadline"
	endedByMachine   = "machine"
	endedByRemoval   = "removal"
	endedByOtherHook = "another hook"
	endedBySkipHooks = "skip_hooks"
	endedByJob       = "its job"
)

var endedBecause = map[string]func(...any) note.Note{
	endedByMachine:   note.MachineEnded,
	endedByRemoval:   note.InstanceRemoved,
	endedByOtherHook: note.OtherHookDecided,
	endedBySkipHooks: note.HooksSkipped,
	endedByJob:       note.HookJobEnded,
}

// leaveWaits ends the open waits of a state that the instance leaves by force: no wait
// outlives its state.
func leaveWaits(tx *fsm.Tx, i *autoscaling.Instance) {
	result, by := autoscaling.ResultContinue, endedByRemoval
	if transitionOf(i) == autoscaling.TransitionLaunching {
		result = autoscaling.ResultAbandon
	}
	if i.Stopped {
		by = endedByMachine
	}
	endWaits(tx, i, result, by)
}

// endWaits ends all open waits with the same result.
func endWaits(tx *fsm.Tx, i *autoscaling.Instance, result autoscaling.HookResult, by string) {
	if !HasOpenWait(i) {
		return
	}
	cloneWaits(i)
	for n := range i.Waits {
		if i.Waits[n].Open() {
			endWait(tx, i, n, result, by, "")
		}
	}
}

// HasOpenWait reports whether the instance waits in a hook.
func HasOpenWait(i *autoscaling.Instance) bool {
	return slices.ContainsFunc(i.Waits, func(w autoscaling.HookWait) bool { return w.Open() })
}

// cloneWaits makes the waits the caller's own: the slice is shared with the old record.
func cloneWaits(i *autoscaling.Instance) { i.Waits = slices.Clone(i.Waits) }

// endWait ends the open wait n and emits an event. The instance and its waits are the
// caller's own copies (see cloneWaits).
func endWait(tx *fsm.Tx, i *autoscaling.Instance, n int, result autoscaling.HookResult, by string, why note.Note) {
	w := &i.Waits[n]
	w.Result, w.EndedBy, w.EndTime = result, by, tx.Now()
	w.Metadata = "" // the event has it; the record need not repeat it
	e := InstanceEvent(tx, i, autoscaling.EventHookEnded, note.HookEnded(w.Hook, DescribeEndedWait(w), why))
	e.Subject = w.Hook
	e.Details = autoscaling.NewDetails("token", string(w.Token), "hook", w.Hook, "result", string(result), "ended_by", by)
	tx.Emit(e)
	if isTakenOver := i.Restarts() && by == endedByRemoval; !isTakenOver { // see stopJobOf
		cancelWaitJob(tx, w)
	}
}

// DescribeEndedWait returns how a wait ended, as the rest of a sentence that begins
// with "hook H of instance I".
func DescribeEndedWait(w *autoscaling.HookWait) note.Note {
	because := endedBecause[w.EndedBy]
	switch {
	case w.EndedBy == endedByDeadline:
		return note.WaitExpired(w.Result, w.Deadline)
	case because != nil:
		return note.WaitEnded(w.Result, w.EndTime, because())
	}
	return note.WaitCompleted(w.Result, w.EndedBy, w.EndTime)
}

package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// leaveWaits ends the open waits of a state that the instance leaves by force: no wait
// outlives its state.
func leaveWaits(tx *fsm.Tx, i *autoscaling.Instance) {
	result, by := autoscaling.ResultContinue, assess.EndedByRemoval
	if assess.TransitionOf(i) == autoscaling.TransitionLaunching {
		result = autoscaling.ResultAbandon
	}
	if i.Stopped {
		by = assess.EndedByMachine
	}
	endWaits(tx, i, result, by)
}

// endWaits ends all open waits with the same result.
func endWaits(tx *fsm.Tx, i *autoscaling.Instance, result autoscaling.HookResult, by string) {
	if !assess.HasOpenWait(i) {
		return
	}
	cloneWaits(i)
	for n := range i.Waits {
		if i.Waits[n].Open() {
			endWait(tx, i, n, result, by, "")
		}
	}
}

// cloneWaits makes the waits the caller's own: the slice is shared with the old record.
func cloneWaits(i *autoscaling.Instance) { i.Waits = slices.Clone(i.Waits) }

// endWait ends the open wait n and emits an event. The instance and its waits are the
// caller's own copies (see cloneWaits).
func endWait(tx *fsm.Tx, i *autoscaling.Instance, n int, result autoscaling.HookResult, by string, why note.Note) {
	w := &i.Waits[n]
	w.Result, w.EndedBy, w.EndTime = result, by, tx.Now()
	w.Metadata = "" // the event has it; the record need not repeat it
	e := InstanceEvent(tx, i, autoscaling.EventHookEnded, note.HookEnded(w.Hook, assess.DescribeEndedWait(w), why))
	e.Subject = w.Hook
	e.Details = autoscaling.NewDetails("token", string(w.Token), "hook", w.Hook, "result", string(result), "ended_by", by)
	tx.Emit(e)
	if isTakenOver := i.Restarts() && by == assess.EndedByRemoval; !isTakenOver { // see stopJobOf
		cancelWaitJob(tx, w)
	}
}

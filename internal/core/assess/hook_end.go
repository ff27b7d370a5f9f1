package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// This file is about how an instance's wait in a lifecycle hook ends, and whether its removal can still be rolled back.

// What ended a wait that no caller completed.
const (
	EndedByDeadline  = "deadline"
	EndedByMachine   = "machine"
	EndedByRemoval   = "removal"
	EndedByOtherHook = "another hook"
	EndedBySkipHooks = "skip_hooks"
	EndedByJob       = "its job"
)

// EndedBecause has the wording for each end of a wait but its deadline.
var EndedBecause = map[string]func(...any) note.Note{
	EndedByMachine:   note.MachineEnded,
	EndedByRemoval:   note.InstanceRemoved,
	EndedByOtherHook: note.OtherHookDecided,
	EndedBySkipHooks: note.HooksSkipped,
	EndedByJob:       note.HookJobEnded,
}

// HasOpenWait reports whether the instance waits in a hook.
func HasOpenWait(i *autoscaling.Instance) bool {
	return slices.ContainsFunc(i.Waits, func(w autoscaling.HookWait) bool { return w.Open() })
}

// DescribeEndedWait returns how a wait ended, as the rest of a sentence that begins
// with "hook H of instance I".
func DescribeEndedWait(w *autoscaling.HookWait) note.Note {
	because := EndedBecause[w.EndedBy]
	switch {
	case w.EndedBy == EndedByDeadline:
		return note.WaitExpired(w.Result, w.Deadline)
	case because != nil:
		return note.WaitEnded(w.Result, w.EndTime, because())
	}
	return note.WaitCompleted(w.Result, w.EndedBy, w.EndTime)
}

// SkipsHooks reports whether the instance waits in terminate hooks although its group is
// deleted with skip_hooks. Such a wait ends with the next pass; see ExpireDeadline.
func SkipsHooks(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return g.SkipHooks && i.Step == autoscaling.StepHooks && !i.State.Launching()
}

// ObstacleToRollBack returns why a terminating instance cannot go back into service; ""
// if it can. Only healthy instances can, and only from a scale-in or a requested
// removal.
func ObstacleToRollBack(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) note.Note {
	a := r.Activity(i.Leaving)
	switch {
	case g.State == autoscaling.GroupDeleting:
		return note.GroupIsDeleted()
	case i.Health == autoscaling.HealthUnhealthy, i.Stopped:
		return note.NotHealthy()
	case i.RemovalDeadline() != nil:
		return note.HasDeadline()
	case i.Warm:
		return note.WarmStaysOut()
	case !i.Served:
		return note.NeverServed()
	case a == nil:
		return note.NotLeaving()
	case a.Kind != autoscaling.ScaleIn && a.Kind != autoscaling.Remove:
		return note.LeavesBy(a.ID, a.Kind)
	}
	return ""
}

// AwaitsVeto reports whether a program may still answer ROLLBACK. The instance's jobs wait for that, since nothing undoes them.
func AwaitsVeto(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	isForProgram := func(w autoscaling.HookWait) bool { return w.Open() && w.Job == nil }
	return i.State == autoscaling.TerminatingWait && slices.ContainsFunc(i.Waits, isForProgram) && ObstacleToRollBack(r, g, i) == ""
}

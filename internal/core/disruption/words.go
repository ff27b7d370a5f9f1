package disruption

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// The reasons are made once, so that a pass over many held instances allocates nothing.
var (
	isProtected     = note.IsProtected()
	protectsItsTask = note.ProtectsItsTask()
	keepsProtected  = note.KeepsProtected()
	mayHaveTask     = note.MayHaveTask()
	awaitsWindow    = note.AwaitsWindow()
)

// Why returns why the instance stays, or "".
func (v Verdict) Why() note.Note {
	switch {
	case v.MayGo():
		return ""
	case v.strictest == Window:
		return awaitsWindow
	case v.strictest == SingleUse:
		return mayHaveTask
	case v.strictest == Busy:
		return note.StaysForTask(v.instance.ID)
	case v.cause == keptHealth:
		return keepsProtected
	case v.cause == Age, v.cause == Deploy, v.cause == Rollback:
		return protectsItsTask
	}
	return isProtected
}

// Job returns the job that keeps the instance, or "".
func (v Verdict) Job(r fsm.Reader) autoscaling.InstanceID {
	if j := JobIn(r, v.instance); j != nil && v.By(Job) {
		return j.ID
	}
	return ""
}

// Remedy returns what a person can do about an instance that stays, and the arguments of asctl for it.
func (v Verdict) Remedy(r fsm.Reader) (advice, command string) {
	group := r.Group(v.instance.Group).ID + "/"
	remove := "instance remove " + group + string(v.instance.ID)
	switch job := v.Job(r); {
	case job != "":
		return "let its job end, or end that with `job cancel`", "job get " + group + string(job)
	case v.By(Job | Task):
		return "let its task end, since removing it or `instance unprotect` can cut the task; " +
			"if it renews its protection without a gap, give the group a busyCheck instead", remove
	case v.strictest == Protection: // after the tasks, since the command ends their protections too
		return "end its protection", "instance unprotect " + group + string(v.instance.ID)
	case v.strictest == Window:
		return "wait, or replace it now", remove
	case v.strictest == Busy:
		return "wait, or remove it, after which it may still finish its task", remove
	}
	return "let its task end, or remove it", remove
}

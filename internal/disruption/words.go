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
)

// Why returns why the instance stays, or "".
func (v Verdict) Why() note.Note {
	switch {
	case v.MayGo():
		return ""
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

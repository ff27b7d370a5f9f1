package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/providers"
)

// ErrCannotSignal is the result of Signal at a provider whose stop is a single call.
var ErrCannotSignal error = providers.Errorf(providers.InvalidConfiguration, "the provider cannot send a stop signal alone")

// KillOf is MachineOf for the kill of a finishing instance, which depends on more than its record. No kill is recorded
// ahead, so none rests on an old answer, or on that of another leader.
func KillOf(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time, answers lifecycle.Answers,
) (m Machine, ok bool, wake autoscaling.Time) {
	if !i.IsFinishing() {
		return m, false, 0
	}
	if now < i.RetryTime {
		return m, false, i.RetryTime
	}
	why, wake := lifecycle.KillDue(r, i, now, answers)
	return Machine{Action: Kill, Instance: i, why: why}, why != "", wake
}

func signalled(i *autoscaling.Instance, isSent bool) Fact {
	return func(tx *fsm.Tx) { lifecycle.RecordSignal(tx, i.Group, i.ID, isSent) }
}

// polled returns the answers for use within the pass. Reading one makes the group get another pass soon.
func (l *look) polled(answers lifecycle.Answers) lifecycle.Answers {
	if answers == nil {
		return nil
	}
	pass := l.pass
	next := l.now.Add(lifecycle.BusyInterval)
	return func(i *autoscaling.Instance) autoscaling.BusyAnswer {
		pass.Wake = autoscaling.Earliest(pass.Wake, next)
		return answers(i)
	}
}

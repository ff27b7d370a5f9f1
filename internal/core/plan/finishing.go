package plan

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// ErrCannotSignal is the result of Signal at a provider whose stop is a single call.
var ErrCannotSignal error = providers.Errorf(providers.InvalidConfiguration, "the provider cannot send a stop signal alone")

// KillOf is MachineOf for the kill of a finishing instance, which depends on more than its record. No kill is recorded
// ahead, so none rests on an old answer, or on that of another leader.
func KillOf(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time, answers disruption.Answers,
) (m Machine, ok bool, wake autoscaling.Time) {
	if !i.IsFinishing() {
		return m, false, 0
	}
	if now < i.RetryTime {
		return m, false, i.RetryTime
	}
	why, wake := disruption.KillDue(r, i, assess.StopTimeout(i), now, answers)
	return Machine{Action: Kill, Instance: i, why: why}, why != "", wake
}

// decideLongerFinishes passes a raised max_busy_time on to the instances that are finishing already.
func (l *look) decideLongerFinishes() {
	group := l.g.UID
	if l.r.Counts(group).Usage.Finishing == 0 {
		return
	}
	var due []autoscaling.InstanceID
	for i := range l.r.Instances(group) {
		if disruption.GainsTime(l.g, i) {
			due = append(due, i.ID)
		}
	}
	for some := range slices.Chunk(due, maxPerDecision) {
		l.decide("longer finish", func(tx *fsm.Tx) {
			for _, id := range some {
				lifecycle.ExtendFinish(tx, group, id)
			}
		})
	}
}

func signalled(i *autoscaling.Instance, isSent bool) Fact {
	return func(tx *fsm.Tx) { lifecycle.RecordSignal(tx, i.Group, i.ID, isSent) }
}

// polled returns the answers for use within the pass. Reading one makes the group get another pass soon.
func (l *look) polled(answers disruption.Answers) disruption.Answers {
	if answers == nil {
		return nil
	}
	pass := l.pass
	next := l.now.Add(disruption.BusyInterval)
	return func(i *autoscaling.Instance) autoscaling.BusyAnswer {
		pass.Wake = autoscaling.Earliest(pass.Wake, next)
		return answers(i)
	}
}

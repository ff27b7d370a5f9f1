package reports

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// EffectFailure is an effect that failed, or whose outcome is unknown, and that will be
// tried again.
type EffectFailure struct {
	Group      autoscaling.UID
	Instance   autoscaling.InstanceID
	State      autoscaling.InstanceState // of the instance when the effect began
	Step       autoscaling.Step
	Message    note.Note
	RetryAfter time.Duration // at least; 0: by the number of attempts
	// StopFailsToo is set if a signal has failed, and an ordinary stop would do no better.
	StopFailsToo bool
}

// RecordEffectFailed delays the next attempt at the instance's current step. The step's
// own deadline stays.
func RecordEffectFailed(tx *fsm.Tx, r EffectFailure) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil || !isAt(i, r.State, r.Step) {
		return
	}
	tx.ChangeInstance(r.Group, r.Instance, func(i *autoscaling.Instance) bool {
		i.Attempts++
		i.RetryTime = tx.Now().Add(max(r.RetryAfter, assess.EffectRetryDelay(i)))
		i.StatusReason = r.Message
		lifecycle.GiveUpSignal(tx, i, r.StopFailsToo)
		return true
	})
}

// RecordLaunchQueued restarts the timeout of a launch that waits for its provider. If it failed, its removal
// and the next attempt would take the requests that launches need.
func RecordLaunchQueued(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	tx.ChangeInstance(group, id, func(i *autoscaling.Instance) bool {
		if i.State != autoscaling.Pending {
			return false
		}
		i.LaunchDeadline = max(i.RetryTime, tx.Now()).Add(assess.LaunchTimeout(tx.Group(group).For(i)))
		i.Deadline = i.LaunchDeadline
		return true
	})
}

package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// decideTasks runs all due scheduled tasks in one decision, because decisions reach the writer
// in any order. If several tasks set sizes for the same time, the last one wins. Orders end after them,
// so that a group does not shrink at the end of an override and grow for a task of the same time.
func (l *look) decideTasks() {
	due := l.hasEndedOrder()
	if !due {
		l.wakeAt(l.g.NextOrderEnd())
	}
	for t := range l.r.ScheduledTasks(l.g.UID) {
		switch wake := control.ScheduledTaskWake(t); {
		case wake == 0:
		case l.now < wake:
			l.wakeAt(wake)
		default:
			due = true
		}
	}
	if !due {
		return
	}
	group := l.g.UID
	l.try("scheduled tasks", func(tx *fsm.Tx, o control.Operations) error {
		for _, id := range control.DueScheduledTasks(tx.Reader, group, tx.Now()) {
			if err := o.RunScheduledTask(tx, group, id); err != nil {
				return err
			}
		}
		o.EndOrders(tx, group)
		return nil
	})
}

// hasEndedOrder reports whether the time of the group's override or pause is over.
func (l *look) hasEndedOrder() bool {
	end := l.g.NextOrderEnd()
	return end != autoscaling.Never && end <= l.now
}

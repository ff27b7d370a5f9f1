package plan

import (
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// decideDeadlines adds the decision about instances that have to be gone by a time. A new leader does not hold it back,
// since the machines do not wait.
func (l *look) decideDeadlines() {
	group := l.g.UID
	isDue, wake := assess.DeadlinesDue(l.r, l.g, l.now)
	if isDue {
		l.decide("removal deadline", func(tx *fsm.Tx) { lifecycle.MeetDeadlines(tx, group) })
	}
	l.wakeAt(wake)
}

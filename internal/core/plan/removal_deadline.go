package plan

import (
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// decideDeadlines adds the decision that removes instances in time for their deadlines. `asctl instance remove --within` sets
// such a deadline, as when a cloud is about to take a machine away. That happens whether or not AS is ready, so the decision is
// not among those that a new leader holds back at first.
func (l *look) decideDeadlines() {
	group := l.g.UID
	isDue, wake := assess.DeadlinesDue(l.r, l.g, l.now)
	if isDue {
		l.decide("removal deadline", func(tx *fsm.Tx) { lifecycle.MeetDeadlines(tx, group) })
	}
	l.wakeAt(wake)
}

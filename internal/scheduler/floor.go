package scheduler

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// Floor returns the capacity below which the group's rules let no task lower its desired capacity, and an objection if it may
// not be lowered at all. Only the leader evaluates rules, so other nodes always object. Any goroutine may call it.
func (s *Scheduler) Floor(state fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (capacity int32, objection note.Note) {
	if t := s.current.Load(); t != nil {
		return t.rules.floor(state, g, now)
	}
	return 0, note.RulesNotEvaluated()
}

package scheduler

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// Floor keeps an alarm or a scheduled task from removing capacity that the group's load still needs. capacity is the most that
// any of the group's continuous rules, such as target tracking, recommends now; neither may lower the desired capacity below it.
// objection, unless empty, says why they may not lower it at all, for example because an alarm that grows the group is firing.
// Only the leader evaluates rules, so other nodes always object. Any goroutine may call it.
func (s *Scheduler) Floor(state fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (capacity int32, objection note.Note) {
	if t := s.current.Load(); t != nil {
		return t.rules.floor(state, g, now)
	}
	return 0, note.RulesNotEvaluated()
}

package upkeep

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// OverdueSlack is how long after its deadline an instance becomes overdue. Deadlines
// are acted on within moments, so an instance that is still there by then is stuck.
const OverdueSlack = 10 * time.Second

// overdueFrom returns when the instance becomes overdue if nothing happens before; 0:
// never.
func overdueFrom(g *autoscaling.Group, i *autoscaling.Instance) autoscaling.Time {
	deadline := assess.DeadlineOf(g, i)
	if deadline == 0 || i.State.Final() || i.HostLost {
		return 0
	}
	from := deadline.Add(OverdueSlack)
	if patience := patienceOf(i); patience > 0 {
		// The step is tried until it works, and each attempt moves the deadline. It is
		// late since the first one.
		if began, ok := i.Timeline.Last(); ok {
			from = autoscaling.Earliest(from, began.Time.Add(patience))
		}
	}
	return from
}

// patienceOf returns how long the instance's step may take if it is one that is tried
// until it works; 0: it is not.
func patienceOf(i *autoscaling.Instance) time.Duration {
	switch {
	case i.State != autoscaling.TerminatingProceed && i.State != autoscaling.Detaching:
		return 0
	case i.Step == autoscaling.StepStop:
		return assess.LongestStop(i)
	case i.Step == autoscaling.StepRevoke, i.Step == autoscaling.StepDelete, i.Step == autoscaling.StepRelease:
		return assess.RemovalPatience
	}
	return 0
}

// OverdueSince reports whether the instance is overdue, and since when. If it is not,
// at is when it will be if nothing happens; 0: never.
func OverdueSince(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) (late bool, at autoscaling.Time) {
	at = overdueFrom(g, i)
	return at != 0 && now >= at, at
}

// OverdueWatch gathers the overdue instances of a group.
type OverdueWatch struct {
	ByState [autoscaling.StateCount]int32
	first   *autoscaling.Instance // overdue, the first by id
	since   autoscaling.Time
	many    bool
}

// Add looks at an instance. It returns when to look again; 0: when something changes.
func (w *OverdueWatch) Add(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) (wake autoscaling.Time) {
	late, at := OverdueSince(g, i, now)
	if !late {
		return at
	}
	w.ByState[i.State]++
	w.many = w.first != nil
	if w.first == nil {
		w.first, w.since = i, at
	}
	return 0
}

// condition returns INSTANCE_OVERDUE as it should hold; nil: it should not. It does not
// depend on how late the instances are, so that it is written once.
func (w *OverdueWatch) condition() *autoscaling.Condition {
	if w.first == nil {
		return nil
	}
	i := w.first
	stuck := note.StuckIn(i.ID, i.State, i.StatusReason)
	if i.Step != autoscaling.StepNone {
		stuck = note.StuckAt(i.ID, i.Step, i.StatusReason)
	}
	if w.many {
		stuck = note.AndOthers(stuck)
	}
	return &autoscaling.Condition{Type: autoscaling.ConditionInstanceOverdue, Reason: overdueReason(i.State), Message: stuck}
}

// overdueReason returns which part of its life an instance in the state is late with.
func overdueReason(s autoscaling.InstanceState) string {
	switch {
	case s.Launching():
		return "LAUNCH"
	case s.LeavingForGood(), s == autoscaling.Detaching:
		return "REMOVAL"
	}
	return "MEMBER"
}

// Due reports whether MarkOverdue has something to write.
func (w *OverdueWatch) Due(g *autoscaling.Group) bool {
	return !sameCondition(g, autoscaling.ConditionInstanceOverdue, w.condition())
}

// MarkOverdue sets the condition INSTANCE_OVERDUE while an instance of the group is
// overdue. It leaves the condition to the next pass if the first instance that w has is no
// longer overdue.
func MarkOverdue(tx *fsm.Tx, group autoscaling.UID, w OverdueWatch) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if w.first == nil {
			return lifecycle.ClearCondition(tx, g, autoscaling.ConditionInstanceOverdue)
		}
		if w.first = tx.Instance(group, w.first.ID); w.first == nil {
			return false
		}
		if late, _ := OverdueSince(g, w.first, tx.Now()); !late {
			return false
		}
		return setCondition(tx, g, autoscaling.ConditionInstanceOverdue, w.condition())
	})
}

package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// IsUsedUp reports whether RemoveUsedUp removes the instance: it is single-use, and has finished or is too old.
// Otherwise it returns when to look again; 0: when something changes. Age is not left to Maintain, since a group with a
// backlog is never idle.
func IsUsedUp(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) (bool, autoscaling.Time) {
	stays := i.State == autoscaling.InService || i.State == autoscaling.Standby
	if !g.SingleUse || !stays || assess.Suspends(g, autoscaling.ProcessTerminate) {
		return false, 0
	}
	if assess.HasDoneTask(g, i) {
		return true, 0
	}
	ages := i.State == autoscaling.InService || i.IsSetAside()
	isKept := !disruption.Decide(r, g, i, disruption.Age, now).MayGo() || admission.DescribeLaunchHold(g) != ""
	end := assess.LifetimeEnd(g, i)
	switch {
	case !ages, isKept, end == autoscaling.Never:
		return false, 0
	case now < end:
		return false, end
	}
	return true, 0
}

// RemoveUsedUp removes those of the instances that are used up.
func RemoveUsedUp(tx *fsm.Tx, group autoscaling.UID, ids []autoscaling.InstanceID) {
	g := tx.Group(group)
	if g == nil || g.State == autoscaling.GroupDeleting {
		return
	}
	var done, old []*autoscaling.Instance
	for i := range named(tx.Reader, group, ids) {
		switch isDue, _ := IsUsedUp(tx.Reader, g, i, tx.Now()); {
		case !isDue:
		case assess.HasDoneTask(g, i):
			done = append(done, i)
		default:
			old = append(old, i)
		}
	}
	if len(done) > 0 {
		removeDone(tx, *g, done)
	}
	worn{g: g, kind: disruption.Age}.replace(tx, g, &Maintenance{dueReplacements: dueReplacements{removeFirst: old}})
}

// removeDone removes instances that have finished. Desired falls with them, unless it has fallen ahead of them, and
// successors are launched only for the floor.
func removeDone(tx *fsm.Tx, g autoscaling.Group, done []*autoscaling.Instance) {
	cause := note.InstanceDone(done[0].ID)
	if len(done) > 1 {
		cause = note.InstancesDone(len(done))
	}
	before := assess.StandingCapacity(tx.Reader, g.UID)
	a := lifecycle.OpenActivity(tx, &g, autoscaling.Activity{
		Kind: autoscaling.Remove, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, Cause: cause, From: before, To: before,
	})
	for _, i := range done {
		lifecycle.CountDoneTask(tx, &g, i)
	}
	lifecycle.PutGroup(tx, &g)
	for _, i := range done {
		c := *i
		c.Health = autoscaling.HealthHealthy // checks fail while a machine shuts down
		c.ClearUnhealthy()
		lifecycle.BeginRemoval(tx, &g, disruption.Confirm(tx, &c, disruption.Cleanup), a, note.TaskDone(i.HealthMessage()))
	}
	lifecycle.PutActivity(tx, a)

	g = *tx.Group(g.UID)
	left := assess.StandingCapacity(tx.Reader, g.UID)
	gone := before - left
	if to := max(g.Desired-gone, left, assess.SingleUseFloor(tx.Reader, &g)); to < g.Desired {
		lifecycle.MoveDesired(tx, &g, to, cause, a.ID)
	}
	a.To = left
	if admission.DescribeLaunchHold(&g) == "" {
		a.To += lifecycle.Launch(tx, &g, a, min(gone, g.Desired-left, assess.SingleUseFloor(tx.Reader, &g)-left))
	}
	lifecycle.PutActivity(tx, a)
	lifecycle.SettleActivity(tx, a.ID)
}

// whySurplusStays returns the reason and the message of ABOVE_DESIRED for capacity that no scale-in can take.
func whySurplusStays(g *autoscaling.Group, capacity int32) (string, note.Note) {
	u := g.Uses()
	mayHaveTasks := !u.IsIdle || u.MetricsTime != autoscaling.Never
	if g.SingleUse && g.BusyCheck == nil && mayHaveTasks {
		return "SINGLE_USE", note.SurplusMayWork(capacity)
	}
	return "PROTECTED", note.SurplusStays(capacity)
}

package winddown

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// placementTime is how long a job may take to get a host. After that, something keeps it from starting.
const placementTime = 5 * time.Second

// Stage is how far a group's end may go.
type Stage int

// The stages, in order.
const (
	// FinishTasks only waits for the group's tasks, which may need any other group.
	FinishTasks Stage = iota
	// Delete also deletes the group after them.
	Delete
	// Hurry gives up tasks and hooks. Each program still gets its time to stop.
	Hurry
	// Abandon waits for nothing.
	Abandon
)

// Advance takes the next step toward the group's end. It returns what the stage waits for, or "" if nothing is worth
// waiting for any more.
func Advance(tx *fsm.Tx, ops control.Operations, group autoscaling.UID, stage Stage) (awaited string, err error) {
	g := tx.Group(group)
	if g == nil || g.State == autoscaling.GroupDeleted || tx.Hold() != nil || stage == Abandon {
		return "", nil
	}
	if assess.AwaitsMove(tx.Reader, g) {
		return "its volumes are being moved or restored", nil
	}
	caller := control.Caller{Principal: "the ending node"}
	task := describeTask(tx.Reader, g, tx.Now())
	mayGo := task == "" || stage == Hurry || g.State == autoscaling.GroupDeleting
	if mayGo && stage > FinishTasks {
		ops.DeleteGroupRegardless(tx, g, caller, stage == Hurry)
		return describeRemoval(tx.Reader, tx.Group(group), tx.Now()), nil
	}
	if g.SingleUse && g.State == autoscaling.GroupActive { // each further instance would take another task
		name := control.GroupName{Namespace: g.Namespace, ID: g.ID}
		_, err = ops.PauseGroup(tx, control.GroupRequest{Caller: caller, Name: name})
	}
	return task, err
}

// describeTask returns the work that the group's deletion would cut, or "". A deletion itself spares busy instances.
func describeTask(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) string {
	for j := range r.Jobs(g.UID) {
		switch {
		case !assess.IsStaying(j), isStuck(r, g, j, now):
		case j.State == autoscaling.InService:
			return fmt.Sprintf("job %s has %s to end", j.ID, j.Job.Spec.TimeoutOrDefault())
		case j.State != autoscaling.Initial || now.Sub(j.CreateTime) < placementTime:
			return fmt.Sprintf("job %s starts", j.ID)
		}
	}
	for i := range r.Instances(g.UID) {
		switch v := disruption.Decide(r, g, i, disruption.NodeEnd, now); {
		case v.MayGo(), !assess.IsStaying(i), i.OnlyReleased(), isStuck(r, g, i, now):
		case v.ByProtection():
			return fmt.Sprintf("instance %s is protected until %s", i.ID, v.End)
		default:
			return fmt.Sprintf("the single-use instance %s may have a task", i.ID)
		}
	}
	return ""
}

// describeRemoval returns what the first machine that still leaves waits for, or "".
func describeRemoval(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) string {
	for a := range assess.PendingActions(r, g.UID) {
		if !isStuck(r, g, r.Instance(g.UID, a.Instance), now) {
			return fmt.Sprintf("instance %s waits for hook %s", a.Instance, a.Hook)
		}
	}
	for i := range r.InstancesAndJobs(g.UID) {
		switch {
		case isStuck(r, g, i, now):
		case i.IsFinishing() && !g.SkipHooks:
			return fmt.Sprintf("instance %s has %s to end its task", i.ID, i.Finish().Limit)
		case i.Step == autoscaling.StepStop:
			return fmt.Sprintf("instance %s has %s to stop", i.ID, assess.StopTimeout(i))
		case i.Step == autoscaling.StepDrain:
			return fmt.Sprintf("instance %s ends its requests", i.ID)
		default:
			return fmt.Sprintf("instance %s is being removed", i.ID)
		}
	}
	return ""
}

// isStuck reports whether the instance may never get any further. The node has to end even if a provider is down.
func isStuck(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	h := r.Host(i.Provider, i.Host)
	isOnSilentHost := h != nil && h.IsSilent()
	failsAfterStop := i.State == autoscaling.TerminatingProceed && i.Step != autoscaling.StepStop && i.Attempts > 0
	isOverdue, _ := upkeep.OverdueSince(g, i, now)
	return i.HostLost || isOnSilentHost || failsAfterStop || isOverdue
}

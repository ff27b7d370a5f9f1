package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// removeWithin gives instances a deadline by which they must be gone. Their machines end then whatever the group does, so the
// request needs no successor, heeds no cooldown and starts none. A repeated request returns the activity of the first.
func (o Operations) removeWithin(tx *fsm.Tx, req RemoveInstancesRequest) (*autoscaling.Activity, error) {
	if err := autoscaling.ValidateRemovalWithin(*req.Within); err != nil {
		return nil, err
	}
	if req.Force {
		return nil, autoscaling.FieldErrorf("force", "cannot be combined with within, which waits for tasks until the deadline")
	}
	describe := func(values ...any) note.Note { return note.RemovedWithin(values[0], values[1], values[2], *req.Within) }
	g, instances, a, err := newMove(tx, req.Caller, req.Group, req.Instances, autoscaling.Remove, describe)
	if err != nil {
		return nil, err
	}
	if err := checkSelfRequest(g, instances[0], req.BySelf); err != nil {
		return nil, err
	}
	first := slices.DeleteFunc(slices.Clone(instances), func(i *autoscaling.Instance) bool { return i.RemovalDeadline() != nil })
	to := g.Desired
	if req.Decrement {
		to -= capacityOf(first)
	}
	if r := refuseDeadline(g, instances, first, to); r != nil {
		return recordRefusal(tx, g, &a, r), nil
	}
	var activity autoscaling.ActivityID
	if len(first) > 0 {
		activity = openMove(tx, *g, to, &a).ID
	} else {
		activity = instances[0].RemovalDeadline().Activity
	}
	lifecycle.SetDeadlines(tx, activity, instances, assess.DeadlineRequest{Within: *req.Within, Why: a.action, BySelf: req.BySelf})
	return tx.Activity(activity), nil
}

// checkSelfRequest refuses an instance's own request if more than its own machine is at stake.
func checkSelfRequest(g *autoscaling.Group, i *autoscaling.Instance, bySelf bool) error {
	switch {
	case !bySelf:
		return nil
	case g.HostGroup != nil:
		return instanceError(g, i, autoscaling.PermissionDenied, "is a rented host, so its removal needs an operator's token")
	case i.Origin == autoscaling.OriginAttached:
		return instanceError(g, i, autoscaling.PermissionDenied, "was attached, so its removal needs an operator's token")
	}
	return nil
}

// refuseDeadline returns why the instances get no deadline, or nil. first are those that have none yet.
func refuseDeadline(g *autoscaling.Group, instances, first []*autoscaling.Instance, to int32) *refusal {
	if g.State == autoscaling.GroupDeleting {
		return refuse(autoscaling.GroupIsDeleting, note.GroupDeleting(g.ID))
	}
	if slices.ContainsFunc(first, assess.IsStaying) && assess.Suspends(g, autoscaling.ProcessTerminate) {
		return processSuspended(g, autoscaling.ProcessTerminate)
	}
	b := batch{field: "instances"}
	for n, i := range instances {
		if i.State.Final() {
			b.refuse(n, autoscaling.WrongState, describeWrongState(i))
		}
	}
	if r := b.refusal(); r != nil {
		return r
	}
	return refuseOutOfBounds(g, to)
}

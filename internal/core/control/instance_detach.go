package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// DetachInstancesRequest asks to release instances from the group while their machines
// go on running.
type DetachInstancesRequest struct {
	Caller
	Group     GroupName
	Instances []string // ids or uids, 1 to MaxBatch
	// Decrement lowers desired by the capacity of the instances. Otherwise they are
	// replaced.
	Decrement bool
	RunHooks  bool // terminate hooks hold the instances
}

// DetachInstances opens a DETACH activity. Each instance leaves the balancers and the
// access lists, and the cluster's mark is removed from its machine, which continues to run.
func (o Operations) DetachInstances(tx *fsm.Tx, req DetachInstancesRequest) (*autoscaling.Activity, error) {
	g, instances, a, err := newMove(tx, req.Caller, req.Group, req.Instances, autoscaling.Detach, note.Detached)
	if err != nil {
		return nil, err
	}
	if err := checkNoHostGroup(g, "detach", keepsNoHost); err != nil {
		return nil, err
	}
	if err := o.checkCloudDetach(tx, g, instances); err != nil {
		return nil, err
	}
	a.cooldown = g.DefaultCooldown
	counted, to := capacityOf(instances), g.Desired
	if req.Decrement {
		to -= counted
	}
	if r := firstRefusal(
		func() *refusal { return refuseRequest(tx, g, &a) },
		func() *refusal { return refuseIfExclusive(g) },
		func() *refusal { return checkDetachable(instances) },
		func() *refusal { return refuseOutOfBounds(g, to) },
	); r != nil {
		return recordRefusal(tx, g, &a, r), nil
	}
	activity := openMove(tx, *g, to, &a)
	lifecycle.NoteMissingDependencies(tx.Reader, o.Platform, g, activity)
	for _, i := range instances {
		c := *i
		c.LoweredDesired = req.Decrement && c.State.Counted()
		c.Leaving, c.RunHooks = activity.ID, req.RunHooks
		activity.Removals++
		lifecycle.EnterStateUncounted(tx, g, &c, autoscaling.Detaching, a.action)
		lifecycle.CountLeaving(tx, activity, &c)
	}
	return replaceRemoved(tx, g.UID, activity, counted), nil
}

// checkCloudDetach asks for the right to rent: a detached machine costs money beyond max_size.
func (o Operations) checkCloudDetach(tx *fsm.Tx, g *autoscaling.Group, instances []*autoscaling.Instance) error {
	for _, i := range instances {
		if o.Ownership.IsCloud(i.Provider) {
			return o.Ownership.CheckSpending(tx, g, "detach instances")
		}
	}
	return nil
}

// checkDetachable refuses instances that are neither in service nor on standby, and
// those whose machines do not run.
func checkDetachable(instances []*autoscaling.Instance) *refusal {
	b := batch{field: "instances"}
	for n, i := range instances {
		switch {
		case i.State != autoscaling.InService && i.State != autoscaling.Standby:
			b.refuse(n, autoscaling.WrongState, describeWrongState(i))
		case i.Stopped || !i.MachineRunning:
			b.refuse(n, autoscaling.WrongState, note.NothingToLetGo(i.ID))
		}
	}
	return b.refusal()
}

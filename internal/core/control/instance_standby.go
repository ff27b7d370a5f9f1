package control

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// EnterStandbyRequest asks to take instances out of traffic for a while.
type EnterStandbyRequest struct {
	Caller
	Group     GroupName
	Instances []string // ids or uids, 1 to MaxBatch
	// Decrement lowers desired by the capacity of the instances. Otherwise others are
	// launched in their place.
	Decrement bool
}

// EnterStandby opens an ENTER_STANDBY activity, in which each instance is drained and
// deregistered. The instances stay in the group's access lists. Nothing is terminated,
// so that a suspended TERMINATE does not refuse it.
func (o Operations) EnterStandby(tx *fsm.Tx, req EnterStandbyRequest) (*autoscaling.Activity, error) {
	g, instances, a, err := newMove(tx, req.Caller, req.Group, req.Instances, autoscaling.EnterStandby, note.PutOnStandby)
	if err != nil {
		return nil, err
	}
	if err := checkNoHostGroup(g, "standby", "use `asctl host cordon` or `asctl host drain`"); err != nil {
		return nil, err
	}
	if err := o.Ownership.CheckSpending(tx, g, "use standby, which max_size does not limit"); err != nil {
		return nil, err
	}
	counted, to := capacityOf(instances), g.Desired
	if req.Decrement {
		to -= counted
	}
	if r := firstRefusal(
		func() *refusal { return refuseRequest(tx, g, &a) },
		func() *refusal { return refuseIfExclusive(g) },
		func() *refusal { return checkStates(instances, autoscaling.InService) },
		func() *refusal { return refuseOutOfBounds(g, to) },
	); r != nil {
		return recordRefusal(tx, g, &a, r), nil
	}
	activity := openMove(tx, *g, to, &a)
	lifecycle.NoteMissingDependencies(tx.Reader, o.Platform, g, activity)
	if !req.Decrement {
		lifecycle.AddNote(activity, note.StandbyReplaced())
	}
	for _, i := range instances {
		lifecycle.EnterStandby(tx, g, i, activity, a.action)
	}
	return replaceRemoved(tx, g.UID, activity, counted), nil
}

// ExitStandbyRequest asks to put instances back into service.
type ExitStandbyRequest struct {
	Caller
	Group     GroupName
	Instances []string // ids or uids, 1 to MaxBatch
	// Runs says for each of RevivableInstances whether its platform has just shown it running.
	Runs map[autoscaling.InstanceID]bool
}

// ExitStandby opens an EXIT_STANDBY activity and raises desired by the capacity of the
// instances. They are registered with the balancers that the group has now. It is
// refused if a machine is not known to run.
func (o Operations) ExitStandby(tx *fsm.Tx, req ExitStandbyRequest) (*autoscaling.Activity, error) {
	g, instances, a, err := newMove(tx, req.Caller, req.Group, req.Instances, autoscaling.ExitStandby, note.PutBack)
	if err != nil {
		return nil, err
	}
	to := g.Desired
	for _, i := range instances {
		to += i.Capacity()
	}
	if r := firstRefusal(
		func() *refusal { return refuseRequest(tx, g, &a) },
		func() *refusal { return refuseIfSuspended(g, autoscaling.ProcessLaunch) },
		func() *refusal { return checkStates(instances, autoscaling.Standby) },
		func() *refusal { return o.refuseWhileOff(g, instances, req.Runs) },
		func() *refusal { return refuseReturn(g, to) },
		func() *refusal { return o.refuseUnusable(tx, g) },
		func() *refusal { return refuseBeyondBound(tx, g, to) },
	); r != nil {
		return recordRefusal(tx, g, &a, r), nil
	}
	activity := openMove(tx, *g, to, &a)
	activity.Launches = int32(len(instances))
	lifecycle.PutActivity(tx, activity) // those that serve at once count themselves in it
	for _, i := range instances {
		lifecycle.ExitStandby(tx, i, activity.ID, a.action)
	}
	lifecycle.SettleActivity(tx, activity.ID)
	return tx.Activity(activity.ID), nil
}

// RevivableInstances returns the request's instances whose machines people may stop and start on standby. The state
// learns of that late, or not at all while their platform is cut off, so the caller has to ask about them.
func (o Operations) RevivableInstances(r fsm.Reader, req ExitStandbyRequest) (found []*autoscaling.Instance) {
	g, err := FindGroup(r, req.Group)
	if err != nil { // ExitStandby returns it
		return nil
	}
	for _, id := range req.Instances {
		i := r.Instance(g.UID, instanceID(id))
		if i != nil && i.State == autoscaling.Standby && o.revives(i) {
			found = append(found, i)
		}
	}
	return found
}

func (o Operations) revives(i *autoscaling.Instance) bool {
	return o.Revives != nil && o.Revives(i.Provider)
}

func (o Operations) isRevivable(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return o.revives(i) && assess.ReusesMachines(g)
}

// refuseWhileOff keeps instances on standby whose machines may not run. Their return would fail, and delete them.
func (o Operations) refuseWhileOff(g *autoscaling.Group, instances []*autoscaling.Instance, runs map[autoscaling.InstanceID]bool) *refusal {
	b := batch{field: "instances"}
	for n, i := range instances {
		remove := fmt.Sprintf("`asctl instance remove %s/%s -n %s`", g.ID, i.ID, g.Namespace)
		isRunning, wasAsked := runs[i.ID]
		var remedy string
		switch {
		case !i.MachineRunning && !o.isRevivable(g, i):
			remedy = "its machine has ended, and cannot return: " + remove + " deletes it"
		case wasAsked && !isRunning, !wasAsked && !i.MachineRunning:
			remedy = "its machine is not known to run: start it and try again, or delete it with " + remove +
				"; `asctl doctor` shows a platform that does not respond"
		default:
			continue
		}
		b.refuse(n, autoscaling.WrongState, note.Because(describeWrongState(i), note.Text(remedy)))
	}
	return b.refusal()
}

// refuseReturn is refuseOutOfBounds with the way out: a group of fixed size is always at max_size.
func refuseReturn(g *autoscaling.Group, to int32) *refusal {
	r := refuseOutOfBounds(g, to)
	if to > g.Max {
		remedy := fmt.Sprintf("a return from standby raises it: set max_size to %d first, and lower it again afterwards", to)
		if g.Override != nil && g.Override.Max != nil {
			remedy = fmt.Sprintf("a return from standby raises it: give an override with the maximum %d first", to)
		}
		r.message = note.Because(r.message, note.Text(remedy))
	}
	return r
}

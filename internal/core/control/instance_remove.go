package control

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RemoveInstancesRequest asks to terminate instances, including protected ones and
// those on standby.
type RemoveInstancesRequest struct {
	Caller
	Group     GroupName
	Instances []string // ids or uids
	// Decrement lowers desired by the capacity of the instances that count. Otherwise they
	// are replaced.
	Decrement bool
	// Force does not wait for tasks. It also accepts instances that are leaving already.
	Force bool
	// Within is the time until the machines end; nil: there is no deadline.
	Within *time.Duration
	// BySelf is set if the caller is the one instance that the request names.
	BySelf bool
}

// RemoveInstances opens a REMOVE activity. Without Decrement it includes the
// replacements. In a group that launches first, an instance that serves stays until its
// replacement does.
func (o Operations) RemoveInstances(tx *fsm.Tx, req RemoveInstancesRequest) (*autoscaling.Activity, error) {
	if req.BySelf && (req.Within == nil || req.Decrement) {
		return nil, autoscaling.Errorf(autoscaling.PermissionDenied,
			"an instance's own token may remove it only with within, and cannot lower the desired capacity")
	}
	if req.Within != nil {
		return o.removeWithin(tx, req)
	}
	g, instances, a, err := newMove(tx, req.Caller, req.Group, req.Instances, autoscaling.Remove, note.Removed)
	if err != nil {
		return nil, err
	}
	var leaving, staying []*autoscaling.Instance
	for _, i := range instances {
		if req.Force && i.State.LeavingForGood() && !i.State.Final() {
			leaving = append(leaving, i)
		} else {
			staying = append(staying, i)
		}
	}
	if len(staying) == 0 {
		return forceOut(tx, g, leaving, &a, req.name()), nil
	}
	activity := o.removeStaying(tx, g, staying, req, &a)
	if activity.Status != autoscaling.ActivityRejected {
		for _, i := range staying {
			lifecycle.CountWarmRemoval(tx, i)
		}
		for _, i := range leaving {
			lifecycle.ForceOut(tx, i, nil, req.name())
		}
	}
	return activity, nil
}

// forceOut ends the wait for the tasks of leaving instances, whatever else holds the group.
func forceOut(tx *fsm.Tx, g *autoscaling.Group, leaving []*autoscaling.Instance, a *capacityRequest, caller string) *autoscaling.Activity {
	if g.State == autoscaling.GroupDeleting {
		for _, i := range leaving {
			lifecycle.ForceOut(tx, i, nil, caller)
		}
		return tx.Activity(g.DeleteActivity)
	}
	activity := openMove(tx, *g, g.Desired, a)
	for _, i := range leaving {
		lifecycle.ForceOut(tx, i, activity, caller)
	}
	lifecycle.PutActivity(tx, activity)
	lifecycle.SettleActivity(tx, activity.ID)
	return tx.Activity(activity.ID)
}

func (o Operations) removeStaying(tx *fsm.Tx, g *autoscaling.Group, instances []*autoscaling.Instance, req RemoveInstancesRequest,
	a *capacityRequest) *autoscaling.Activity {
	a.cooldown = g.DefaultCooldown
	counted, to := capacityOf(instances), g.Desired
	if req.Decrement {
		to -= counted
	}
	if r := refuseRemove(tx, g, instances, to, a); r != nil {
		return recordRefusal(tx, g, a, r)
	}
	launchesFirst := !req.Decrement && g.Maintenance.LaunchFirst()
	if launchesFirst {
		if why := replace.ObstacleToReplace(tx.Reader, g, instances, tx.Now()); why != "" {
			return recordRefusal(tx, g, a, refuse(autoscaling.WrongState, note.NeedsReplacement(why)))
		}
	}
	for n, i := range instances {
		if i.IsForcedOut() != req.Force {
			c := *i
			c.ChangeTrouble(func(t *autoscaling.Trouble) { t.ForcedOut = req.Force })
			lifecycle.PutInstance(tx, &c)
			instances[n] = tx.Instance(g.UID, i.ID)
		}
	}
	if launchesFirst {
		return o.replaceInstances(tx, g, instances, a)
	}
	return o.removeInstances(tx, *g, instances, to, counted, a)
}

// replaceInstances removes instances of a group that launches first.
func (o Operations) replaceInstances(tx *fsm.Tx, g *autoscaling.Group, instances []*autoscaling.Instance,
	a *capacityRequest) *autoscaling.Activity {
	activity := openMove(tx, *g, g.Desired, a)
	lifecycle.NoteMissingDependencies(tx.Reader, o.Platform, g, activity)
	lifecycle.ReplaceNamed(tx, activity, instances, a.action)
	return tx.Activity(activity.ID)
}

func refuseRemove(tx *fsm.Tx, g *autoscaling.Group, instances []*autoscaling.Instance, to int32, a *capacityRequest) *refusal {
	if r := refuseRequest(tx, g, a); r != nil {
		return r
	}
	if assess.Suspends(g, autoscaling.ProcessTerminate) {
		return processSuspended(g, autoscaling.ProcessTerminate)
	}
	if r := checkStaying(instances); r != nil {
		return r
	}
	return refuseOutOfBounds(g, to)
}

func (o Operations) removeInstances(tx *fsm.Tx, g autoscaling.Group, instances []*autoscaling.Instance, to,
	counted int32, a *capacityRequest) *autoscaling.Activity {
	activity := openMove(tx, g, to, a)
	decrement := to != g.Desired
	lifecycle.NoteMissingDependencies(tx.Reader, o.Platform, &g, activity)
	for _, i := range instances {
		c := *i
		c.LoweredDesired = decrement && c.Counted()
		lifecycle.BeginRemoval(tx, &g, disruption.Confirm(tx, &c, disruption.Request), activity, a.action)
	}
	return replaceRemoved(tx, g.UID, activity, counted)
}

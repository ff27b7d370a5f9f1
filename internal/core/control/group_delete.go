package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// DeleteGroupRequest asks to delete a group.
type DeleteGroupRequest struct {
	Caller
	Name  GroupName
	Etag  string
	Force bool // terminate the group's instances
	// SkipHooks, only with Force, does not wait for terminate hooks.
	SkipHooks bool
	// UnlessProtectedTask refuses the deletion while an instance has a protected task, which Force would cut.
	UnlessProtectedTask bool
}

// DeleteGroup opens the DELETE_GROUP activity. Without force the group must be empty,
// idle and no input of a formula, and is deleted at once. With force all its instances are removed, protected
// ones included, and the group is deleted with the last of them.
//
// A deletion may be requested again with force and SkipHooks while it runs: that ends
// the waits in terminate hooks and returns the running activity.
func (o Operations) DeleteGroup(tx *fsm.Tx, req DeleteGroupRequest) (*autoscaling.Activity, error) {
	g, err := FindGroup(tx.Reader, req.Name)
	if err != nil {
		return nil, err
	}
	if err := checkEtag(groupResource(g), req.Etag, &g.Meta); err != nil {
		return nil, err
	}
	if req.SkipHooks && !req.Force {
		return nil, autoscaling.FieldErrorf("skip_hooks", "requires force: without it nothing is terminated")
	}
	if g.State == autoscaling.GroupDeleting && req.SkipHooks && !g.SkipHooks {
		return skipHooks(tx, g, req.name()), nil
	}
	a := newManualRequest(req.Caller, note.GroupDeleted(req.name(), g.ID))
	a.kind = autoscaling.DeleteGroup
	if r := refuseDelete(tx, g, req.Force); r != nil {
		return recordRefusal(tx, g, &a, r), nil
	}
	if r := refuseJobGroupDeletion(tx.Reader, g); r != nil && !req.SkipHooks {
		return recordRefusal(tx, g, &a, r), nil
	}
	if req.UnlessProtectedTask {
		if r := refuseProtectedTask(tx, g); r != nil {
			return recordRefusal(tx, g, &a, r), nil
		}
	}
	return o.deleteGroup(tx, *g, req, &a), nil
}

// DeleteGroupRegardless deletes a group with force, whatever protects or needs it. It is for a cluster that ends.
// A repeated call can only add skipsHooks.
func (o Operations) DeleteGroupRegardless(tx *fsm.Tx, g *autoscaling.Group, caller Caller, skipsHooks bool) {
	switch {
	case g.State != autoscaling.GroupDeleting:
		a := newManualRequest(caller, note.GroupDeleted(caller.name(), g.ID))
		a.kind = autoscaling.DeleteGroup
		o.deleteGroup(tx, *g, DeleteGroupRequest{Caller: caller, Force: true, SkipHooks: skipsHooks}, &a)
	case skipsHooks && !g.SkipHooks:
		skipHooks(tx, g, caller.name())
	}
}

// skipHooks ends the waits of a running deletion in terminate hooks.
func skipHooks(tx *fsm.Tx, g *autoscaling.Group, caller string) *autoscaling.Activity {
	tx.ChangeGroup(g.UID, func(g *autoscaling.Group) bool {
		g.SkipHooks = true
		touchMeta(tx, &g.Meta)
		return true
	})
	lifecycle.NoteOnActivity(tx, g.DeleteActivity, note.HookWaitsSkipped(caller))
	lifecycle.EndTerminatingWaits(tx, tx.Group(g.UID), assess.Portion)
	return tx.Activity(g.DeleteActivity)
}

func refuseDelete(tx *fsm.Tx, g *autoscaling.Group, force bool) *refusal {
	switch {
	case g.State == autoscaling.GroupDeleting:
		return refuse(autoscaling.GroupIsDeleting, note.GroupDeleting(g.ID))
	case g.DeletionProtection == autoscaling.ProtectionAll:
		return refuse(autoscaling.Protected, note.DeletionForbidden(g.ID))
	case g.DeletionProtection == autoscaling.ProtectionForceOnly && force:
		return refuse(autoscaling.Protected, note.ForceForbidden(g.ID))
	case force:
		return refuseDuringMove(tx.Reader, g)
	}
	for reader, reading := range assess.ReadersOf(tx.Reader, g) {
		return refuse(autoscaling.InUse, note.GroupIsInput(g.ID, reading.Reader(), reader.ID))
	}
	if c := tx.Counts(g.UID); c.Live > c.Warm+c.WarmLeaving { // the warm pool goes with its group
		return refuse(autoscaling.InUse, note.HasInstances(g.ID, c.Live))
	}
	if jobs := unfinishedJobs(tx.Reader, g); len(jobs) > 0 {
		return refuse(autoscaling.InUse, note.JobsUnfinished(g.ID, jobs[0].ID))
	}
	for running := range tx.RunningActivities(g.UID) {
		if running.Kind != autoscaling.ChangeWarmPool {
			return refuse(autoscaling.InUse, note.ActivityRunning(running.ID, running.Kind, g.ID))
		}
	}
	return nil
}

// refuseProtectedTask keeps a group in which a staying instance has a protected task.
func refuseProtectedTask(tx *fsm.Tx, g *autoscaling.Group) *refusal {
	for i := range tx.Instances(g.UID) {
		if assess.IsStaying(i) && !disruption.Confirm(tx, i, disruption.CarefulDeletion).MayGo() {
			return refuse(autoscaling.InUse, note.TaskKeepsGroup(g.ID, i.ID))
		}
	}
	return nil
}

func (o Operations) deleteGroup(tx *fsm.Tx, g autoscaling.Group, req DeleteGroupRequest, a *capacityRequest) *autoscaling.Activity {
	a.announce(tx, &g)
	activity := lifecycle.OpenActivity(tx, &g, autoscaling.Activity{
		Kind: autoscaling.DeleteGroup, Trigger: a.trigger, Cause: a.action, From: g.Desired,
	})
	cancelRefresh(tx, &g, a.action, false)
	backups.RecordGroupDeletion(tx, &g)
	g.State = autoscaling.GroupDeleting
	g.ForceDelete, g.SkipHooks = req.Force, req.SkipHooks
	g.RebalanceAsked, g.RebalanceTime = false, 0
	g.DeleteActivity = activity.ID
	touchMeta(tx, &g.Meta)
	lifecycle.PutGroup(tx, &g)
	tx.Emit(assess.GroupEvent(&g, autoscaling.EventGroupDeleting, "", a.action))
	lifecycle.NoteMissingDependencies(tx.Reader, o.Platform, &g, activity)
	lifecycle.CancelPortions(tx, &g, activity)
	lifecycle.RemoveForDeletion(tx, &g, activity, assess.StayingInstances(tx.Reader, g.UID, assess.Portion))
	if req.SkipHooks {
		lifecycle.EndTerminatingWaits(tx, &g, assess.Portion-activity.Removals)
	}
	lifecycle.EndInspections(tx, g.UID)
	if tx.Counts(g.UID).InstancesAndJobs() == 0 {
		lifecycle.FinishDeletion(tx, tx.Group(g.UID))
	}
	return tx.Activity(activity.ID)
}

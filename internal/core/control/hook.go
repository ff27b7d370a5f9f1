package control

import (
	"cmp"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

var lifecycleHooks = &childKind[autoscaling.LifecycleHook]{
	plural: "lifecycle hooks", idField: "lifecycle_hook_id", most: autoscaling.MaxHooks, quota: autoscaling.QuotaHooks, localNames: true,
	created: autoscaling.EventHookCreated, updated: autoscaling.EventHookUpdated, deleted: autoscaling.EventHookDeleted,
	identity: func(h *autoscaling.LifecycleHook) (*autoscaling.Meta, *autoscaling.UID) { return &h.Meta, &h.Group },
	resource: autoscaling.LifecycleHookResource,
	get:      fsm.Reader.LifecycleHook, all: fsm.Reader.LifecycleHooks, put: (*fsm.Tx).PutLifecycleHook,
	remove: (*fsm.Tx).DeleteLifecycleHook,
}

// NewHook is a hook that is declared with its group.
type NewHook struct {
	NewMeta
	Hook autoscaling.LifecycleHook
}

// FindLifecycleHook looks a hook up by id or uid, with its group.
func FindLifecycleHook(r fsm.Reader, name ChildName) (*autoscaling.Group, *autoscaling.LifecycleHook, error) {
	return lifecycleHooks.find(r, name)
}

// CreateLifecycleHook creates a hook. It holds the instances that reach its transition
// from now on.
func (o Operations) CreateLifecycleHook(
	tx *fsm.Tx, req CreateChildRequest[autoscaling.LifecycleHook],
) (*autoscaling.LifecycleHook, error) {
	return lifecycleHooks.create(tx, req, o.checkHook)
}

// UpdateLifecycleHook changes a hook. Instances that wait already go on by the values
// that their event had.
func (o Operations) UpdateLifecycleHook(
	tx *fsm.Tx, req UpdateChildRequest[autoscaling.LifecycleHook],
) (*autoscaling.LifecycleHook, error) {
	return lifecycleHooks.update(o, tx, req, o.checkHook)
}

// DeleteLifecycleHook deletes a hook, or the jobs that a pruned one has left. Instances that wait in it go on waiting.
func (o Operations) DeleteLifecycleHook(tx *fsm.Tx, req ChildRequest) error {
	withRetired := *lifecycleHooks
	withRetired.get = func(r fsm.Reader, group autoscaling.UID, id string) *autoscaling.LifecycleHook {
		return cmp.Or(r.LifecycleHook(group, id), retiredHook(r, group, id))
	}
	return withRetired.delete(tx, req, func(g *autoscaling.Group, h *autoscaling.LifecycleHook) error {
		if err := o.checkKeepsReadiness(tx.Reader, g, h); err != nil {
			return err
		}
		forgetFailuresOf(tx, g, h)
		return nil
	})
}

// PruneHookRequest asks to delete a hook, and to leave earlier versions their launch jobs.
type PruneHookRequest struct {
	ChildRequest
	// BeforeDeploy counts the version that the group names now among the earlier ones.
	BeforeDeploy bool
}

// PruneLifecycleHook deletes a hook so that a rollback launches a version as it was.
func (o Operations) PruneLifecycleHook(tx *fsm.Tx, req PruneHookRequest) error {
	g, h, err := FindLifecycleHook(tx.Reader, req.Name)
	if err != nil {
		return err
	}
	if err := o.DeleteLifecycleHook(tx, req.ChildRequest); err != nil {
		return err
	}
	return retire(tx, g, h, req.BeforeDeploy)
}

// checkHook checks a hook. The notification target must exist when it is set or
// changed; one that is gone does not keep the hook from being changed otherwise.
func (o Operations) checkHook(tx *fsm.Tx, g *autoscaling.Group, h, was *autoscaling.LifecycleHook) error {
	if err := autoscaling.ValidateHook(h); err != nil {
		return err
	}
	if was != nil && was.Transition != h.Transition {
		if err := o.checkKeepsReadiness(tx.Reader, g, was); err != nil {
			return err
		}
	}
	if err := o.checkHookJob(tx, g, h, was); err != nil {
		return err
	}
	if h.NotificationTarget == "" || was != nil && was.NotificationTarget == h.NotificationTarget {
		return nil
	}
	t := tx.NotificationTargetByID(h.Namespace, h.NotificationTarget)
	if t == nil {
		return assess.MissingDependency("notification_target", note.TargetMissing(h.NotificationTarget, h.Namespace))
	}
	return checkTakesEvents("notification_target", t)
}

// createHooks creates the hooks that a new group is created with.
func (o Operations) createHooks(tx *fsm.Tx, g *autoscaling.Group, hooks []NewHook) error {
	for n, h := range hooks {
		h.Hook.NextVersion = false // the group has no earlier one
		if _, err := lifecycleHooks.createIn(tx, g, h.NewMeta, h.Hook, o.checkHook); err != nil {
			return autoscaling.Within(fmt.Sprintf("hooks[%d]", n), err)
		}
	}
	return nil
}

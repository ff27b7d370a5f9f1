package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// RemoveForDeletion begins the removal of instances of a group that is being deleted by
// activity a, the caller's own copy; it is put.
func RemoveForDeletion(tx *fsm.Tx, g *autoscaling.Group, a *autoscaling.Activity, instances []autoscaling.InstanceID) {
	for _, id := range instances {
		if i := LiveInstance(tx, g.UID, id); i != nil {
			BeginRemoval(tx, g, disruption.Confirm(tx, i, disruption.Deletion), a, note.GroupIsDeleted())
		}
	}
	PutActivity(tx, a)
}

// FinishDeletion makes a DELETING group without live instances DELETED. Everything that
// belongs to the group is deleted, except its activities and final instances, which are
// kept until their retention ends.
func FinishDeletion(tx *fsm.Tx, g *autoscaling.Group) {
	if a := tx.Activity(g.DeleteActivity); a != nil && a.Status == autoscaling.ActivityInProgress {
		EndActivity(tx, a)
	}
	leaveHostname(tx, g)
	deleteHooks(tx, g.UID)
	for _, r := range slices.Collect(tx.Rules(g.UID)) {
		tx.DeleteRule(g.UID, r.ID)
	}
	tx.DeleteHistory(g.UID)
	for _, a := range slices.Collect(tx.AlarmTasks(g.UID)) {
		tx.DeleteAlarmTask(g.UID, a.ID)
	}
	for _, t := range slices.Collect(tx.ScheduledTasks(g.UID)) {
		tx.DeleteScheduledTask(g.UID, t.ID)
	}
	tx.ChangeGroup(g.UID, func(g *autoscaling.Group) bool {
		g.State = autoscaling.GroupDeleted
		g.DeleteTime = tx.Now()
		g.Conditions, g.Backoffs = nil, nil
		g.CooldownUntil, g.CooldownCause = 0, ""
		return true
	})
	tx.Emit(assess.GroupEvent(g, autoscaling.EventGroupDeleted, "", ""))
	deleteNotifications(tx, g.UID) // after the event above, which they are to send
}

func deleteHooks(tx *fsm.Tx, group autoscaling.UID) {
	for _, h := range slices.Collect(tx.HooksWithRetired(group)) {
		tx.DeleteLifecycleHook(group, h.ID)
	}
}

func deleteNotifications(tx *fsm.Tx, group autoscaling.UID) {
	for _, n := range slices.Collect(tx.Notifications(group)) {
		tx.DeleteNotification(group, n.ID)
	}
}

package upkeep

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// Deletion returns what there is to write for a group that is being deleted, as functions
// that each change at most a Portion of instances: the removal of those that are left and,
// when there are none, the end of the deletion. Their order does not matter.
func Deletion(r fsm.Reader, g *autoscaling.Group) (steps []func(*fsm.Tx)) {
	if g.State != autoscaling.GroupDeleting {
		return nil
	}
	group, c := g.UID, r.Counts(g.UID)
	if want := deletionObstacle(r, g); !sameCondition(g, autoscaling.ConditionDeletionWaiting, want) {
		steps = append(steps, func(tx *fsm.Tx) { showObstacle(tx, group, want) })
	}
	if stayingCount(c) > 0 {
		for some := range slices.Chunk(assess.StayingInstances(r, group, int(c.Live)), assess.Portion) {
			steps = append(steps, func(tx *fsm.Tx) { removeForDeletion(tx, group, some) })
		}
	}
	if c.InstancesAndJobs() == 0 && !hasBoughtHosts(r, g) {
		steps = append(steps, func(tx *fsm.Tx) { finishDeletion(tx, group) })
	}
	return steps
}

// deletionObstacle returns the condition that explains why a deletion waits for hooks;
// nil: it does not. A provider that is down and an overdue removal have conditions of
// their own. The message names no instances, so that it is written once and not for
// each of thousands.
func deletionObstacle(r fsm.Reader, g *autoscaling.Group) *autoscaling.Condition {
	by := r.Counts(g.UID).ByState
	if by[autoscaling.TerminatingWait]+by[autoscaling.Detaching] == 0 {
		return nil
	}
	var hooks []string
	for a := range assess.PendingActions(r, g.UID) {
		if at, found := slices.BinarySearch(hooks, a.Hook); !found {
			hooks = slices.Insert(hooks, at, a.Hook)
		}
	}
	if len(hooks) == 0 {
		return nil
	}
	return &autoscaling.Condition{
		Type: autoscaling.ConditionDeletionWaiting, Reason: "HOOKS",
		Message: note.DeletionWaits(strings.Join(hooks, ", ")),
	}
}

// stayingCount returns how many instances have not begun to leave.
func stayingCount(c fsm.Counts) int32 {
	return c.Counted + c.ByState[autoscaling.EnteringStandby] + c.ByState[autoscaling.Standby] + c.Warm
}

// showObstacle sets the condition DELETION_WAITING to want; nil: clears it.
func showObstacle(tx *fsm.Tx, group autoscaling.UID, want *autoscaling.Condition) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		return g.State == autoscaling.GroupDeleting && setCondition(tx, g, autoscaling.ConditionDeletionWaiting, want)
	})
}

func removeForDeletion(tx *fsm.Tx, group autoscaling.UID, instances []autoscaling.InstanceID) {
	g := tx.Group(group)
	if g == nil || g.State != autoscaling.GroupDeleting {
		return
	}
	if running := tx.Activity(g.DeleteActivity); running != nil {
		a := *running
		lifecycle.RemoveForDeletion(tx, g, &a, instances)
		finishDeletion(tx, group)
	}
}

// finishDeletion ends the deletion if no instance is left.
func finishDeletion(tx *fsm.Tx, group autoscaling.UID) {
	g := tx.Group(group)
	if g == nil || g.State != autoscaling.GroupDeleting || tx.Counts(group).InstancesAndJobs() > 0 || hasBoughtHosts(tx.Reader, g) {
		return
	}
	lifecycle.FinishDeletion(tx, g)
}

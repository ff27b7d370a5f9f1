package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// CancelPortions cancels everything that running activities of the group have not begun,
// because the group is deleted.
func CancelPortions(tx *fsm.Tx, g *autoscaling.Group, by *autoscaling.Activity) {
	cancelLaunches(tx, g, by, autoscaling.MaxSize)
	cancelRemovals(tx, g.UID, autoscaling.MaxSize)
}

// reduce lets take cancel parts of the running activities, the newest first, until they
// add up to n. Activities that have nothing left to do end.
func reduce(tx *fsm.Tx, group autoscaling.UID, n int32, take func(a *autoscaling.Activity, left int32) int32) int32 {
	if c := tx.Counts(group); c.ToLaunch+c.ToRemove == 0 {
		return 0
	}
	left := n
	for _, a := range slices.Collect(tx.RunningActivities(group)) { // a copy: the loop changes the activities
		c := *a
		if some := take(&c, left); some > 0 {
			left -= some
			tx.PutActivity(&c)
			SettleActivity(tx, c.ID)
		}
	}
	return n - left
}

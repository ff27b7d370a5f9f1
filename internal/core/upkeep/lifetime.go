package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// LifetimeDue reports whether SetLifetime has something to write: the group's
// max_instance_lifetime has changed.
func LifetimeDue(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	if g.MaxInstanceLifetime == 0 && i.LifetimeUntil == 0 {
		return false
	}
	return (i.State == autoscaling.InService || i.State == autoscaling.Standby) && i.LifetimeUntil != lifetimeUntil(g, i, now)
}

// lifetimeUntil returns when the instance is due to leave for its age. A new limit makes none due in the past, which
// would use up the time in which it may renew its protection.
func lifetimeUntil(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) autoscaling.Time {
	end := assess.LifetimeEnd(g, i)
	if end == autoscaling.Never {
		return end
	}
	return max(end, autoscaling.Earliest(i.LifetimeUntil, now))
}

// SetLifetime sets the end of the instance's lifetime by the group's
// max_instance_lifetime.
func SetLifetime(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	g, i := tx.Group(group), lifecycle.LiveInstance(tx, group, id)
	if g == nil || i == nil || !LifetimeDue(g, i, tx.Now()) {
		return
	}
	tx.ChangeInstance(group, id, func(i *autoscaling.Instance) bool {
		i.LifetimeUntil = lifetimeUntil(g, i, tx.Now())
		return true
	})
}

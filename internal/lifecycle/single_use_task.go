package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// MayHaveTask reports whether the instance is of a single-use group, and nothing can tell that it has no task. A program
// may take one as soon as its machine exists.
func MayHaveTask(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	if !g.SingleUse || g.BusyCheckOf(i) != nil {
		return false
	}
	if g.Uses().IsIdle && !MayReadFormerQueue(r, g, i) {
		return false
	}
	isBroken := i.Stopped || i.HostLost || i.Health == autoscaling.HealthUnhealthy
	return i.State != autoscaling.Initial && !i.Warm && !isBroken
}

// MayReadFormerQueue reports whether the group's metrics may not count the instance's task, because they have changed.
// New metrics are taken to describe the newest version, and all that are written after them.
func MayReadFormerQueue(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	change := g.Uses().MetricsTime
	if change == autoscaling.Never {
		return false
	}
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	if v == nil || i.CreateTime < change {
		return true
	}
	named := r.ConfigurationByID(g.Namespace, g.Configuration.ID)
	isNewest := named != nil && named.UID == v.Configuration && named.Latest == v.Version
	return !isNewest && v.CreateTime <= change
}

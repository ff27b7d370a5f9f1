package disruption

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// MayHaveTask reports whether the instance is of a single-use group, and nothing can tell that it has no task. A program
// may take one as soon as its machine exists.
func MayHaveTask(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	if g == nil || !hidesTasks(g, i) {
		return false
	}
	mayWork := i.State.Staying() || i.RunsProgram() && DeadlineOf(r, i) != nil // a deadline lets it finish
	if !mayWork {
		return false
	}
	if g.Uses().IsIdle && !MayReadFormerQueue(r, g, i) {
		return false
	}
	isBroken := i.Stopped || i.HostLost || i.Health == autoscaling.HealthUnhealthy
	return i.State != autoscaling.Initial && !i.Warm && !isBroken
}

func hidesTasks(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return g.SingleUse && g.BusyCheckOf(i) == nil && !i.ID.IsJob()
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

// OutlastsForce reports whether the instance is single-use, and its host waits for it although a host group has forced
// the drain. The lifetime bounds that wait, also for an instance that does not age.
func OutlastsForce(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance, now autoscaling.Time) bool {
	g := r.Group(i.Group)
	return hidesTasks(g, i) && !IsForced(r, g, i, now) && now < h.Drain.Deadline.Add(g.MaxInstanceLifetime)
}

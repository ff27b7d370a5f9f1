package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/lifecycle"
)

// People pause a group to work on its machines, and resume it while these still start or boot. Nothing tells such a machine
// from one that stays down. So its instance counts as unhealthy like any other, and only its replacement waits.

// comebackEnd returns until when the machines from before the group's resume may take to come back, or Never.
func comebackEnd(g *autoscaling.Group) autoscaling.Time {
	if g.ResumeTime == autoscaling.Never {
		return autoscaling.Never
	}
	return g.ResumeTime.Add(lifecycle.LaunchTimeout(g))
}

// mayComeBack returns the obstacle to the replacement of such an instance, or nil. A caller's verdict does not wait.
func mayComeBack(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) *lifecycle.Obstacle {
	end := comebackEnd(g)
	if now >= end || i.StateTime > g.ResumeTime || i.UnhealthySource() == autoscaling.SourceReport {
		return nil
	}
	return &lifecycle.Obstacle{Kind: lifecycle.ByTurn, Why: note.MayComeBack(end), Wake: end}
}

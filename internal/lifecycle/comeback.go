package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// People pause a group to work on its machines, and resume it while these still start or boot. Nothing tells such a machine
// from one that stays down. So its instance counts as unhealthy like any other, and only its replacement waits.

// ComebackEnd returns until when the machines from before the group's resume may take to come back, or Never.
func ComebackEnd(g *autoscaling.Group) autoscaling.Time {
	if g.ResumeTime == autoscaling.Never {
		return autoscaling.Never
	}
	return g.ResumeTime.Add(LaunchTimeout(g))
}

// MayComeBack returns the obstacle to the replacement of such an instance, or nil. A caller's verdict does not wait.
func MayComeBack(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) *Obstacle {
	if i.StateTime > g.ResumeTime || i.UnhealthySource() == autoscaling.SourceReport {
		return nil
	}
	return awaitsComeback(g, now)
}

func awaitsComeback(g *autoscaling.Group, now autoscaling.Time) *Obstacle {
	end := ComebackEnd(g)
	if now >= end {
		return nil
	}
	return &Obstacle{Kind: ByComeback, Why: note.MayComeBack(end), Wake: end}
}

// RenewComeback starts that time again if the provider has been unreachable during it. g is the caller's own copy, and
// still has the condition.
func RenewComeback(g *autoscaling.Group, now autoscaling.Time) {
	for _, c := range g.Conditions {
		if c.Type == autoscaling.ConditionProviderDown && c.Time < ComebackEnd(g) {
			g.ResumeTime = now
		}
	}
}

// RunsAgainUnchecked reports whether others have started the instance's machine again, and the probe or one of its pools has
// no result since. Nothing is known against it, but it may still boot.
func RunsAgainUnchecked(g *autoscaling.Group, i *autoscaling.Instance) bool {
	if i.HealthMessage() != note.RunsAgainUnchecked() {
		return false
	}
	isUnchecked := func(b autoscaling.BalancerAttachment) bool {
		return b.State == autoscaling.AttachmentActive && !b.Checked
	}
	return slices.ContainsFunc(i.Balancers, isUnchecked) || Probes(g.For(i)) && !i.ProbeChecked
}

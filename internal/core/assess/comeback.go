package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// People pause a group to work on its machines, and resume it while these still start or boot. Nothing tells such a machine
// from one that stays down. So its instance is judged like any other, and only its replacement waits: until its time is
// over, and after a failed check until that has failed again. The last result may be from its boot.
// While it is off or fails a check, it is unhealthy: a scale-in takes it first, and a running refresh may roll back.

// ComebackEnd returns until when the machines from before the group's resume may take to come back, or Never.
func ComebackEnd(g *autoscaling.Group) autoscaling.Time {
	if g.ResumeTime == autoscaling.Never {
		return autoscaling.Never
	}
	return g.ResumeTime.Add(LaunchTimeout(g))
}

// MayComeBack returns the obstacle to the replacement of such an instance, or nil. A caller's verdict does not wait, and
// neither does a machine that is gone.
func MayComeBack(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) *Obstacle {
	source := i.UnhealthySource()
	isGone := i.Stopped && !i.MachineRemains()
	if i.StateTime > g.ResumeTime || source == autoscaling.SourceReport || isGone {
		return nil
	}
	isByCheck := source == autoscaling.SourceBalancer || source == autoscaling.SourceProbe
	if isByCheck && NeedsNewFailure(g, i, now) {
		return awaitsNewFailure
	}
	return awaitsComeback(g, now)
}

var awaitsNewFailure = &Obstacle{Kind: ByComeback, Why: note.AwaitsNewFailure()}

// NeedsNewFailure reports whether the instance's time to come back is over, and no failed check has been recorded since.
func NeedsNewFailure(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	end := ComebackEnd(g)
	return i.StateTime <= g.ResumeTime && now >= end && i.FailingSince() < end
}

// StaysForOthers returns the obstacle if a sound instance must not leave first, because others have yet to come back, or nil.
// Protected ones may stay down for ever, and do not count.
func StaysForOthers(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) *Obstacle {
	isDown := func(i *autoscaling.Instance) bool {
		return i.Stopped || i.Health == autoscaling.HealthUnhealthy || i.FailsCheck() || RunsAgainUnchecked(g, i)
	}
	o := awaitsComeback(g, now)
	if o == nil || isDown(i) {
		return nil
	}
	for other := range r.Instances(g.UID) {
		if other.State == autoscaling.InService && !other.Protected && isDown(other) {
			return o
		}
	}
	return nil
}

func awaitsComeback(g *autoscaling.Group, now autoscaling.Time) *Obstacle {
	end := ComebackEnd(g)
	if now >= end {
		return nil
	}
	return &Obstacle{Kind: ByComeback, Why: note.MayComeBack(end), Wake: end}
}

// RunsAgainUnchecked reports whether others have started the instance's machine again, and the probe or one of its pools has
// no result since. Nothing is known against it, but it may still boot.
func RunsAgainUnchecked(g *autoscaling.Group, i *autoscaling.Instance) bool {
	if !i.Revived() {
		return false
	}
	isUnchecked := func(b autoscaling.BalancerAttachment) bool {
		return b.State == autoscaling.AttachmentActive && !b.Checked
	}
	awaitsProbe := Probes(g.For(i)) && !i.ProbeChecked
	return awaitsProbe || slices.ContainsFunc(i.Balancers, isUnchecked)
}

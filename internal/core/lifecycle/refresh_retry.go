package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// A refresh that fails, is cancelled or is superseded leaves instances of its version behind. A later refresh to that
// version would succeed on them without a trial, and compare the version with itself. So it replaces them, and judges by
// what its predecessor knew of the time before them.

// ContinueTrial gives f, the group's next refresh, what the present one leaves unproven.
func ContinueTrial(r fsm.Reader, g *autoscaling.Group, f *autoscaling.RefreshStatus) {
	before := g.Refresh
	isUndone := before.Is(autoscaling.RefreshRolledBack) && before.Skipped == 0
	if before.Is(autoscaling.RefreshSuccessful) || isUndone {
		return
	}
	f.UnprovenTime = cmp.Or(before.UnprovenTime, before.StartTime)
	f.Retries = !f.Fast && !returnsToSource(before, f) && hasUnproven(r, g, f)
	if !f.Retries {
		return
	}
	f.Watch = &autoscaling.RefreshWatch{} // without baselines, the refresh warns that it has compared nothing
	if before.Target.Digest != f.Target.Digest {
		return
	}
	f.Traffic.Old = before.Traffic.Old
	f.Tasks.Before = before.Tasks.Before
	if before.Watch != nil {
		f.Watch.Baselines = before.Watch.Baselines
	}
}

// returnsToSource reports whether f only leads back to the version from before the unsuccessful refreshes.
func returnsToSource(before, f *autoscaling.RefreshStatus) bool {
	hasFirstSource := before.Governs() || before.UnprovenTime == autoscaling.Never
	return hasFirstSource && before.Source.Digest == f.Target.Digest && !f.All
}

func hasUnproven(r fsm.Reader, g *autoscaling.Group, f *autoscaling.RefreshStatus) bool {
	for i := range r.InstancesSince(g.UID, f.UnprovenTime) {
		if !i.Canary && !i.Warm && IsStaying(i) && IsUnproven(r, f, i) {
			return true
		}
	}
	return false
}

// IsUnproven reports whether an earlier refresh that has not succeeded has left the instance, which has the target of f.
func IsUnproven(r fsm.Reader, f *autoscaling.RefreshStatus, i *autoscaling.Instance) bool {
	target := MatchVersion(r, f.Target.Digest)
	isLeft := f.UnprovenTime != 0 && i.CreateTime >= f.UnprovenTime && i.CreateTime < f.StartTime
	return isLeft && target.Matches(i)
}

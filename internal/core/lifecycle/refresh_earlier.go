package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// An alarm fails a refresh by entering ALARM, so one that an earlier refresh has left there cannot stop the next version.
// That refresh starts nothing until the alarm is OK, or has had its time to settle.

// HoldForAlarms holds f, the group's next refresh, if the present one has left such an alarm.
func HoldForAlarms(r fsm.Reader, g *autoscaling.Group, f *autoscaling.RefreshStatus, now autoscaling.Time) {
	if f.Fast || f.KeepsVersion() {
		return
	}
	end := cmp.Or(g.Refresh.EarlierEndTime, g.Refresh.EndTime, now)
	if a, _ := versions.HoldingAlarm(r, g, end, now); a != nil && !servesOnlyOthers(r, g, f.Source) {
		f.EarlierEndTime = end
	}
}

// servesOnlyOthers reports whether instances serve, and none has the source. A hold would then only delay their fix.
func servesOnlyOthers(r fsm.Reader, g *autoscaling.Group, source autoscaling.VersionRef) bool {
	good := versions.MatchVersion(r, source.Digest)
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService && good.Matches(i) {
			return false
		}
	}
	return r.Counts(g.UID).Serving > 0
}

// EndAlarmHold lets the refresh start. f is the caller's own copy.
func EndAlarmHold(f *autoscaling.RefreshStatus, why note.Note, now autoscaling.Time) {
	f.EarlierEndTime = autoscaling.Never
	f.Progress = why
	f.ProgressTime = now
}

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
		if !i.Canary && !i.Warm && assess.IsStaying(i) && versions.IsUnproven(r, f, i) {
			return true
		}
	}
	return false
}

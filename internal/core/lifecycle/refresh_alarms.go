package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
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
	if a, _ := HoldingAlarm(r, g, end, now); a != nil && !servesOnlyOthers(r, g, f.Source) {
		f.EarlierEndTime = end
	}
}

// HoldingAlarm returns the alarm that holds a refresh longest, and until when; nil: none does. earlierEnd is the end of the
// refresh before it.
func HoldingAlarm(r fsm.Reader, g *autoscaling.Group, earlierEnd, now autoscaling.Time,
) (holding *autoscaling.AlarmTask, until autoscaling.Time) {
	for a := range r.AlarmTasks(g.UID) {
		if !a.FailsRefresh || a.Disabled || !a.BlamesRefresh(now) {
			continue
		}
		if settled := earlierEnd.Add(a.SettleTime()); settled > max(now, until) {
			holding = a
			until = settled
		}
	}
	return holding, until
}

// servesOnlyOthers reports whether instances serve, and none has the source. A hold would then only delay their fix.
func servesOnlyOthers(r fsm.Reader, g *autoscaling.Group, source autoscaling.VersionRef) bool {
	good := MatchVersion(r, source.Digest)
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

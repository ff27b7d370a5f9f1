package versions

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// When a user deploys a fix right after a failed or cancelled refresh, the remains of that refresh must not decide the new one.
// An alarm that the bad version raised may still fire, and would fail the fix. So the new refresh is held: it starts nothing
// until the alarm ends, or has had the time to forget the bad instances (SettleTime). Instances that the earlier refresh left
// have passed no trial, so they are no evidence for their version.

// HoldingAlarm returns the alarm that holds the new refresh longest, and until when; nil: none does. earlierEnd is when the
// earlier refresh ended.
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

// IsUnproven reports whether the instance has the target version of f, but was launched since an earlier refresh that did not
// succeed, and before f. Such an instance does not show that the version works.
func IsUnproven(r fsm.Reader, f *autoscaling.RefreshStatus, i *autoscaling.Instance) bool {
	target := MatchVersion(r, f.Target.Digest)
	isLeft := f.UnprovenTime != 0 && i.CreateTime >= f.UnprovenTime && i.CreateTime < f.StartTime
	return isLeft && target.Matches(i)
}

// LeftByRollback returns the instances in service that still have the version which the group's rollback takes back.
func LeftByRollback(r fsm.Reader, g *autoscaling.Group) (left []*autoscaling.Instance) {
	good := MatchRefreshGoal(r, g.Refresh)
	bad := MatchVersion(r, g.Refresh.Target.Digest)
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService && bad.Matches(i) && !good.Matches(i) {
			left = append(left, i)
		}
	}
	return left
}

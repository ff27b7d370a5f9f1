package versions

import (
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// This file has the questions that decide how a refresh tries out its target version, and what that trial has proved.

// WithoutCanary returns the refresh of a group that has nothing in service to protect. If the group wants capacity, all
// of it is launched from the target at once, and judged like a last wave.
func WithoutCanary(g *autoscaling.Group, f autoscaling.RefreshStatus) autoscaling.RefreshStatus {
	if g.Desired == 0 {
		f.State = autoscaling.RefreshSuccessful
		f.Progress = note.RefreshNothingServes()
		return f
	}
	f.State = autoscaling.RefreshReplacing
	f.Promoted = true
	for _, percent := range g.RolloutOrDefault().Checkpoints {
		f.Checkpoint = max(f.Checkpoint, percent)
	}
	return f
}

// AwaitsTasks reports whether the group is empty only until its load rule counts a task. A refresh then launches a worker.
func AwaitsTasks(r fsm.Reader, g *autoscaling.Group) bool {
	mayGrow := g.Max > 0 && !assess.Suspends(g, autoscaling.ProcessAlarm)
	return g.Desired == 0 && assess.RunsTasks(g) && mayGrow && assess.HasLoadRule(r, g.UID)
}

// HasServed reports whether an instance of the version has been in service: a live one, or one that has ended since a time.
func HasServed(r fsm.Reader, group autoscaling.UID, version VersionMatcher, since autoscaling.Time) bool {
	for i := range r.Instances(group) {
		if i.Served && version.Matches(i) {
			return true
		}
	}
	for i := range r.FinalInstances(group) {
		if i.Served && i.EndTime >= since && version.Matches(i) {
			return true
		}
	}
	return false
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

// WatchWarning returns why the group's refresh has succeeded without a verdict of the watched groups; "": it has not.
func WatchWarning(g *autoscaling.Group) note.Note {
	watch := g.Refresh.Watch
	groups := strings.Join(g.WatchedGroups(), ", ")
	switch {
	case groups == "", !g.Refresh.Is(autoscaling.RefreshSuccessful):
		return ""
	case watch == nil:
		return note.WatchNotCompared(groups, note.WatchHadNoWait())
	case len(watch.Baselines) == 0:
		return note.WatchNotCompared(groups, note.WatchLacksGroups())
	case !watch.Compared:
		return note.WatchNotCompared(groups, note.WatchLacksRequests())
	}
	return ""
}

// CountingRule returns the group's first active load rule that has counters of tasks, or nil.
func CountingRule(r fsm.Reader, group autoscaling.UID) *autoscaling.LoadRule {
	for rule := range r.Rules(group) {
		if rule.Load != nil && rule.Load.Failed != "" && rule.IsActive() {
			return rule.Load
		}
	}
	return nil
}

package versions

import (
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
		f.Trial = g.TrialWithoutInstance(&f)
		return f
	}
	f.State = autoscaling.RefreshReplacing
	PassCheckpoints(&f, g.RolloutOrDefault())
	return f
}

// PassCheckpoints leaves the caller's own copy of a refresh only its bake time to wait for.
func PassCheckpoints(f *autoscaling.RefreshStatus, rollout autoscaling.Rollout) {
	f.Promoted = true
	for _, percent := range rollout.Checkpoints {
		f.Checkpoint = max(f.Checkpoint, percent)
	}
}

// FirstLaunchOnTrial returns the oldest instance of a version whose trial awaits a launch, or nil.
func FirstLaunchOnTrial(r fsm.Reader, g *autoscaling.Group) *autoscaling.Instance {
	if !g.Refresh.IsOnTrial() || g.Refresh.Trial != autoscaling.TrialAwaitsLaunch || g.Desired == 0 {
		return nil
	}
	target := MatchVersion(r, g.Refresh.Target.Digest)
	for i := range r.InstancesSince(g.UID, g.Refresh.StartTime) {
		if i.Counted() && target.Matches(i) {
			return i
		}
	}
	return nil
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

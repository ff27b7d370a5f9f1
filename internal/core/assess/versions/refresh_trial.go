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

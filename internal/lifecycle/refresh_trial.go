package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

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

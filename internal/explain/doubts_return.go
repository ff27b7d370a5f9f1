package explain

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/explain/readiness"
)

// No bake time follows a rollback or a restore. But the old program may not fit the present data, or the present program
// the old data.

// returnDoubts covers the first seconds in service after either.
func (t *explainer) returnDoubts() []Doubt {
	if !t.isJustRestored() && !t.isJustRolledBack() {
		return nil
	}
	first := t.firstServing()
	if first == nil || t.now.Sub(first.StateTime) >= min(settleTime, t.group.RolloutOrDefault().BakeTime) {
		return nil
	}
	return []Doubt{{Code: readiness.Unproven}}
}

func (t *explainer) isJustRestored() bool { return t.isWithinOneLaunch(t.group.VolumeRestoreTime) }

func (t *explainer) isJustRolledBack() bool {
	f := t.group.Refresh
	return f.Is(autoscaling.RefreshRolledBack) && t.isWithinOneLaunch(f.EndTime)
}

func (t *explainer) isWithinOneLaunch(since autoscaling.Time) bool {
	return since != autoscaling.Never && t.now.Sub(since) <= assess.LaunchTimeout(t.group)
}

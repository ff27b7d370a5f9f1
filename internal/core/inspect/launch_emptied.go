package inspect

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

// undoPreDeploys returns the fact that the namespace's migrations are undone, if the launch lacks data that its group
// has served with; or nil. A volume at a new path replaces no data.
func (l *launchCheck) undoPreDeploys() plan.Fact {
	if !l.group.FollowsVolumes() || l.hereErr != nil {
		return nil
	}
	last := lastServedVersion(l.Reader, l.group)
	emptiesPath := last != nil && l.emptiesPathOf(last)
	if !emptiesPath && !l.leavesVolume() {
		return nil
	}
	var except autoscaling.UID
	if f := l.group.Refresh; f.Advances() && f.PreDeployJob != "" { // its own job has the new volumes
		except = l.group.UID
	}
	namespace := l.group.Namespace
	return func(tx *fsm.Tx) { lifecycle.UndoPreDeploys(tx, namespace, except) }
}

// emptiesPathOf reports whether the launch creates a named volume that the version wrote, or one in place of that.
func (l *launchCheck) emptiesPathOf(last *autoscaling.ConfigurationVersion) bool {
	for _, name := range l.names {
		isCreated := l.writable[name] && l.follows(name) && l.here[name] == nil
		isReplaced := func(old string) bool { return old == name || last.MountPath(old) == l.version.MountPath(name) }
		if isCreated && slices.ContainsFunc(last.WritableVolumes(), isReplaced) {
			return true
		}
	}
	return false
}

// leavesVolume reports whether an instance starts without a volume that its exclusive group had last, such as a kept one.
func (l *launchCheck) leavesVolume() bool {
	isLeft := func(home *autoscaling.VolumeHome) bool { return !isUser(l.i, l.here[home.Name]) }
	return l.m.Action == plan.Start && !l.i.ID.IsJob() && slices.ContainsFunc(l.earlierVolumes(), isLeft)
}

package inspect

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/plan"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/volumes/backups"
)

// awaitRestore keeps a launch from creating a volume that has a backup, or may have one. The steps before it have taken
// the launch to the host with its data, if there is one.
func (l *launchCheck) awaitRestore() plan.Fact {
	if l.Repository == "" || l.m.Action != plan.Ensure || !l.Reader.HasLevel(5) {
		return nil
	}
	keys := l.newNamedVolumes()
	if l.mayMissKeptVolume() {
		declared, err := l.engines.ImageVolumes(l.i, l.version)
		if plan.FailsLaunch(err) {
			return l.m.LaunchFailure(err)
		}
		if err != nil {
			return l.retry(err)
		}
		for _, path := range declared {
			if l.createsVolumeAt(path) {
				keys = append(keys, backups.PathKey(l.group.Namespace, l.group.ID, path))
			}
		}
	}
	for _, key := range keys {
		if why := backups.ObstacleToCreate(l.Reader, l.Repository, l.group, key); why != "" {
			return l.wait(why)
		}
	}
	return nil
}

// newNamedVolumes includes those that the group does not follow: their writer would take the empty one for its data.
func (l *launchCheck) newNamedVolumes() (keys []autoscaling.BackupKey) {
	for _, name := range l.names {
		home := l.Reader.VolumeHome(l.i.Provider, name)
		isElsewhere := lifecycle.VolumeState(l.Reader, home).HasData() && home.Host != l.i.Host
		isOwnCopy := isElsewhere && !l.follows(name)
		if l.here[name] == nil && !isOwnCopy {
			keys = append(keys, backups.NameKey(l.group.Namespace, name))
		}
	}
	return keys
}

// mayMissKeptVolume reports whether it matters which paths the image declares.
func (l *launchCheck) mayMissKeptVolume() bool {
	if !l.group.FollowsVolumes() || !l.Surveys() {
		return false
	}
	if !backups.IsListed(l.Reader, l.Repository) {
		return l.group.Exclusive
	}
	return slices.ContainsFunc(slices.Collect(l.Reader.BackupRecords()), func(b *autoscaling.BackupRecord) bool {
		isOfGroup := b.Key.Namespace == l.group.Namespace && b.Key.Group == l.group.ID
		return isOfGroup && backups.IsAwaited(*b) && l.createsVolumeAt(b.Key.Path)
	})
}

// createsVolumeAt reports whether the machine gets a new kept volume if its image declares the path, while no host has
// the one before. A forced drain leaves that on its host, and so does an image that has stopped declaring the path.
func (l *launchCheck) createsVolumeAt(path string) bool {
	for _, home := range backups.HomesOf(l.Reader, backups.PathKey(l.group.Namespace, l.group.ID, path)) {
		h := l.Reader.Host(home.Provider, home.Host)
		if h == nil || h.Fenced || !home.IsOn(h) || h.IsSilent() {
			continue
		}
		listed, err := l.engines.Volumes(h.ID, providers.VolumeQuery{Names: []string{home.Name}})
		if err == nil && len(listed) > 0 && listed[0].Mark == "" {
			return false
		}
	}
	return backups.MayKeep(l.group, l.version, path)
}

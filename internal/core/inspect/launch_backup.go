package inspect

import (
	"path"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

// awaitRestore keeps a launch from creating a volume that has a backup, or may have one. The steps before it have taken
// the launch to the host with its data, if there is one. While backups are off, it only keeps an empty volume from
// getting the id of the one before it.
func (l *launchCheck) awaitRestore() plan.Fact {
	mayHaveBackups := l.Repository != "" || slices.ContainsFunc(l.names, l.hasID)
	if !mayHaveBackups || l.m.Action != plan.Ensure {
		return nil
	}
	needs := backups.Needs(l.Reader, l.group, l.version)
	if why := backups.ObstacleAmongTwins(l.Reader, l.group, needs, l.i.ID.IsJob(), l.mayDeclare); why != "" {
		return l.wait(why)
	}
	needs = append(needs, backups.UnplacedNeeds(l.Reader, l.group, l.version, needs)...)
	created := slices.DeleteFunc(needs, func(n backups.Need) bool { return !l.mayCreate(n) })
	created, err := l.withDeclared(created)
	if plan.FailsLaunch(err) {
		return l.m.LaunchFailure(err)
	}
	if err != nil {
		return l.retry(err)
	}
	for _, n := range created {
		if why := n.ObstacleToCreate(l.Reader, l.Repository); why != "" {
			return l.wait(why)
		}
		if change := n.StartAnew(); change != nil && l.hereErr == nil {
			return change
		}
	}
	return nil
}

func (l *launchCheck) mayDeclare(path string) bool {
	declared, err := l.engines.ImageVolumes(l.i, l.version)
	return err != nil || slices.Contains(declared, path)
}

func (l *launchCheck) hasID(volume string) bool {
	home := l.Reader.VolumeHome(l.i.Provider, volume)
	return home != nil && home.ID != ""
}

// mayCreate reports whether the launch would create the volume, given that its image declares a kept one's path. A kept
// volume that some host still has is not missing: a forced drain leaves it there, and so does an image without the path.
func (l *launchCheck) mayCreate(n backups.Need) bool {
	if n.IsUnnamed {
		return l.KeepsVolumes && backups.IsAwaited(n.Record) && !slices.ContainsFunc(n.Homes, l.isOnItsHost) && !l.getsUnrecorded(n)
	}
	isElsewhere := len(n.Homes) > 0 && n.Home.Host != l.i.Host
	isOwnCopy := isElsewhere && !l.follows(n.Name)
	return slices.Contains(l.names, n.Name) && l.here[n.Name] == nil && !isOwnCopy
}

// getsUnrecorded reports whether the host has a kept volume for the need that comes with a volume of the launch. The
// provider mounts it also without a record, as in a new cluster on the same hosts.
func (l *launchCheck) getsUnrecorded(n backups.Need) bool {
	if len(n.Homes) > 0 || len(l.here) == 0 {
		return false
	}
	listed, _ := l.engines.Volumes(l.i.Host, providers.VolumeQuery{}) // after an error, the launch waits and asks again
	return slices.ContainsFunc(listed, func(v providers.Volume) bool {
		if v.Kept == nil || v.Mark != "" {
			return false
		}
		outer := l.version.MountPath(v.Kept.Below)
		saved := n.Record.Newest
		mayBeTwin := saved.Within == "" && saved.Group == l.group.ID && saved.Volume != v.Name && v.Kept.Group != l.resource()
		return !mayBeTwin && outer != "" && path.Join(outer, v.Kept.Within) == n.Path
	})
}

func (l *launchCheck) isOnItsHost(home *autoscaling.VolumeHome) bool {
	h := l.Reader.Host(home.Provider, home.Host)
	if h == nil || h.Fenced || !home.IsOn(h) || h.IsSilent() {
		return false
	}
	listed, err := l.engines.Volumes(h.ID, providers.VolumeQuery{Names: []string{home.Name}})
	return err == nil && len(listed) > 0 && listed[0].Mark == ""
}

// withDeclared omits the kept volumes whose paths the image does not declare. Before the first listing, any declared path
// may have a backup. It asks for the image only if that matters.
func (l *launchCheck) withDeclared(created []backups.Need) ([]backups.Need, error) {
	dependsOnImage := func(n backups.Need) bool { return n.IsUnnamed && !n.ComesWithOuter() }
	mayHaveAny := l.group.Exclusive && l.KeepsVolumes && l.Repository != "" && !backups.IsListed(l.Reader, l.Repository)
	if !mayHaveAny && !slices.ContainsFunc(created, dependsOnImage) {
		return created, nil
	}
	declared, err := l.engines.ImageVolumes(l.i, l.version)
	created = slices.DeleteFunc(created, func(n backups.Need) bool { return dependsOnImage(n) && !slices.Contains(declared, n.Path) })
	for _, path := range declared {
		if mayHaveAny && backups.MayKeep(l.group, l.version, path) && !l.hasVolumeAt(path) {
			created = append(created, backups.Need{Volume: backups.Volume{Group: l.group, Path: path, IsUnnamed: true}})
		}
	}
	return created, err
}

func (l *launchCheck) hasVolumeAt(path string) bool {
	for home := range l.Reader.VolumesMountedBy(l.group.Namespace, l.group.ID) {
		if home.Mount.Path == path && l.isOnItsHost(home) {
			return true
		}
	}
	isAtPath := func(n backups.Need) bool { return n.Path == path && slices.ContainsFunc(n.Homes, l.isOnItsHost) }
	return slices.ContainsFunc(backups.Needs(l.Reader, l.group, l.version), isAtPath)
}

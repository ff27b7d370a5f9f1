package storage

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// A volume's data is on one host, and the volume's home is the record that says which. A group that launched elsewhere would
// start without its data, so it follows the volume: it launches on that host. A group follows the volumes that it lists in
// shared_volumes (it is one of their sharers). An exclusive group also follows those that it writes, and those that it inherits:
// it had them at a path where its present version names no volume. This file reads the homes of a group's volumes, and what a
// launch changes in them.

// VolumeHomes returns the records of the volumes that the group follows with the version, which may be nil.
func VolumeHomes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) []*autoscaling.VolumeHome {
	return append(NamedHomes(r, g, v), InheritedHomes(r, g, v)...)
}

// NamedHomes is VolumeHomes without the volumes that the version inherits.
func NamedHomes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (homes []*autoscaling.VolumeHome) {
	if !g.FollowsVolumes() {
		return nil
	}
	for _, name := range g.FollowedVolumes(v) {
		if home := r.VolumeHome(v.Template.Provider, name); home != nil {
			homes = append(homes, home)
		}
	}
	return homes
}

// AreVolumesConfirmed reports whether the homes already record that the instance's host has the group's volumes.
func AreVolumesConfirmed(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	return len(ChangedHomes(r, g, i, true))+len(RenamedHomes(r, g, i)) == 0
}

// ChangedHomes returns the homes that change because the instance uses the group's volumes on its host, with their new values.
// checked means that the container engines know of no data elsewhere. A launch that has to leave its host for a volume changes
// none.
func ChangedHomes(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance,
	checked bool) (changed []*autoscaling.VolumeHome) {
	if g == nil || !g.FollowsVolumes() {
		return nil
	}
	h := r.Host(i.Provider, i.Host)
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	followed := FollowedVolumes(r, g, v, i.ID)
	if h == nil || slices.ContainsFunc(followed, func(volume volumes.Volume) bool { return volume.LeadsAway(h) }) {
		return nil
	}
	use := volumes.Use{Host: h, Checked: checked, HasMachine: i.MachineID != "", Serves: i.State == autoscaling.InService}
	for _, volume := range followed {
		if !volume.Follows(h) {
			continue
		}
		_, use.Writes = v.Mounts(volume.Name)
		was := cmp.Or(volume.Home, &autoscaling.VolumeHome{})
		home := volume.After(use)
		if !volume.Inherited {
			nameUser(r, g, &home, was)
		}
		if home != *was {
			changed = append(changed, &home)
		}
	}
	return changed
}

// WasFollowedBy reports whether the home names the group as its user, or is shared in the group's namespace.
func WasFollowedBy(home *autoscaling.VolumeHome, g *autoscaling.Group) bool {
	return home.Group == g.UID || home.Namespace == g.Namespace
}

// VersionsInUse returns the versions that the group launches, is about to, or has machines of. Some may be nil.
func VersionsInUse(r fsm.Reader, g *autoscaling.Group) []*autoscaling.ConfigurationVersion {
	versions := []*autoscaling.ConfigurationVersion{assess.ConfigurationOf(r, g), assess.ConfigurationOf(r, versions.AtRefreshGoal(g))}
	for i := range r.InstancesAndJobs(g.UID) {
		versions = append(versions, r.ConfigurationVersion(i.Configuration, i.Version))
	}
	return versions
}

// IsVolumeTaken reports whether another group (a rival) has the volume, so that g must not use it.
func IsVolumeTaken(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome) bool {
	return RivalOf(r, g, home) != nil
}

// IsVolumeNamed reports whether a group names the volume and follows it. To inherit it does not count.
func IsVolumeNamed(r fsm.Reader, home *autoscaling.VolumeHome) bool { return len(UsersOf(r, home)) > 0 }

// IsLentTo reports whether a hook's job may use the volume although a move or restore has begun. The move waits for an instance
// on the volume's host, and that instance waits for the job. Nothing is copied before both are gone.
func IsLentTo(r fsm.Reader, home *autoscaling.VolumeHome, job autoscaling.InstanceID) bool {
	if home == nil || home.Move == nil || home.Move.Phase != autoscaling.MoveStopping || job == "" {
		return false
	}
	j := r.FindInstance(job)
	if j == nil || !j.ID.IsJob() || j.Job.Hook == nil {
		return false
	}
	i := r.Instance(j.Job.Hook.Group, j.Job.Hook.Instance)
	if i == nil || assess.NextJobWait(i) < 0 || i.Provider != home.Provider || i.Host != home.Host {
		return false
	}
	isOfItsGroup := func(id autoscaling.ActivityID) bool { return r.Activity(id) != nil && r.Activity(id).Group == i.Group }
	return slices.ContainsFunc(home.Move.Activities, isOfItsGroup)
}

// FollowedVolumes describes the volumes that the group follows with the version, which may be nil. except is the instance or job
// for whose launch the caller asks, or "". It does not count among those that run on a volume's host.
func FollowedVolumes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion,
	except autoscaling.InstanceID) (followed []volumes.Volume) {
	for _, name := range g.FollowedVolumes(v) {
		volume := recordedVolume(r, r.VolumeHome(v.Template.Provider, name), except)
		volume.Name = name
		volume.Shared = g.Shares(name)
		volume.Mounted, _ = v.Mounts(name)
		if volume.Home != nil && !volume.Shared && isExclusiveLaunch(r, g.UID, except) {
			volume.HasReaders = len(SharersOnHost(r, volume.Home, except)) > 0
		}
		if volume.Home != nil && IsVolumeTaken(r, g, volume.Home) {
			volume.Rival = DescribeRival(r, g, volume.Home)
		}
		followed = append(followed, volume)
	}
	for _, home := range InheritedHomes(r, g, v) {
		volume := recordedVolume(r, home, except)
		volume.Inherited = true
		volume.Rival = describeNamer(r, g, home)
		followed = append(followed, volume)
	}
	return followed
}

// isExclusiveLaunch reports whether the instance or job is a launch of a group that is exclusive already. A group that
// is only becoming so has its data where its machines are, whatever the records say.
func isExclusiveLaunch(r fsm.Reader, group autoscaling.UID, id autoscaling.InstanceID) bool {
	if id == "" {
		return false
	}
	i := r.Instance(group, id)
	return i != nil && i.State.Launching() && r.Group(group).Exclusive
}

func recordedVolume(r fsm.Reader, home *autoscaling.VolumeHome, except autoscaling.InstanceID) volumes.Volume {
	if home == nil {
		return volumes.Volume{State: volumes.Unrecorded}
	}
	h := r.Host(home.Provider, home.Host)
	return volumes.Volume{
		Name: home.Name, State: volumes.StateOf(home, h), Home: home, Host: h,
		Occupied: home.Released && len(SharersOnHost(r, home, except)) > 0,
		Lent:     h != nil && IsLentTo(r, home, except),
	}
}

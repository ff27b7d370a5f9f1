package lifecycle

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/fsm"
)

// VolumeHomes returns the records of the volumes that the group follows with the version, which may be nil.
func VolumeHomes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) []*autoscaling.VolumeHome {
	return append(NamedHomes(r, g, v), inheritedHomes(r, g, v)...)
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

// RecordVolumes records the host of an instance or job under the names of the volumes that its group follows. A new
// host is only reserved until a machine writes the volume there, or ConfirmVolumes is called.
func RecordVolumes(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	putHomes(tx, changedHomes(tx.Reader, g, i, false))
	putHomes(tx, renamedHomes(tx.Reader, g, i))
}

// ConfirmVolumes ties the group to the host of its launch, because the engines know of no data elsewhere.
func ConfirmVolumes(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	putHomes(tx, changedHomes(tx.Reader, g, i, true))
	putHomes(tx, renamedHomes(tx.Reader, g, i))
}

func putHomes(tx *fsm.Tx, homes []*autoscaling.VolumeHome) {
	for _, home := range homes {
		tx.PutVolumeHome(home)
	}
}

// AreVolumesConfirmed reports whether ConfirmVolumes has nothing to write.
func AreVolumesConfirmed(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	return len(changedHomes(r, g, i, true))+len(renamedHomes(r, g, i)) == 0
}

func changedHomes(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance,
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

// RecordRunningVolumes is RecordVolumes for the machines that a group has when it becomes exclusive or lists other
// volumes. It may have written on any host until now, so older records that no group follows are only reserved.
func RecordRunningVolumes(tx *fsm.Tx, was, g *autoscaling.Group) {
	isUnchanged := g.Exclusive == was.Exclusive && slices.Equal(g.SharedVolumes, was.SharedVolumes)
	if isUnchanged || !g.FollowsVolumes() {
		return
	}
	for _, home := range NamedHomes(tx.Reader, g, ConfigurationOf(tx.Reader, g)) {
		if IsVolumeTaken(tx.Reader, g, home) || home.Move != nil {
			continue
		}
		next := *home
		mounts, _ := ConfigurationOf(tx.Reader, g).Mounts(home.Name)
		mounts = mounts || len(hostsMounting(tx.Reader, g, home.Provider, home.Name)) > 0
		awaitsHeir := home.Mount.Group != "" && !home.Left && !mounts // merely listing it changes nothing about its data
		if !IsVolumeNamed(tx.Reader, home) && !awaitsHeir {
			next.Store = ""
		}
		if g.Shares(home.Name) {
			next.Namespace = g.Namespace
		}
		tx.PutVolumeHome(&next)
	}
	for i := range tx.InstancesAndJobs(g.UID) {
		// A machine that leaves may have one of several copies of a shared volume.
		if len(g.SharedVolumes) == 0 || IsStaying(i) {
			RecordVolumes(tx, g, i)
		}
	}
}

// wasFollowedBy reports whether the record names the group, or its namespace as that of the sharers.
func wasFollowedBy(home *autoscaling.VolumeHome, g *autoscaling.Group) bool {
	return home.Group == g.UID || home.Namespace == g.Namespace
}

// VersionsInUse returns the versions that the group launches, is about to, or has machines of. Some may be nil.
func VersionsInUse(r fsm.Reader, g *autoscaling.Group) []*autoscaling.ConfigurationVersion {
	versions := []*autoscaling.ConfigurationVersion{ConfigurationOf(r, g), ConfigurationOf(r, AtRefreshGoal(g))}
	for i := range r.InstancesAndJobs(g.UID) {
		versions = append(versions, r.ConfigurationVersion(i.Configuration, i.Version))
	}
	return versions
}

// IsVolumeTaken reports whether another group keeps g from the volume; see RivalOf.
func IsVolumeTaken(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome) bool {
	return RivalOf(r, g, home) != nil
}

// IsVolumeNamed reports whether a group follows the record by the volume's name.
func IsVolumeNamed(r fsm.Reader, home *autoscaling.VolumeHome) bool { return len(usersOf(r, home)) > 0 }

package lifecycle

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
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
	for _, home := range changedHomes(tx.Reader, g, i, false) {
		tx.PutVolumeHome(home)
	}
}

// ConfirmVolumes ties the group to the host of its launch, because the engines know of no data elsewhere.
func ConfirmVolumes(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	for _, home := range changedHomes(tx.Reader, g, i, true) {
		tx.PutVolumeHome(home)
	}
}

// AreVolumesConfirmed reports whether ConfirmVolumes has nothing to write.
func AreVolumesConfirmed(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	return len(changedHomes(r, g, i, true)) == 0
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
		// Below level 4, a launch would not know what a silent host has.
		if IsVolumeTaken(tx.Reader, g, home) || home.Move != nil || !tx.HasLevel(4) {
			continue
		}
		next := *home
		mounts, _ := ConfigurationOf(tx.Reader, g).Mounts(home.Name)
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

// RecordListedVolumes is RecordVolumes for a machine that is newer than the restored state. If it mounts a shared
// volume on another host than the state knows, the group's shared volumes have moved there since.
func RecordListedVolumes(tx *fsm.Tx, g *autoscaling.Group, m ListedMachine) {
	v := ConfigurationOf(tx.Reader, g)
	if v == nil || v.Template.Provider != m.Provider {
		return
	}
	mountsShared := slices.ContainsFunc(g.SharedVolumes, func(name string) bool {
		mounts, _ := v.Mounts(name)
		return mounts
	})
	for _, home := range NamedHomes(tx.Reader, g, v) {
		hasMoved := mountsShared && g.Shares(home.Name) && home.Host != m.Host && home.Move == nil
		if h := tx.Host(m.Provider, m.Host); h != nil && hasMoved && !IsVolumeTaken(tx.Reader, g, home) {
			moved := *home
			moved.Host = h.ID
			moved.Store = h.Store
			tx.PutVolumeHome(&moved)
		}
	}
	RecordVolumes(tx, g, &autoscaling.Instance{InstanceSpec: newSpec(tx, g, v), Host: m.Host, MachineID: m.ID})
}

// LeaveOldCopies ends the restored launches and instances on a host that the group's volumes have left since. They
// would serve old data.
func LeaveOldCopies(tx *fsm.Tx, g *autoscaling.Group) {
	if !g.FollowsVolumes() {
		return
	}
	for _, i := range slices.Collect(tx.Instances(g.UID)) {
		home := volumeThatLeft(tx.Reader, g, i)
		switch {
		case home == nil:
		case IsFirstLaunch(i):
			FailBlockedLaunch(tx, i, note.VolumeStays(home.Name, home.Host))
		default:
			removeRestored(tx, g.UID, []autoscaling.InstanceID{i.ID}, note.VolumeStays(home.Name, home.Host))
		}
	}
}

// volumeThatLeft returns a record that leads away from the instance's host, or nil. An instance that has started gives
// way only to data that is known to be its group's.
func volumeThatLeft(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) *autoscaling.VolumeHome {
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	for _, home := range NamedHomes(r, g, v) {
		mounts, _ := v.Mounts(home.Name)
		hasOwnData := mounts && wasFollowedBy(home, g) && VolumeState(r, home).HasData() && !IsVolumeTaken(r, g, home)
		mustFollow := IsFirstLaunch(i) || hasOwnData
		if mustFollow && home.Host != i.Host {
			return home
		}
	}
	return nil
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

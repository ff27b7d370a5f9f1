package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// LeaveOldCopies removes the restored instances on a host that their group's data has left since. They would serve old
// data. It comes before RecordListedVolumes, whose guesses must not stop what serves.
func LeaveOldCopies(tx *fsm.Tx, g *autoscaling.Group) {
	if !g.FollowsVolumes() {
		return
	}
	for _, i := range slices.Collect(tx.Instances(g.UID)) {
		v := tx.ConfigurationVersion(i.Configuration, i.Version)
		for _, home := range storage.NamedHomes(tx.Reader, g, v) {
			mounts, _ := v.Mounts(home.Name)
			isOwn := storage.WasFollowedBy(home, g) && !storage.IsVolumeTaken(tx.Reader, g, home)
			hasLeft := admission.VolumeState(tx.Reader, home).HasData() && home.Host != i.Host
			if mounts && isOwn && hasLeft && !assess.IsFirstLaunch(i) {
				removeRestored(tx, g.UID, []autoscaling.InstanceID{i.ID}, note.VolumeStays(home.Name, home.Host))
				break
			}
		}
	}
}

// RecordListedVolumes is RecordVolumes for a machine that is newer than the restored state. Records that are current
// know better than it. Others are as old as the state: if the machine mounts a shared volume on another host, the
// group's shared volumes have moved there since.
func RecordListedVolumes(tx *fsm.Tx, g *autoscaling.Group, m assess.ListedMachine, areCurrent bool) {
	v := assess.ConfigurationOf(tx.Reader, g)
	if v == nil || v.Template.Provider != m.Provider {
		return
	}
	hasDataElsewhere := func(home *autoscaling.VolumeHome) bool {
		return admission.VolumeState(tx.Reader, home).HasData() && home.Host != m.Host
	}
	if areCurrent && slices.ContainsFunc(storage.NamedHomes(tx.Reader, g, v), hasDataElsewhere) {
		return
	}
	mountsShared := slices.ContainsFunc(g.SharedVolumes, func(name string) bool {
		mounts, _ := v.Mounts(name)
		return mounts
	})
	for _, home := range storage.NamedHomes(tx.Reader, g, v) {
		hasMoved := mountsShared && g.Shares(home.Name) && home.Host != m.Host && home.Move == nil
		if h := tx.Host(m.Provider, m.Host); h != nil && hasMoved && !storage.IsVolumeTaken(tx.Reader, g, home) {
			moved := *home
			moved.Host = h.ID
			moved.Store = h.Store
			tx.PutVolumeHome(&moved)
		}
	}
	RecordVolumes(tx, g, &autoscaling.Instance{InstanceSpec: newSpec(tx, g, v), Host: m.Host, MachineID: m.ID})
}

// FailLaunchWithoutVolume gives up a restored launch on a host that the group has left since. It would serve old data.
func FailLaunchWithoutVolume(tx *fsm.Tx, g *autoscaling.Group) {
	if !g.FollowsVolumes() {
		return
	}
	for _, i := range slices.Collect(tx.Instances(g.UID)) {
		for _, home := range storage.NamedHomes(tx.Reader, g, tx.ConfigurationVersion(i.Configuration, i.Version)) {
			if assess.IsFirstLaunch(i) && home.Host != i.Host {
				FailBlockedLaunch(tx, i, note.VolumeStays(home.Name, home.Host))
				break
			}
		}
	}
}

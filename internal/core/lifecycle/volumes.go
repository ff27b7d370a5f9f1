package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// RecordVolumes records the host of an instance or job under the names of the volumes that its group follows. A new
// host is only reserved until a machine writes the volume there, or ConfirmVolumes is called.
func RecordVolumes(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	putHomes(tx, storage.ChangedHomes(tx.Reader, g, i, false))
	putHomes(tx, storage.RenamedHomes(tx.Reader, g, i))
}

// ConfirmVolumes ties the group to the host of its launch, because the engines know of no data elsewhere.
func ConfirmVolumes(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	putHomes(tx, storage.ChangedHomes(tx.Reader, g, i, true))
	putHomes(tx, storage.RenamedHomes(tx.Reader, g, i))
}

func putHomes(tx *fsm.Tx, homes []*autoscaling.VolumeHome) {
	for _, home := range homes {
		tx.PutVolumeHome(home)
	}
}

// RecordRunningVolumes is RecordVolumes for the machines that a group has when it becomes exclusive or lists other
// volumes. It may have written on any host until now, so older records that no group follows are only reserved.
func RecordRunningVolumes(tx *fsm.Tx, was, g *autoscaling.Group) {
	isUnchanged := g.Exclusive == was.Exclusive && slices.Equal(g.SharedVolumes, was.SharedVolumes)
	if isUnchanged || !g.FollowsVolumes() {
		return
	}
	for _, home := range storage.NamedHomes(tx.Reader, g, assess.ConfigurationOf(tx.Reader, g)) {
		if storage.IsVolumeTaken(tx.Reader, g, home) || home.Move != nil {
			continue
		}
		next := *home
		mounts, _ := assess.ConfigurationOf(tx.Reader, g).Mounts(home.Name)
		mounts = mounts || len(storage.HostsMounting(tx.Reader, g, home.Provider, home.Name)) > 0
		awaitsHeir := home.Mount.Group != "" && !home.Left && !mounts // merely listing it changes nothing about its data
		if !storage.IsVolumeNamed(tx.Reader, home) && !awaitsHeir {
			next.Store = ""
		}
		if g.Shares(home.Name) {
			next.Namespace = g.Namespace
		}
		tx.PutVolumeHome(&next)
	}
	for i := range tx.InstancesAndJobs(g.UID) {
		// A machine that leaves may have one of several copies of a shared volume.
		if len(g.SharedVolumes) == 0 || assess.IsStaying(i) {
			RecordVolumes(tx, g, i)
		}
	}
}

// releaseForcedOut makes the release by a forced drain last, before the host and its drain are deleted.
func releaseForcedOut(tx *fsm.Tx, h *autoscaling.Host) {
	for home := range tx.VolumeHomes() {
		if home.Provider == h.Provider && home.IsOn(h) && admission.IsForcedOut(tx.Reader, home) {
			released := *home
			released.Released = true
			tx.PutVolumeHome(&released)
		}
	}
}

// LeaveRentedHost records what the image of a launch without a machine declares, so that no host is rented for it again.
// The launch goes to a fixed host, or is cancelled.
func LeaveRentedHost(tx *fsm.Tx, i *autoscaling.Instance, paths []string) {
	image := tx.ConfigurationVersion(i.Configuration, i.Version).Template.Image
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		g.DeclaredPaths = &autoscaling.DeclaredPaths{Image: image, Paths: paths}
		return true
	})
	unplaced := *i
	unplaced.Host = ""
	PutInstance(tx, &unplaced)
	AssignHost(tx, i.Group, i.ID)
	if left := LiveInstance(tx, i.Group, i.ID); left != nil && left.Host == "" {
		cancelled := *left
		cancelled.Host = i.Host // which has to confirm that it has no machine
		PutInstance(tx, &cancelled)
	}
}

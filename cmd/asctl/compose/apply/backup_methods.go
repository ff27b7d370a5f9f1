package apply

import (
	"cmp"
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/rpc/convert"
)

var methodTexts = map[autoscaling.BackupMethod]string{
	autoscaling.BackupDump:  "is backed up with the method dump, while it is in use",
	autoscaling.BackupStop:  "is backed up with the method stop: its writer is down for a moment each time",
	autoscaling.BackupFiles: "is backed up with the method files, as a live copy: a database in it may not restore",
	autoscaling.BackupNone:  "is not backed up: its method is none",
}

// noteMethods names the method of each volume that has none yet, or another.
func (c BackupCheck) noteMethods(p *BackupPlan) {
	for _, v := range c.usedVolumes() {
		method := c.methodOf(v)
		if text := methodTexts[method]; text != "" && string(method) != v.among(c.Volumes).GetBackupMethod() {
			p.note("%s %s", v, text)
		}
	}
}

// methodOf returns the method of a volume, or "" unless a group is known to follow it.
func (c BackupCheck) methodOf(v dataVolume) autoscaling.BackupMethod {
	var mounts []volumes.Mount
	for _, u := range slices.Concat(c.Users, c.Others) {
		for _, m := range u.mounts() {
			isFollowed := m.Volume == "" || u.writes(m) || slices.Contains(u.Group.SharedVolumes, m.Volume)
			if isFollowed && u.volumeAt(m).is(v) {
				mounts = append(mounts, u.describe(m))
			}
		}
	}
	if len(mounts) == 0 {
		return ""
	}
	return volumes.ChooseBackup(mounts).Method
}

func (u VolumeUser) describe(m data.Mount) volumes.Mount {
	g := autoscaling.GroupSpec{
		Desired: max(u.Group.GetDesiredCapacity(), u.Group.GetMinSize()),
		Rollout: &autoscaling.Rollout{PreDeploy: convert.JobSpec(u.Group.GetRollout().GetPreDeploy())},
	}
	described := volumes.Mount{
		Group: u.ID, Path: m.Path, Writes: u.writes(m) && !g.IsTask(),
		Exclusive: u.Group.Exclusive, Policy: convert.BackupPolicy(u.Group.Backup),
	}
	for _, other := range u.mounts() {
		if u.writes(other) {
			described.WrittenPaths = append(described.WrittenPaths, other.Path)
		}
	}
	return described
}

func (u VolumeUser) writes(m data.Mount) bool {
	name := cmp.Or(m.Volume, u.volumeAt(m).outer)
	return name == "" || slices.Contains(data.Written(u.Configuration), name)
}

package apply

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// "apply --restore" fills each volume that no host has from a backup. The server picks the backup. This file predicts its pick,
// so that the plan can name it, or refuse before anything changes.
//
// Several clusters may have written to one repository, such as a lost cluster and another that only rehearsed a restore. If so,
// the user must name one with --from-cluster. A volume gets the newest backup of the named cluster. If that cluster never saved
// the volume, it gets the newest backup of the only cluster that did, provided that this precedes all backups of the named one:
// the named cluster then continued from that data.

// chooseBackup adds to the plan the backup that a missing volume will get, or a refusal if there is none to pick. missing is a
// backup that identifies the volume.
func (c BackupCheck) chooseBackup(p *BackupPlan, missing *pb.Backup) {
	v := volumeOf(missing)
	named := c.Restore.FromCluster
	// Former marks the backups from before the namespace was deleted. They are never compared with those made since.
	ofNamespace := backupsWhere(c.Found, func(b *pb.Backup) bool { return b.Former == missing.Former })
	ofVolume := backupsWhere(ofNamespace, func(b *pb.Backup) bool { return isOfSameVolume(missing, b) })
	if len(ofVolume) == 0 {
		p.refuse("the repository no longer has a backup of %s", v)
		return
	}
	cluster, err := volumes.ChooseCluster(v, summariesOf(ofVolume), summariesOf(ofNamespace), named)
	// An inner volume is one that AS keeps for a VOLUME of the image, at a path within a named volume that is restored too. The
	// server restores the named volume even if it must leave out the inner one, whose service then does not start. So once the
	// user has chosen a cluster, a problem with the inner volume does not refuse the whole apply.
	mayBeLeftOut := named != "" && c.liesInRestored(missing)
	switch {
	case err != nil && mayBeLeftOut:
		p.warn("the groups of %s wait for another apply --restore: %v", v, err)
		return
	case err != nil:
		p.refuse("%v", err)
		return
	case mayBeLeftOut && cluster != named: // an older inner volume would hide the files that the named cluster wrote at that path
		p.warn("if cluster %s had removed %s, its groups wait for another apply with --from-cluster %s", named, v, cluster)
	}
	if newest := ofVolume[len(ofVolume)-1]; newest.Cluster != cluster {
		p.warn("cluster %s has a newer backup of %s", newest.Cluster, v)
	}
	history := backupsWhere(ofVolume, func(b *pb.Backup) bool { return b.Cluster == cluster })
	p.Restores = append(p.Restores, history[len(history)-1])
	if _, isEmptied := summariesOf(history).BeforeEmptied(); isEmptied {
		p.warn("the newest backup of %s is nearly empty, so the apply stops at its service, and lets you choose", v)
	}
}

func backupsWhere(all []*pb.Backup, holds func(*pb.Backup) bool) []*pb.Backup {
	return slices.DeleteFunc(slices.Clone(all), func(b *pb.Backup) bool { return !holds(b) })
}

func summariesOf(found []*pb.Backup) (all volumes.Backups) {
	for _, b := range found {
		all = append(all, volumes.Backup{
			Cluster: b.Cluster, Time: autoscaling.TimeOf(b.Time.AsTime()), Method: autoscaling.BackupMethod(b.Method),
			SizeBytes: b.SizeBytes, Shrank: b.Shrank,
		})
	}
	return all
}

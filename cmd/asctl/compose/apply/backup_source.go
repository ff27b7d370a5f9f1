package apply

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// chooseBackup predicts which backup the server will restore into a missing volume, and adds it to the plan. That is the newest
// one of the cluster that volumes.ChooseCluster picks, since several clusters may have written to the repository. If it picks
// none, the plan is refused. With --from-cluster, a volume inside another restored one only gets a warning.
func (c BackupCheck) chooseBackup(p *BackupPlan, missing *pb.Backup) {
	v := volumeOf(missing)
	named := c.Restore.FromCluster
	ofNamespace := backupsWhere(c.Found, func(b *pb.Backup) bool { return b.Former == missing.Former })
	ofVolume := backupsWhere(ofNamespace, func(b *pb.Backup) bool { return isOfSameVolume(missing, b) })
	if len(ofVolume) == 0 {
		p.refuse("the repository no longer has a backup of %s", v)
		return
	}
	cluster, err := volumes.ChooseCluster(v, summariesOf(ofVolume), summariesOf(ofNamespace), named)
	switch isInner := named != "" && c.liesInRestored(missing); {
	case err != nil && isInner:
		p.warn("the groups of %s wait for another apply --restore: %v", v, err)
		return
	case err != nil:
		p.refuse("%v", err)
		return
	case isInner && cluster != named:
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

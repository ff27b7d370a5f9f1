package setup

import (
	"context"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// restorable returns those of the volumes that have a backup.
func (r *replacement) restorable(ctx context.Context, volumes []heldVolume) ([]heldVolume, error) {
	api := pb.NewBackupServiceClient(r.conn)
	statuses := map[string]*pb.BackupStatus{}
	var found []heldVolume
	for _, v := range volumes {
		namespace, _, _ := strings.Cut(v.group, "/groups/")
		if statuses[namespace] == nil {
			status, err := api.GetBackupStatus(ctx, &pb.GetBackupStatusRequest{Parent: namespace})
			if err != nil {
				return nil, err
			}
			statuses[namespace] = status
		}
		if slices.ContainsFunc(statuses[namespace].Newest, v.isSavedIn) {
			found = append(found, v)
		}
	}
	return found, nil
}

// isSavedIn also matches a kept volume that had another name at the time of its group's backup.
func (v heldVolume) isSavedIn(b *pb.Backup) bool {
	isKeptByGroup := b.KeptPath != "" && keptVolume.MatchString(v.name) && strings.HasSuffix(v.group, "/"+b.Group)
	return b.Volume == v.name || isKeptByGroup
}

// releasable returns the lost volumes of the groups that have nothing to restore. A release applies to a whole group.
func releasable(lost, restorable []heldVolume) []heldVolume {
	return slices.DeleteFunc(slices.Clone(lost), func(v heldVolume) bool {
		return slices.ContainsFunc(restorable, func(saved heldVolume) bool { return saved.group == v.group })
	})
}

func (r *replacement) adviseRestore(restorable []heldVolume) {
	for _, v := range restorable {
		r.Print("warning: group %s stays down until its volume %s is restored: asctl volume restore --all --wait%s",
			shortGroup(v.group), v.name, v.namespaceFlag())
	}
	if r.given.ReleaseVolumes && len(restorable) > 0 {
		r.Print("warning: --release-volumes leaves out groups with a backup; to start one empty, " +
			"see asctl group release-volume --help")
	}
}

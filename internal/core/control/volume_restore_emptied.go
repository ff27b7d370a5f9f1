package control

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
)

// refuseEmptied lets a person choose between a nearly empty backup and the one before it.
func (req RestoreVolumesRequest) refuseEmptied(restore backups.Restore) error {
	before := restore.BeforeEmptied
	if before == nil {
		return nil
	}
	command := req.commandFor(restore)
	latest := req.Catalog.In(req.Namespace).Newest().Time // the command's other volumes keep their newest, too
	next := ""
	if req.All {
		next = "\n  then repeat this command for the other volumes"
	}
	return autoscaling.Errorf(autoscaling.WrongState,
		"the newest backup of %s is nearly empty: it has %d bytes, and that of %s has %d\n"+
			"  to restore the earlier one: %s --at %[3]s\n  to restore the newest one: %[5]s --at %s%s",
		restore.Volume, restore.Backup.SizeBytes, before.Time, before.SizeBytes, command, latest, next)
}

// commandFor returns the asctl command that makes the restore as the request would.
func (req RestoreVolumesRequest) commandFor(restore backups.Restore) string {
	names := slices.Concat([]string{req.Volume}, req.More)
	if req.All {
		names = []string{restore.Backup.Volume}
	}
	command := "asctl -n " + req.Namespace + " volume restore " + strings.Join(names, " ") + " --wait"
	for _, flag := range [][2]string{{"to", req.To}, {"host", req.Host}, {"from-cluster", req.Choice.Cluster}} {
		if flag[1] != "" {
			command += " --" + flag[0] + " " + flag[1]
		}
	}
	return command
}

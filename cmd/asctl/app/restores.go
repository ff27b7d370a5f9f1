package app

import (
	"context"
	"errors"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// NoteRestores says which backup each volume gets, and what that replaces.
func (a *App) NoteRestores(response *pb.RestoreVolumesResponse) {
	for _, r := range response.Restores {
		a.Note("volume %s on host %s gets %s", r.Volume, r.Host, resource.DescribeBackup(r.Backup))
		if r.ReplacedHost != "" {
			a.Note("  this replaces its data on host %s, which stays there until you delete it", r.ReplacedHost)
		}
		a.WarnIfShrunk(r.Backup)
	}
	for _, warning := range response.Warnings {
		a.Note("warning: %s", warning)
	}
}

// WarnIfShrunk warns of a backup that may have lost data.
func (a *App) WarnIfShrunk(b *pb.Backup) {
	if b.GetShrank() {
		a.Note("warning: that backup of %s shrank to less than half; asctl volume backups lists the earlier ones, "+
			"and asctl volume restore --at takes one", b.Volume)
	}
}

// AwaitRestores replaces the activities by the ended ones. A failure does not end the wait for the others.
func (a *App) AwaitRestores(ctx context.Context, response *pb.RestoreVolumesResponse) error {
	var failures []error
	for n, activity := range response.Activities {
		ended, err := a.WaitForRestore(ctx, activity)
		failures = append(failures, err)
		if ended == nil {
			break
		}
		response.Activities[n] = ended
	}
	return errors.Join(failures...)
}

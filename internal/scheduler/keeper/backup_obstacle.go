package keeper

import (
	"context"

	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// checkRestorable records whether the host would refuse a restore into the volume, which has the limits of a move. People
// should learn that with the backup, and not when they need it. If the host does not say, the last result stands.
func (b *backupJob) checkRestorable(ctx context.Context, v backups.Volume) error {
	mover, ok := b.t.Compute[b.record.Provider].(providers.VolumeMover)
	if !ok {
		return nil
	}
	asking, cancel := context.WithTimeout(ctx, b.t.CallTimeout)
	defer cancel()
	host := b.record.Job.Host
	err := mover.CheckTransfer(asking, providers.VolumeTransfer{Source: host, Target: host, Names: []string{v.Name}})
	var obstacle note.Note
	if err != nil && providers.ClassOf(err) == providers.InvalidConfiguration {
		obstacle = note.Text(err.Error())
	}
	isKnown := err == nil || obstacle != ""
	if !isKnown || obstacle == b.t.State.View().BackupRecord(v.Key).RestoreObstacle {
		return nil
	}
	return b.t.record(ctx, func(tx *fsm.Tx) { backups.RecordRestoreObstacle(tx, v.Key, obstacle) })
}

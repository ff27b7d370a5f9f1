package keeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/volumes/backups"
)

// saveStopped reads all volumes during one stop. They become backups only after the state has confirmed that stop.
func (b *backupJob) saveStopped(ctx context.Context, volumes []backups.Volume) error {
	if isStopping := b.record.Job.Backup.StopDeadline != 0; !isStopping {
		if err := b.stop(ctx, volumes); err != nil {
			return err
		}
	}
	failure := b.await(ctx, b.IsStopped)
	snapshots := make([]backups.Snapshot, len(volumes))
	for n, v := range volumes {
		if failure == nil {
			snapshots[n], failure = b.pass(ctx, v, true)
		}
	}
	failure = cmp.Or(failure, b.t.Write(ctx, b.Resume))
	for n, v := range volumes {
		if failure == nil {
			failure = b.keep(ctx, v, snapshots[n])
		}
	}
	return failure
}

// stop first does all that it can while the group runs: it uploads the data, and makes sure of the successor's image.
func (b *backupJob) stop(ctx context.Context, volumes []backups.Volume) error {
	if err := b.t.Operations.CheckBackupStop(b.t.State.View().Reader, volumes[0].Group); err != nil {
		return err
	}
	for _, v := range volumes {
		if _, err := b.pass(ctx, v, false); err != nil {
			b.log.say("the first pass has failed, so the group is not stopped")
			return err
		}
	}
	r := b.t.State.View().Reader
	if i := volumes[0].Instance(r); i != nil {
		if _, err := b.t.FetchImage(ctx, i, r.ConfigurationVersion(i.Configuration, i.Version)); err != nil {
			return fmt.Errorf("the group could not start again: %w", err)
		}
	}
	waiting, cancel := context.WithTimeout(ctx, lifecycle.MaxBackupStop)
	defer cancel()
	if b.await(waiting, func(r fsm.Reader) bool { return !b.HasOtherJob(r) }) != nil {
		return errors.New("a stop would end another job of the group: give the backup another time with `backup.cron`")
	}
	b.log.say("stopping the group")
	b.progress.Store(note.BackupStops(b.ID))
	b.time = time.Time{} // the data is that of the stop
	return b.t.Write(ctx, func(tx *fsm.Tx) error {
		if g := tx.Group(b.Group); g != nil {
			if err := b.t.Operations.CheckBackupStop(tx.Reader, g); err != nil {
				return err
			}
		}
		return b.Stop(tx)
	})
}

func (b *backupJob) await(ctx context.Context, holds func(fsm.Reader) bool) (err error) {
	for err == nil && !holds(b.t.State.View().Reader) {
		err = providers.Pause(ctx, moveInterval)
	}
	return err
}

package keeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// saveStopped reads all volumes during one stop. They become backups only after the state has confirmed that stop.
// An empty volume needs the stop too: a program such as Redis may write its first file only then.
func (b *backupJob) saveStopped(ctx context.Context, volumes []backups.Volume) error {
	if isStopping := b.record.Job.Backup.StopDeadline != 0; !isStopping {
		if err := b.t.Operations.CheckBackupStop(b.t.State.View().Reader, volumes[0].Group); err != nil {
			return err
		}
		if _, err := b.passAll(ctx, volumes, false); err != nil {
			b.log.say("the first pass has failed, so the group is not stopped")
			return err
		}
		if err := b.stop(ctx, volumes); err != nil {
			return err
		}
	}
	if err := b.awaitStop(ctx); err != nil {
		return err
	}
	second, err := b.passAll(ctx, volumes, true)
	resumeErr := b.t.Write(ctx, func(tx *fsm.Tx) error { return b.Resume(tx, volumes) })
	if err := cmp.Or(err, resumeErr); err != nil {
		return err
	}
	return b.keepAll(ctx, volumes, second)
}

func (b *backupJob) passAll(ctx context.Context, volumes []backups.Volume, isCold bool) (all []backups.Snapshot, _ error) {
	for _, v := range volumes {
		s, err := b.pass(ctx, v, isCold)
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

func (b *backupJob) keepAll(ctx context.Context, volumes []backups.Volume, snapshots []backups.Snapshot) error {
	for n, v := range volumes {
		if err := b.keep(ctx, v, snapshots[n]); err != nil {
			return err
		}
	}
	return nil
}

var errOtherJob = errors.New("a stop would end another job of the group: give the backup another time with `backup.cron`")

// stop begins the stop once that harms nothing. For an instance that it replaces, it makes sure of the image.
func (b *backupJob) stop(ctx context.Context, volumes []backups.Volume) error {
	r := b.t.State.View().Reader
	if i := volumes[0].Instance(r); i != nil && !backups.CanRestart(r, i) {
		if _, err := b.t.FetchImage(ctx, i, r.ConfigurationVersion(i.Configuration, i.Version)); err != nil {
			return fmt.Errorf("the group could not start again: %w", err)
		}
	}
	waiting, cancel := context.WithTimeout(ctx, assess.MaxBackupStop)
	defer cancel()
	_ = b.await(waiting, func(r fsm.Reader) bool { return !b.AwaitsInstance(r) }) // Stop has the error
	if b.await(waiting, func(r fsm.Reader) bool { return !b.HasOtherJob(r) }) != nil {
		return errOtherJob
	}
	if why := b.t.awaitIdle(waiting, func(why note.Note) { b.progress.Store(why) }, b.Group); why != "" {
		return fmt.Errorf("a stop could end a task, since %s: give the backup another time with `backup.cron`", why)
	}
	b.log.say("stopping the group")
	b.progress.Store(note.BackupStops(b.ID))
	b.time = time.Time{} // the data is that of the stop
	return b.t.Write(ctx, func(tx *fsm.Tx) error {
		if b.HasOtherJob(tx.Reader) {
			return errOtherJob
		}
		if g := tx.Group(b.Group); g != nil {
			if err := b.t.Operations.CheckBackupStop(tx.Reader, g); err != nil {
				return err
			}
		}
		return b.Stop(tx)
	})
}

// awaitStop waits until no machine of the group runs. Only an exclusive group gets there.
func (b *backupJob) awaitStop(ctx context.Context) error {
	isExclusive := true
	err := b.await(ctx, func(r fsm.Reader) bool {
		g := r.Group(b.Group)
		isExclusive = g != nil && g.Exclusive
		return !isExclusive || b.IsStopped(r)
	})
	if !isExclusive {
		return errors.New("the group is no longer exclusive, so it does not stay stopped")
	}
	return err
}

func (b *backupJob) await(ctx context.Context, holds func(fsm.Reader) bool) (err error) {
	for err == nil && !holds(b.t.State.View().Reader) {
		err = providers.Pause(ctx, moveInterval)
	}
	return err
}

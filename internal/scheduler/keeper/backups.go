package keeper

import (
	"context"
	"io"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	// scheduleInterval is how often the schedules of backups are read, and the first pause after a failed listing.
	scheduleInterval = 5 * time.Second
	longestListPause = time.Minute
	// The repository is checked each week, and each day while that fails.
	repositoryCheckInterval = 7 * 24 * time.Hour
	repositoryRecheck       = 24 * time.Hour
	// maintenanceTimeout bounds the writes that no job has.
	maintenanceTimeout = 6 * time.Hour
)

// backupKeeper makes all writes to the repository, one at a time: restic tags and removes snapshots only while nothing
// else has a lock.
type backupKeeper struct {
	t         *Term
	nextList  time.Time
	listPause time.Duration // after the last failure
	scheduled time.Time
}

// KeepBackups wakes up at events, since a job starts with one.
func (t *Term) KeepBackups(ctx context.Context) {
	id := t.Repository.ID()
	for backups.RepositoryID(t.State.View().Reader) != id && ctx.Err() == nil {
		set := func(tx *fsm.Tx) { backups.SetRepository(tx, id) }
		if t.record(ctx, set) != nil {
			_ = providers.Pause(ctx, time.Second)
		}
	}
	if id == "" {
		return
	}
	t.Calls.Go(func() { t.tryBackups(ctx) })
	changes := t.State.Subscribe().OnlyEvents()
	defer changes.Close()
	k := &backupKeeper{t: t}
	for providers.Pause(ctx, moveInterval) == nil {
		if err := k.step(ctx); err != nil && ctx.Err() == nil {
			t.Log.Warn("backups not kept", "error", err)
		}
		select {
		case <-ctx.Done():
		case <-changes.Ready:
		case <-t.Repository.tested:
			k.nextList = time.Time{}
		case result := <-t.Repository.removalTests:
			result <- k.testRemoval(ctx)
		case <-time.After(scheduleInterval):
		}
	}
}

// step does what is due. A job comes first, because the last leader may have stopped its group.
func (k *backupKeeper) step(ctx context.Context) (err error) {
	defer recovered(&err)
	if j := backups.NextJob(k.t.State.View().Reader); j != nil {
		if err := newBackupJob(k.t, j).run(ctx); err != nil {
			return err
		}
		if k.t.State.View().BackupRepository().Problem != "" {
			k.nextList = time.Time{}
		}
	}
	if err := k.schedule(ctx); err != nil {
		return err
	}
	if time.Now().After(k.nextList) || k.isStateDue() {
		return k.tend(ctx)
	}
	return nil
}

func (k *backupKeeper) schedule(ctx context.Context) error {
	if time.Since(k.scheduled) < scheduleInterval {
		return nil
	}
	k.scheduled = time.Now()
	if backups.ScheduleDue(k.t.State.View().Reader, k.t.Now()) == nil {
		return nil
	}
	return k.t.record(ctx, func(tx *fsm.Tx) {
		if change := backups.ScheduleDue(tx.Reader, tx.Now()); change != nil {
			change(tx)
		}
	})
}

// isStateDue reports false for a state without groups, which would hide that of a lost cluster.
func (k *backupKeeper) isStateDue() bool {
	r := k.t.State.View().Reader
	isOld := k.t.Now().Sub(r.BackupRecord(backups.StateKey).RunTime) >= k.t.Repository.config.StateInterval
	for range r.Groups("") {
		return isOld && k.listPause == 0
	}
	return false
}

// tend lists the repository. If that is due, it then saves the state, and checks the repository.
func (k *backupKeeper) tend(term context.Context) error {
	ctx, cancel := context.WithTimeout(term, maintenanceTimeout)
	defer cancel()
	repository, catalog, failure := k.t.Repository.listAnywhere(ctx, k.t.Fence)
	err := k.recordListing(term, catalog, failure)
	if failure != nil || err != nil {
		return err
	}
	if k.isStateDue() {
		failure := k.saveState(ctx, &backupWriter{t: k.t, repository: repository, catalog: catalog})
		err = k.t.recordOutcome(term, func(tx *fsm.Tx) { backups.RecordStateBackup(tx, failure) })
		k.nextList = time.Now().Add(k.t.Repository.config.StateInterval)
	}
	if err == nil && k.isCheckDue() {
		failure := repository.Maintain(ctx)
		err = k.t.recordOutcome(term, func(tx *fsm.Tx) { backups.RecordCheck(tx, failure) })
	}
	return err
}

// recordListing also sets the time of the next one.
func (k *backupKeeper) recordListing(ctx context.Context, catalog backups.Catalog, failure error) error {
	err := k.t.recordOutcome(ctx, func(tx *fsm.Tx) { backups.RecordListing(tx, catalog, failure) })
	if failure != nil || err != nil {
		k.listPause = min(max(2*k.listPause, scheduleInterval), longestListPause)
		k.nextList = time.Now().Add(k.listPause)
		return err
	}
	k.listPause = 0
	k.nextList = time.Now().Add(k.t.Repository.config.StateInterval)
	return nil
}

func (k *backupKeeper) saveState(ctx context.Context, w *backupWriter) error {
	stream := func(to io.Writer) error { return k.t.Repository.config.WriteState(ctx, to) }
	s, err := w.save(ctx, backups.Snapshot{Cluster: k.t.Fence.Cluster}, providers.SaveRequest{Stream: stream})
	if err == nil {
		_, err = w.commit(ctx, s, autoscaling.BackupPolicy{}.KeepOrDefault())
	}
	if err == nil {
		err = w.removeOld(ctx)
	}
	return err
}

// isCheckDue reports false during a restore, which takes no lock, and would miss the data that is repacked.
func (k *backupKeeper) isCheckDue() bool {
	r := k.t.State.View().Reader
	interval := repositoryCheckInterval
	if r.BackupRepository().CheckProblem != "" {
		interval = repositoryRecheck
	}
	return k.t.Now().Sub(r.BackupRepository().CheckTime) >= interval && len(backups.BeingRestored(r)) == 0
}

// recordOutcome records nothing about a call that the end of the term has cancelled.
func (t *Term) recordOutcome(ctx context.Context, fn func(*fsm.Tx)) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return t.record(ctx, fn)
}

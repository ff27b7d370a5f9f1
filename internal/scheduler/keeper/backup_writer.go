package keeper

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/providers"
)

// backupWriter adds backups to a repository that was just listed, and keeps that listing current.
type backupWriter struct {
	t          *Term
	repository providers.Repository
	catalog    backups.Catalog
	expired    []string
	// time is that of all its backups, so that a restore finds them together. People name it by its second.
	time time.Time
}

// save returns a whole snapshot that is no backup yet.
func (w *backupWriter) save(
	ctx context.Context, s backups.Snapshot, request providers.SaveRequest,
) (backups.Snapshot, error) {
	if w.time.IsZero() {
		w.time = w.t.Now().Std().Truncate(time.Second)
	}
	request.Time = w.time
	request.Tags = s.Tags()
	saved, err := w.repository.Save(ctx, request)
	if err != nil {
		return s, err
	}
	s.ID = saved.ID
	s.Time = autoscaling.TimeOf(request.Time)
	s.SizeBytes = saved.SizeBytes
	w.catalog = append(w.catalog, s)
	return s, nil
}

// commit makes a snapshot a backup.
func (w *backupWriter) commit(
	ctx context.Context, s backups.Snapshot, keep autoscaling.BackupKeep,
) (backups.Snapshot, error) {
	backup := w.catalog.Approve(s)
	if err := w.repository.Tag(ctx, s.ID, backup.GoodTags()); err != nil {
		return s, err
	}
	w.catalog[slices.IndexFunc(w.catalog, func(other backups.Snapshot) bool { return other.ID == s.ID })] = backup
	if backups.IsListed(w.t.State.View().Reader, w.t.Repository.ID()) { // until then, a volume may have its predecessor's key
		w.expired = append(w.expired, w.catalog.Expired(backup, keep)...)
	}
	return backup, nil
}

// removeOld removes what the new backups push out, and the cluster's snapshots that are no backups.
func (w *backupWriter) removeOld(ctx context.Context) error {
	inUse := w.catalog.InUse(w.t.State.View().Reader)
	old := slices.Concat(w.expired, w.catalog.Unfinished(w.t.Fence.Cluster))
	old = slices.DeleteFunc(old, func(id string) bool { return slices.Contains(inUse, id) })
	if len(old) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, maintenanceTimeout)
	defer cancel()
	return w.repository.Forget(ctx, old)
}

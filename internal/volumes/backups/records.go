package backups

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// RepositoryID returns the id of the repository that the records are about, or "".
func RepositoryID(r fsm.Reader) string {
	return cmp.Or(r.BackupRepository(), &autoscaling.BackupRepository{}).ID
}

// SetRepository records that the leader has another repository, or with "" none. Only releases outlast that.
func SetRepository(tx *fsm.Tx, id string) {
	for _, record := range slices.Collect(tx.BackupRecords()) {
		tx.ChangeBackupRecord(record.Key, func(b *autoscaling.BackupRecord) {
			*b = autoscaling.BackupRecord{Key: b.Key, Released: b.Released}
		})
	}
	if id == "" {
		tx.DeleteBackupRepository()
		return
	}
	tx.PutBackupRepository(&autoscaling.BackupRepository{ID: id})
}

func changeRepository(tx *fsm.Tx, change func(*autoscaling.BackupRepository)) {
	repository := *tx.BackupRepository()
	change(&repository)
	if repository != *tx.BackupRepository() {
		tx.PutBackupRepository(&repository)
	}
}

// RecordListing brings the records in step with the repository. After a failure they stay as they are.
func RecordListing(tx *fsm.Tx, c Catalog, failure error) {
	changeRepository(tx, func(b *autoscaling.BackupRepository) { b.Problem = problemOf(failure) })
	if failure != nil {
		return
	}
	backups := map[autoscaling.BackupKey]Catalog{}
	var keys []autoscaling.BackupKey
	for _, s := range c.Backups() {
		if backups[s.Key] == nil {
			keys = append(keys, s.Key)
		}
		backups[s.Key] = append(backups[s.Key], s)
	}
	for record := range tx.BackupRecords() {
		keys = append(keys, record.Key)
	}
	for _, key := range keys {
		recordKey(tx, key, backups[key])
	}
	if !tx.BackupRepository().Listed {
		changeRepository(tx, func(b *autoscaling.BackupRepository) {
			b.Listed = true
			b.CheckTime = tx.Now()
		})
		lifecycle.RecheckLaunches(tx, "")
	}
}

func recordKey(tx *fsm.Tx, key autoscaling.BackupKey, backups Catalog) {
	own := backups.By(string(tx.Cluster().ID))
	tx.ChangeBackupRecord(key, func(b *autoscaling.BackupRecord) {
		b.Newest = backups.Newest().BackupSummary
		b.SaveTime = own.Newest().Time
		b.Shrunk = own.shrunk().BackupSummary
		b.Released = b.Released && len(backups) > 0
	})
}

// RecordStateBackup records an attempt to save the state.
func RecordStateBackup(tx *fsm.Tx, failure error) {
	tx.ChangeBackupRecord(StateKey, func(b *autoscaling.BackupRecord) {
		b.RunTime = tx.Now()
		b.Failure = problemOf(failure)
	})
}

// RecordCheck records a check of the repository.
func RecordCheck(tx *fsm.Tx, failure error) {
	changeRepository(tx, func(b *autoscaling.BackupRepository) {
		b.CheckTime = tx.Now()
		b.CheckProblem = problemOf(failure)
	})
}

func problemOf(failure error) note.Note {
	if failure == nil {
		return ""
	}
	return note.Text(failure.Error())
}

// IsListed reports whether the records have the backups of the repository with this id.
func IsListed(r fsm.Reader, repository string) bool {
	return RepositoryID(r) == repository && r.BackupRepository().Listed
}

// HasUnrecorded reports whether a volume has got its first backup since the last listing, as from another cluster.
func (c Catalog) HasUnrecorded(r fsm.Reader) bool {
	return slices.ContainsFunc(c, func(s Snapshot) bool {
		isOfVolume := s.Good && s.Key != StateKey
		return isOfVolume && r.BackupRecord(s.Key).Newest.Time == 0
	})
}

// IsAwaited reports whether the record's volume must not be created empty.
func IsAwaited(b autoscaling.BackupRecord) bool { return b.Newest.Time != 0 && !b.Released }

// ObstacleToCreate returns why the group must not create the key's volume, or "". repository is the id of the leader's,
// which the state may not have yet.
func ObstacleToCreate(r fsm.Reader, repository string, g *autoscaling.Group, key autoscaling.BackupKey) note.Note {
	record := r.BackupRecord(key)
	group := g.ID + " -n " + g.Namespace
	switch {
	case IsListed(r, repository) && IsAwaited(record):
		return note.VolumeHasBackup(key.String(), g.Namespace, group)
	case IsListed(r, repository), record.Released, r.BackupRecord(PathKey(g.Namespace, g.ID, "")).Released:
		return ""
	}
	return note.BackupsNotListed(key.String(), cmp.Or(r.BackupRepository(), &autoscaling.BackupRepository{}).Problem, group)
}

// ReleaseGroup lets a group start beside its backups, and reports whether it may have any. A group that has no
// configuration yet, or does not exist, has those that a group of its name has saved.
func ReleaseGroup(tx *fsm.Tx, namespace, id string) bool {
	var versions []*autoscaling.ConfigurationVersion
	g := tx.GroupByID(namespace, id)
	if g != nil {
		versions = lifecycle.VersionsInUse(tx.Reader, g)
	}
	var keys []autoscaling.BackupKey
	for record := range tx.BackupRecords() {
		isMounted := slices.ContainsFunc(versions, func(v *autoscaling.ConfigurationVersion) bool {
			mounts, _ := v.Mounts(record.Key.Volume)
			return mounts
		})
		isOfGroup := isMounted || record.Newest.Group == id
		if isOfGroup && record.Key.Namespace == namespace && record.Newest.Time != 0 {
			keys = append(keys, record.Key)
		}
	}
	if repository := tx.BackupRepository(); g != nil && repository != nil && !repository.Listed {
		keys = append(keys, PathKey(namespace, id, ""))
	}
	release(tx, keys)
	return len(keys) > 0
}

// ReleaseDeleted lets groups start without a volume that a person has deleted.
func ReleaseDeleted(tx *fsm.Tx, namespace, volume string, mount autoscaling.VolumeMount) {
	if tx.BackupRepository() == nil {
		return
	}
	keys := []autoscaling.BackupKey{NameKey(namespace, volume)}
	others := slices.Collect(tx.VolumesMountedBy(mount.Namespace, mount.Group))
	hasSuccessor := slices.ContainsFunc(others, func(home *autoscaling.VolumeHome) bool { return home.Mount == mount })
	if mount.Path != "" && !hasSuccessor {
		keys = append(keys, PathKey(mount.Namespace, mount.Group, mount.Path))
	}
	release(tx, keys)
}

func release(tx *fsm.Tx, keys []autoscaling.BackupKey) {
	for _, key := range keys {
		tx.ChangeBackupRecord(key, func(b *autoscaling.BackupRecord) { b.Released = true })
		lifecycle.RecheckLaunches(tx, key.Namespace)
	}
}

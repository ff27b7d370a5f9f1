package backups

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RepositoryID returns the id of the repository that the records are about, or "".
func RepositoryID(r fsm.Reader) string {
	return cmp.Or(r.BackupRepository(), &autoscaling.BackupRepository{}).ID
}

// SetRepository records that the leader has another repository, or with "" none. It may be the same one at a new
// address. So releases and deletions outlast that, and so does the protection of the last backup that has restored.
func SetRepository(tx *fsm.Tx, id string) {
	for _, record := range slices.Collect(tx.BackupRecords()) {
		tx.ChangeBackupRecord(record.Key, func(b *autoscaling.BackupRecord) {
			*b = autoscaling.BackupRecord{Key: b.Key, Released: b.Released, DeleteTime: b.DeleteTime}
			b.Trial.Passed = record.Trial.Passed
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
	for _, s := range c.Filed(tx.Reader, tx.Now()).Backups() {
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
		separateNamesakes(tx)
		lifecycle.RecheckLaunches(tx, "")
	}
}

func recordKey(tx *fsm.Tx, key autoscaling.BackupKey, backups Catalog) {
	own := backups.By(string(tx.Cluster().ID)).Current()
	tx.ChangeBackupRecord(key, func(b *autoscaling.BackupRecord) {
		b.Newest = backups.Newest().summary()
		b.SaveTime = own.until(tx.Now().Add(clockTolerance)).Newest().Time
		b.Shrunk = own.shrunk().summary()
		b.Released = b.Released && len(backups) > 0
	})
}

// summary returns what the state records of the backup.
func (s Snapshot) summary() autoscaling.BackupSummary {
	s.Former = s.isDisowned
	return s.BackupSummary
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

// HasUnrecorded reports whether a volume has got its first backup since the last listing, as from another cluster, or its
// first after the deletion of its namespace.
func (c Catalog) HasUnrecorded(r fsm.Reader) bool {
	return slices.ContainsFunc(c.Filed(r, c.Newest().Time), func(s Snapshot) bool {
		isOfVolume := s.Good && s.Key != StateKey
		record := r.BackupRecord(s.Key)
		isCurrentAgain := !s.Former && s.Time > record.Newest.Time && isFormer(r, record)
		isFirst := record.Newest.Time == 0 || isCurrentAgain
		return isOfVolume && isFirst
	})
}

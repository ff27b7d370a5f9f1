package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

var backupRecords = flat(
	func(st *state) *table[string, *autoscaling.BackupRecord] { return &st.backups },
	func(b *autoscaling.BackupRecord) key { return backupKey(b.Key) },
)

// backupKey joins the parts with spaces, because the log has a key as two lines of text. A space sorts before all
// characters of a name.
func backupKey(k autoscaling.BackupKey) key {
	return key{a: k.Namespace + " " + k.Volume, b: k.Group + " " + k.Path}
}

// BackupRecord returns a copy of the key's record, or one with only the key.
func (r Reader) BackupRecord(k autoscaling.BackupKey) autoscaling.BackupRecord {
	id := backupKey(k)
	if b, found := r.st.backups.get(id.name()); found {
		return *b
	}
	return autoscaling.BackupRecord{Key: k}
}

// BackupRecords returns all records that have more than their key, by key.
func (r Reader) BackupRecords() iter.Seq[*autoscaling.BackupRecord] {
	return func(yield func(*autoscaling.BackupRecord) bool) {
		for b := range backupRecords.all(r.st) {
			if !hasOnlyKey(b) && !yield(b) {
				return
			}
		}
	}
}

func hasOnlyKey(b *autoscaling.BackupRecord) bool { return *b == autoscaling.BackupRecord{Key: b.Key} }

// ChangeBackupRecord writes the record if the change has an effect. One that has only its key is deleted.
func (tx *Tx) ChangeBackupRecord(k autoscaling.BackupKey, change func(*autoscaling.BackupRecord)) {
	b := tx.BackupRecord(k)
	change(&b)
	switch {
	case b == tx.BackupRecord(k):
	case hasOnlyKey(&b):
		tx.delete(kindBackup, backupKey(k))
	default:
		tx.put(kindBackup, &b)
	}
}

const repositoryKey = "repository"

var backupRepositories = flat(
	func(st *state) *table[string, *autoscaling.BackupRepository] { return &st.repositories },
	func(*autoscaling.BackupRepository) key { return key{a: repositoryKey} },
)

// BackupRepository returns nil if the cluster has none.
func (r Reader) BackupRepository() *autoscaling.BackupRepository {
	b, _ := r.st.repositories.get(repositoryKey)
	return b
}

func (tx *Tx) PutBackupRepository(b *autoscaling.BackupRepository) { tx.put(kindRepository, b) }

func (tx *Tx) DeleteBackupRepository() { tx.delete(kindRepository, key{a: repositoryKey}) }

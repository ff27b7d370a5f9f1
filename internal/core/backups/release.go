package backups

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// ReleaseGroup lets a group start beside its backups, and reports whether it may have any. A group that has no
// configuration yet, or does not exist, has those that a group of its name has saved.
func ReleaseGroup(tx *fsm.Tx, namespace, id string) bool {
	var keys []autoscaling.BackupKey
	x := IndexOf(tx.Reader, namespace)
	g := tx.GroupByID(namespace, id)
	isConfigured := g != nil && assess.ConfigurationOf(tx.Reader, g) != nil
	hasSaved := false
	for _, record := range x.records {
		if record.Newest.Group != id || record.Newest.Former {
			continue
		}
		hasSaved = true
		// The group may only have taken over the name. Of the volumes in use, it gives up those that it needs itself.
		outer := cmp.Or(record.Newest.Below, record.Newest.Volume)
		mayBeOfAnother := isConfigured && !g.Shares(outer) && x.isFollowed(outer)
		if !mayBeOfAnother {
			keys = append(keys, record.Key)
		}
	}
	if g != nil {
		keys = append(keys, neededKeys(tx.Reader, g)...)
	}
	release(tx, keys)
	return hasSaved || len(keys) > 0
}

func neededKeys(r fsm.Reader, g *autoscaling.Group) (keys []autoscaling.BackupKey) {
	repository := r.BackupRepository()
	isListed := repository != nil && repository.Listed
	if repository != nil && !isListed {
		keys = append(keys, PathKey(g.Namespace, g.ID, ""))
	}
	x := IndexOf(r, g.Namespace)
	for _, version := range storage.VersionsInUse(r, g) {
		for _, n := range Needs(r, g, version) {
			for _, record := range x.find(n.Volume) {
				if !record.Newest.Former {
					keys = append(keys, record.Key)
				}
			}
			if mayHaveBackup := !isListed && n.hasID(); mayHaveBackup {
				keys = append(keys, n.Key)
			}
		}
	}
	return keys
}

// ReleaseDeleted lets groups start without a volume that a person has deleted. was is its last record, and may be nil.
func ReleaseDeleted(tx *fsm.Tx, namespace, volume string, was *autoscaling.VolumeHome) {
	deleted := cmp.Or(was, &autoscaling.VolumeHome{Name: volume})
	if tx.BackupRepository() == nil && deleted.ID == "" {
		return
	}
	keys := []autoscaling.BackupKey{NameKey(namespace, volume)}
	x := IndexOf(tx.Reader, cmp.Or(deleted.Mount.Namespace, namespace))
	if key, hasID := keyOf(x.namespace, deleted.ID); hasID { // the repository may not be listed yet
		keys = append(keys, key)
	}
	for _, record := range x.records {
		if isHomeOf(deleted, record) && x.holder(record) == nil {
			keys = append(keys, record.Key)
		}
	}
	release(tx, keys)
}

func release(tx *fsm.Tx, keys []autoscaling.BackupKey) {
	for _, key := range keys {
		tx.ChangeBackupRecord(key, func(b *autoscaling.BackupRecord) { b.Released = true })
		lifecycle.RecheckLaunches(tx, key.Namespace)
	}
}

// Reclaim makes groups wait for the restore of released volumes again.
func Reclaim(tx *fsm.Tx, namespace string, ids []string, isAdmin bool) error {
	x := IndexOf(tx.Reader, namespace)
	for _, id := range ids {
		n := slices.IndexFunc(x.records, func(b autoscaling.BackupRecord) bool { return IDOf(b.Key) == id })
		if n < 0 || !x.MayReclaim(x.records[n], isAdmin) {
			return autoscaling.Errorf(autoscaling.NotFound, "namespace %s has no backup of a volume with the id %q", namespace, id)
		}
		if x.records[n].Newest.Former {
			setDeletion(tx, lastDeletion(namespace), 0)
		}
		tx.ChangeBackupRecord(x.records[n].Key, func(b *autoscaling.BackupRecord) { b.Released = false })
	}
	return nil
}

// MayReclaim reports false for a backup from before the deletion of its namespace, unless an admin of the cluster can
// still undo that. The namespace's first later backup makes the deletion final.
func (x Index) MayReclaim(b autoscaling.BackupRecord, isAdmin bool) bool {
	hasLater := slices.ContainsFunc(x.records, func(other autoscaling.BackupRecord) bool { return !other.Newest.Former })
	isByOtherCluster := x.r.BackupRecord(b.Key).Newest.Former
	canUndo := isAdmin && !hasLater && !isByOtherCluster
	return !b.Newest.Former || canUndo
}

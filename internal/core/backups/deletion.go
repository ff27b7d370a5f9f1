package backups

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// A backup is a former one if its namespace has been deleted since. The records outlast a restore of the state, which may
// bring back any earlier namespace of the name. So each deletion leads to the one before it, and their effect is worked
// out when a record is read. A stored Former tells only of the deletion by another cluster.

// HasHadData reports whether a namespace without groups has had a volume. Otherwise its deletion says nothing about the
// backups of its name: an apply that is refused because of them deletes the namespace that it has just created.
func HasHadData(r fsm.Reader, n *autoscaling.Namespace) bool {
	if last := r.BackupRecord(lastUse(n.ID)).DeleteTime; last != 0 && last >= n.CreateTime {
		return true
	}
	for _, record := range IndexOf(r, n.ID).records {
		if record.SaveTime >= n.CreateTime {
			return true
		}
	}
	// Its groups may have been deleted before state level 6.
	isNew := func(g *autoscaling.Group) bool { return g.CreateTime >= n.CreateTime }
	isOwn := func(owner *autoscaling.VolumeOwner) bool { return owner.Namespace == n.ID }
	mayHaveRun := r.BackupRepository() == nil || slices.ContainsFunc(slices.Collect(r.DeletedGroups(n.ID, "")), isNew)
	return mayHaveRun && slices.ContainsFunc(slices.Collect(r.VolumeOwners()), isOwn)
}

// RecordGroupDeletion remembers for HasHadData that the group has had a volume. Its own record expires, and those of its
// volumes may go, or pass to another namespace.
func RecordGroupDeletion(tx *fsm.Tx, g *autoscaling.Group) {
	isOwn := func(owner *autoscaling.VolumeOwner) bool { return owner.Is(g) }
	hasNamed := slices.ContainsFunc(slices.Collect(tx.VolumeOwners()), isOwn)
	hasKept := len(slices.Collect(tx.VolumesMountedBy(g.Namespace, g.ID))) > 0
	if hasNamed || hasKept {
		setDeletion(tx, lastUse(g.Namespace), tx.Now())
	}
}

// lastUse returns a key that no volume has.
func lastUse(namespace string) autoscaling.BackupKey { return NameKey(namespace, "@group") }

// RecordDeletion keeps the backups of a namespace from the next one of its name.
func RecordDeletion(tx *fsm.Tx, namespace string) {
	previous := tx.BackupRecord(lastDeletion(namespace)).DeleteTime
	if previous < tx.Now() {
		setDeletion(tx, deletionBefore(namespace, tx.Now()), previous)
		setDeletion(tx, lastDeletion(namespace), tx.Now())
	}
}

func lastDeletion(namespace string) autoscaling.BackupKey { return NameKey(namespace, "") }

// deletionBefore returns a key that no volume has.
func deletionBefore(namespace string, next autoscaling.Time) autoscaling.BackupKey {
	return NameKey(namespace, fmt.Sprintf("@%d", next))
}

func setDeletion(tx *fsm.Tx, key autoscaling.BackupKey, at autoscaling.Time) {
	tx.ChangeBackupRecord(key, func(b *autoscaling.BackupRecord) { b.DeleteTime = at })
}

// deleteTime returns until when backups are those of an earlier namespace of the name, or 0.
func deleteTime(r fsm.Reader, namespace string) autoscaling.Time {
	deleted := r.BackupRecord(lastDeletion(namespace)).DeleteTime
	present := r.Namespace(namespace)
	for present != nil && deleted > present.CreateTime { // ends, because each leads to an earlier one
		deleted = r.BackupRecord(deletionBefore(namespace, deleted)).DeleteTime
	}
	return deleted
}

// isFormer reports whether the newest backup of a stored record is that of an earlier namespace.
func isFormer(r fsm.Reader, b autoscaling.BackupRecord) bool {
	return b.Newest.Former || b.Newest.Time <= deleteTime(r, b.Key.Namespace)
}

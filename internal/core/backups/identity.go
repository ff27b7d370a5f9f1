package backups

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// Backups are filed under a volume's id, which is in its record and in the tags of its snapshots. A snapshot without an
// id is filed under the name that its volume had, and that name becomes the volume's id. So an id is a key as text.

// StateKey is that of the backups of the state.
var StateKey autoscaling.BackupKey

// NameKey returns the key of a volume without an id that groups name.
func NameKey(namespace, volume string) autoscaling.BackupKey {
	return autoscaling.BackupKey{Namespace: namespace, Volume: volume}
}

// PathKey returns the key of a volume without an id that a group gets without naming it.
func PathKey(namespace, group, path string) autoscaling.BackupKey {
	return autoscaling.BackupKey{Namespace: namespace, Group: group, Path: path}
}

// IDOf returns the id of the volume whose backups have the key.
func IDOf(key autoscaling.BackupKey) string {
	if key.Path != "" {
		return key.Namespace + "/" + key.Group + ":" + key.Path
	}
	return key.Namespace + "/" + key.Volume
}

// keyOf reverses IDOf. It reports false unless the id is one of that namespace.
func keyOf(namespace, id string) (autoscaling.BackupKey, bool) {
	name, isOwn := strings.CutPrefix(id, namespace+"/")
	if group, target, hasPath := strings.Cut(name, ":"); hasPath {
		return PathKey(namespace, group, target), isOwn && target != ""
	}
	return NameKey(namespace, name), isOwn && name != ""
}

func (v Volume) nameKey() autoscaling.BackupKey {
	if v.IsUnnamed {
		return PathKey(v.Group.Namespace, v.Group.ID, v.Path)
	}
	return NameKey(v.Group.Namespace, v.Name)
}

func (v Volume) withKey() Volume {
	v.Key = v.nameKey()
	if v.Home == nil {
		return v
	}
	if key, hasID := keyOf(v.Group.Namespace, v.Home.ID); hasID {
		v.Key = key
	}
	return v
}

func (v Volume) hasID() bool { return v.Home != nil && v.Home.ID == IDOf(v.Key) }

// unidentified returns the saved volumes that can get an id now. One that two namespaces save has the id of one.
func unidentified(r fsm.Reader, saved []Volume) (found []Volume) {
	if repository := r.BackupRepository(); repository == nil || !repository.Listed {
		return nil
	}
	isIdentified := map[*autoscaling.VolumeHome]bool{}
	for _, v := range saved {
		isIdentified[v.Home] = isIdentified[v.Home] || v.hasID()
	}
	for _, v := range saved {
		if !isIdentified[v.Home] && v.Home.Move == nil && assess.RunningBackup(r, v.Group) == nil {
			found = append(found, v)
		}
	}
	return found
}

// identify gives volumes their ids. No volume is created beside an awaited backup, so one that has its names is the
// volume of that backup: after an upgrade, or in a new cluster on old hosts. Any other one starts a line of its own.
func identify(tx *fsm.Tx) {
	for _, v := range unidentified(tx.Reader, savedVolumes(tx.Reader)) {
		x := IndexOf(tx.Reader, v.Group.Namespace)
		record := x.recordOf(v)
		holder := x.holder(record)
		isOwn := holder == nil || holder.Name == v.Name
		hasNoBackupYet := record.Newest.Time == 0 && record.ScheduledSince != 0
		home := *v.Home
		home.ID = IDOf(record.Key)
		if continues := IsAwaited(record) || hasNoBackupYet; !continues || !isOwn {
			home.ID = newID(tx, v.Group.Namespace)
		}
		tx.PutVolumeHome(&home)
	}
}

func newID(tx *fsm.Tx, namespace string) string { return IDOf(NameKey(namespace, string(tx.NewUID()))) }

// separateNamesakes follows a repository's first listing, before which a volume may have started empty beside its
// backups. One that this cluster has saved would still have its id. So one that has only the names of such backups gets
// a new id, and cannot push them out.
func separateNamesakes(tx *fsm.Tx) {
	before := savedVolumes(tx.Reader)
	for _, record := range slices.Collect(tx.BackupRecords()) {
		if record.SaveTime == 0 || record.Key == StateKey {
			continue
		}
		for _, was := range slices.Collect(tx.VolumeHomes()) {
			if was.ID == "" && isHomeOf(was, *record) && admission.VolumeState(tx.Reader, was).HasData() {
				home := *was
				home.ID = newID(tx, record.Key.Namespace)
				tx.PutVolumeHome(&home)
			}
		}
	}
	for _, v := range before {
		v.updateJobKey(tx)
	}
}

// updateJobKey gives a backup that waits for its turn the key that the volume has now.
func (v Volume) updateJobKey(tx *fsm.Tx) {
	v.Home = tx.VolumeHome(v.Provider, v.Name)
	key := v.withKey().Key
	j := assess.RunningBackup(tx.Reader, v.Group)
	if j == nil || key == v.Key {
		return
	}
	_ = Run{Group: j.Group, ID: j.ID}.change(tx, func(b *autoscaling.BackupRun) { // one that has ended needs none
		if n := slices.Index(b.Keys, v.Key); n >= 0 {
			b.Keys = slices.Clone(b.Keys)
			b.Keys[n] = key
		}
	})
}

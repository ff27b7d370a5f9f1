package backups

import (
	"cmp"
	"path"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// Index finds the backups of a namespace's volumes by their names.
type Index struct {
	r         fsm.Reader
	namespace string
	records   []autoscaling.BackupRecord // of the volumes with a backup, in the order of their newest ones
	homes     []*autoscaling.VolumeHome  // of the volumes with data
}

// IndexOf returns the index of the last listing.
func IndexOf(r fsm.Reader, namespace string) Index {
	var records []autoscaling.BackupRecord
	for b := range r.BackupRecords() {
		if b.Key.Namespace == namespace && b.Newest.Time != 0 {
			record := *b
			record.Newest.Path = cmp.Or(b.Newest.Path, b.Key.Path)
			record.Newest.Former = isFormer(r, record)
			records = append(records, record)
		}
	}
	return newIndex(r, namespace, records)
}

// index returns that of the catalog, which may be newer than the state's.
func (c Catalog) index(r fsm.Reader, namespace string) Index {
	var records []autoscaling.BackupRecord
	for _, s := range c.In(namespace).newestOfEach() {
		record := r.BackupRecord(s.Key)
		record.Newest = s.BackupSummary
		records = append(records, record)
	}
	return newIndex(r, namespace, records)
}

func newIndex(r fsm.Reader, namespace string, records []autoscaling.BackupRecord) Index {
	slices.SortStableFunc(records, func(a, b autoscaling.BackupRecord) int { return cmp.Compare(a.Newest.Time, b.Newest.Time) })
	x := Index{r: r, namespace: namespace, records: records}
	for home := range r.VolumeHomes() {
		if admission.VolumeState(r, home).HasData() {
			x.homes = append(x.homes, home)
		}
	}
	return x
}

// find returns the volume's own record, and those of earlier volumes with one of its names.
func (x Index) find(v Volume) (found []autoscaling.BackupRecord) {
	hadName := map[string]bool{}
	hasTwin := x.hasSavedTwin(v)
	for _, b := range x.records {
		isOwn := v.hasID() && b.Key == v.Key
		isOfSharer := hasTwin && b.Newest.Group != v.Group.ID && b.Newest.Volume != v.Name
		isNamesake := x.hasNameOf(b, v) && !isOfSharer
		if isOwn || isNamesake {
			hadName[b.Newest.Volume] = true // without ids, one volume has a record for each name of its group
		}
	}
	for _, b := range x.records {
		if hadName[b.Newest.Volume] && !x.isOfAnother(b, v) {
			found = append(found, b)
		}
	}
	return found
}

// recordOf returns the record with the volume's data: its own, or else the newest with one of its names. It may have no
// backup.
func (x Index) recordOf(v Volume) autoscaling.BackupRecord {
	record := x.r.BackupRecord(v.Key)
	record.Newest = autoscaling.BackupSummary{}
	for _, b := range x.find(v) {
		if v.hasID() && b.Key == v.Key {
			return b
		}
		record = b
	}
	return record
}

// hasNameOf reports whether the provider would mount the record's volume in the place of the other one.
func (x Index) hasNameOf(b autoscaling.BackupRecord, v Volume) bool {
	was := b.Newest
	switch {
	case was.Volume == v.Name:
		return true
	case !v.IsUnnamed, was.Path == "", was.Left:
		return false
	case v.below != "" && was.Below == v.below && was.Within == v.within:
		return true
	case was.Path != v.Path:
		return false
	case was.Group == v.Group.ID:
		return was.Below == v.below || isTakenOut(was) || !x.isFollowed(was.Below)
	}
	// The group may have been renamed. A shared volume tells nothing about that, since any of its groups may have saved it.
	liesInOwn := was.Below == "" && !v.Group.Shares(v.below) && slices.Contains(x.LiesIn(was), v.below)
	return liesInOwn && !x.mayHaveBeenTwin(b, v.below)
}

// LiesIn returns the named volume in which a kept one lies. If its backup does not say, these are all that its group has
// saved last.
func (x Index) LiesIn(kept autoscaling.BackupSummary) (names []string) {
	switch {
	case kept.Path == "", kept.Left:
		return nil
	case kept.Below != "":
		return []string{kept.Below}
	}
	for _, b := range x.records {
		if b.Newest.Path == "" && b.Newest.Group == kept.Group {
			names = append(names, b.Newest.Volume)
		}
	}
	return names
}

func (x Index) isFollowed(volume string) bool {
	for g := range x.r.Groups(x.namespace) {
		if g.State != autoscaling.GroupDeleted && slices.Contains(g.FollowedVolumes(assess.ConfigurationOf(x.r, g)), volume) {
			return true
		}
	}
	return false
}

// holder returns the volume whose backups the record has, or nil.
func (x Index) holder(b autoscaling.BackupRecord) (namesake *autoscaling.VolumeHome) {
	id := IDOf(b.Key)
	for _, home := range x.homes {
		if home.ID == id {
			return home
		}
		if home.Name == b.Newest.Volume {
			namesake = home
		}
	}
	return namesake
}

// isOfAnother reports whether the record's volume is still in use, and is not this one.
func (x Index) isOfAnother(b autoscaling.BackupRecord, v Volume) bool {
	holder := x.holder(b)
	if holder == nil || holder.Name == v.Name || holder.Released {
		return false
	}
	// A group that only has the name of the last user takes nothing from those that have the volume around it.
	heir := storage.HeirOf(x.r, holder)
	liesInPlace := v.below != "" && holder.Below == v.below && b.Newest.Below == v.below && b.Newest.Within == v.within
	isNamesake := heir != nil && liesInPlace && !slices.Contains(heir.FollowedVolumes(assess.ConfigurationOf(x.r, heir)), v.below)
	hasHeir := heir != nil && !isNamesake
	return hasHeir || x.isFollowed(holder.Name)
}

// Newest returns one record for each name, as recordOf chooses it: that of a present volume, or else the newest.
func (x Index) Newest() (records []autoscaling.BackupRecord) {
	for n, b := range x.records {
		isNamesake := func(other autoscaling.BackupRecord) bool { return shareName(b.Newest, other.Newest) }
		isHeldNamesake := func(other autoscaling.BackupRecord) bool { return isNamesake(other) && x.isHeld(other) }
		hasSuccessor := slices.ContainsFunc(x.records[n+1:], isNamesake)
		switch {
		case slices.ContainsFunc(x.records[n+1:], isHeldNamesake):
		case x.isHeld(b):
			b.Newest.Left = b.Newest.Left && !hasSuccessor // a restore has brought it back in its successor's place
			records = append(records, b)
		case !hasSuccessor && !slices.ContainsFunc(x.records[:n], isHeldNamesake):
			records = append(records, b)
		}
	}
	return records
}

// isHeld reports whether a volume continues the record's backups.
func (x Index) isHeld(b autoscaling.BackupRecord) bool {
	holder := x.holder(b)
	return holder != nil && holder.ID == IDOf(b.Key) && !holder.Left && !b.Newest.Former
}

func shareName(a, b autoscaling.BackupSummary) bool {
	switch {
	case a.Volume == b.Volume:
		return true
	case a.Within != "" && b.Within != "" && !isTakenOut(a) && !isTakenOut(b):
		return a.Below == b.Below && a.Within == b.Within
	}
	return a.Path != "" && a.Group == b.Group && a.Path == b.Path
}

// isOutdated reports whether a kept volume's dump is that of an earlier image. A group dumps only one volume.
func (x Index) isOutdated(b autoscaling.BackupRecord) bool {
	for _, later := range slices.Backward(x.records) {
		if later.Newest.Method == autoscaling.BackupDump && later.Newest.Group == b.Newest.Group {
			return b.Newest.Method == autoscaling.BackupDump && later.Key != b.Key
		}
	}
	return false
}

// mounts returns the volumes of a group's version, which may be nil, and the kept ones of which only backups are left.
func (x Index) mounts(m mountReader, g *autoscaling.Group, version *autoscaling.ConfigurationVersion) mountSet {
	mounts := slices.DeleteFunc(m.of(g, version), func(v Volume) bool { // a borrower has only the backups that it has made
		return x.isBorrowed(v) && !isTakenOut(x.r.BackupRecord(v.Key).Newest)
	})
	for _, b := range x.records {
		if b.Newest.Path == "" || version == nil {
			continue
		}
		v := Volume{Provider: version.Template.Provider, Group: g, Path: b.Newest.Path, IsUnnamed: true, writes: true}
		if outer := version.MountPath(b.Newest.Below); outer != "" && !isOfTwin(b.Newest) {
			v.Path = path.Join(outer, b.Newest.Within)
		}
		if !MayKeep(g, version, v.Path) {
			continue
		}
		v = mounts.placed(v)
		v.writes = v.writes || b.Newest.Below == ""
		found := x.recordOf(v)
		v.Key = found.Key
		switch n := mounts.indexAt(v.Path); {
		case found.Newest.Time == 0:
		case n < 0:
			mounts = append(mounts, v)
		case x.displaces(found, mounts[n]):
			mounts[n] = v
		}
	}
	return mounts.withWrittenPaths()
}

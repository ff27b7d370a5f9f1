package backups

import (
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// unplacedBackups has the records of kept volumes that only a group and a path name. A backup from before 0.7.0 does not
// say whether it is a twin's. It may be if another group has saved another volume at the same path.
type unplacedBackups struct {
	r       fsm.Reader
	records []autoscaling.BackupRecord
}

func unplacedBackupsOf(r fsm.Reader) unplacedBackups {
	u := unplacedBackups{r: r}
	for b := range r.BackupRecords() {
		isFiledByPath := b.Key.Path != "" && b.Newest.Path != "" // below state level 6, no summary has a path
		if isFiledByPath && b.Newest.Within == "" && !b.Newest.Left && !isFormer(r, *b) {
			u.records = append(u.records, *b)
		}
	}
	return u
}

// mayLieIn reports false also for a record under a former name of its group.
func (u unplacedBackups) mayLieIn(b autoscaling.BackupRecord, outer string) bool {
	if b.Newest.Below != "" {
		return b.Newest.Below == outer
	}
	if g := u.r.GroupByID(b.Key.Namespace, b.Newest.Group); g != nil && !g.Shares(outer) {
		return false
	}
	return !u.hasLaterName(b)
}

func (u unplacedBackups) hasLaterName(b autoscaling.BackupRecord) bool {
	return slices.ContainsFunc(u.records, func(later autoscaling.BackupRecord) bool {
		return later.Newest.Volume == b.Newest.Volume && later.Newest.Time > b.Newest.Time
	})
}

// beside returns the records that may be of twins of this one's volume.
func (u unplacedBackups) beside(b autoscaling.BackupRecord, outer string) (found []autoscaling.BackupRecord) {
	for _, other := range u.records {
		hasPath := other.Key.Namespace == b.Key.Namespace && other.Key.Path == b.Key.Path
		isAnother := other.Newest.Volume != b.Newest.Volume && other.Newest.Group != b.Newest.Group
		if hasPath && isAnother && u.mayLieIn(other, outer) {
			found = append(found, other)
		}
	}
	return found
}

func (u unplacedBackups) haveTwinOf(home *autoscaling.VolumeHome) bool {
	g := u.r.GroupByID(home.Mount.Namespace, home.Mount.Group)
	return g != nil && g.Shares(home.Below) && slices.ContainsFunc(u.records, func(b autoscaling.BackupRecord) bool {
		return IDOf(b.Key) == home.ID && slices.ContainsFunc(u.beside(b, home.Below), IsAwaited)
	})
}

// mayHaveBeenTwin is for a volume that is not shared now. It may have been, unless its backup has stopped its only writer,
// or the other groups have had named volumes of their own.
func (x Index) mayHaveBeenTwin(b autoscaling.BackupRecord, outer string) bool {
	saved := x.r.BackupRecord(NameKey(x.namespace, outer)).Newest
	mayHaveShared := func(other autoscaling.BackupRecord) bool { return IsAwaited(other) && len(x.LiesIn(other.Newest)) == 0 }
	isOfSaver := saved.Group == b.Newest.Group && saved.Method != autoscaling.BackupStop
	return isOfSaver && slices.ContainsFunc(unplacedBackupsOf(x.r).beside(b, outer), mayHaveShared)
}

// unplacedFor returns the awaited backups from before 0.7.0 of which one may be the group's under another name. While the
// group of each exists, it returns none.
func (x Index) unplacedFor(g *autoscaling.Group, outer Volume, declares func(path string) bool) (twins []autoscaling.BackupRecord) {
	u := unplacedBackupsOf(x.r)
	lacksGroup := false
	for _, b := range u.records {
		isInside := b.Key.Namespace == g.Namespace && strings.HasPrefix(b.Key.Path, outer.Path+"/")
		if !isInside || !IsAwaited(b) || !u.mayLieIn(b, outer.Name) {
			continue
		}
		beside := u.beside(b, outer.Name)
		isInDoubt := len(beside) > 0
		if !g.Shares(outer.Name) {
			wasTwin := func(one autoscaling.BackupRecord) bool { return x.mayHaveBeenTwin(one, outer.Name) }
			isInDoubt = !x.hasKeptIn(outer.Name) && slices.ContainsFunc(append(beside, b), wasTwin)
		}
		if !isInDoubt {
			continue
		}
		lacksGroup = lacksGroup || u.r.GroupByID(g.Namespace, b.Newest.Group) == nil
		if !isOfTwin(b.Newest) {
			twins = append(twins, b)
		}
	}
	if !lacksGroup {
		return nil
	}
	return slices.DeleteFunc(twins, func(b autoscaling.BackupRecord) bool { return !declares(b.Key.Path) })
}

// UnplacedNeeds returns the kept volumes that other groups have saved before 0.7.0, and that may belong where the needs
// have none. An empty one there would take their place for all sharers.
func UnplacedNeeds(r fsm.Reader, g *autoscaling.Group, version *autoscaling.ConfigurationVersion, needs []Need) (found []Need) {
	var mounts mountSet
	for _, n := range needs {
		if n.Path != "" {
			mounts = append(mounts, n.Volume)
		}
	}
	u := unplacedBackupsOf(r)
	for _, b := range u.records {
		isUnplaced := b.Key.Namespace == g.Namespace && b.Newest.Below == ""
		if !isUnplaced || mounts.indexAt(b.Key.Path) >= 0 || !MayKeep(g, version, b.Key.Path) {
			continue
		}
		x := IndexOf(r, g.Namespace)
		v := mounts.placed(Volume{Group: g, Path: b.Key.Path, IsUnnamed: true})
		if v.below != "" && !u.belongsOutside(b, v.below) && !u.hasLaterName(b) && !x.isOutdated(b) {
			found = append(found, Need{Volume: v, Record: b, Homes: x.homesOf(b), isUnplaced: true})
		}
	}
	return found
}

// belongsOutside reports whether the record's group has a place for it apart from the outer volume. A group that could
// not have kept it has only taken over the name.
func (u unplacedBackups) belongsOutside(b autoscaling.BackupRecord, outer string) bool {
	g := u.r.GroupByID(b.Key.Namespace, b.Newest.Group)
	if g == nil || g.Shares(outer) {
		return false
	}
	return g.Exclusive || MayKeep(g, lifecycle.ConfigurationOf(u.r, g), b.Key.Path)
}

func (n Need) describeUnplaced() note.Note {
	return note.Text(fmt.Sprintf("group %s has a backup of %s, which may belong in volume %s: run `asctl apply --restore` "+
		"with the service under that name, and rename it afterwards; or start empty with `asctl group release-volume %[1]s -n %[4]s`",
		n.Record.Newest.Group, n.Path, n.below, n.Group.Namespace))
}

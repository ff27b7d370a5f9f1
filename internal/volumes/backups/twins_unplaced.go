package backups

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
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
	if g := u.ownerOf(b); g != nil && !g.Shares(outer) {
		return false
	}
	return !hasLaterName(u.records, b)
}

// ownerOf returns the group of the record's name if that has the saved volume itself, or a named one around its path.
func (u unplacedBackups) ownerOf(b autoscaling.BackupRecord) *autoscaling.Group {
	g := u.r.GroupByID(b.Key.Namespace, b.Newest.Group)
	if g == nil {
		return nil
	}
	version := lifecycle.ConfigurationOf(u.r, g)
	for _, v := range lifecycle.FollowedVolumes(u.r, g, version, "") {
		outer := version.MountPath(v.Name)
		isAround := outer != "" && strings.HasPrefix(b.Key.Path, outer+"/")
		if isAround || v.Name == b.Newest.Volume {
			return g
		}
	}
	return nil
}

func hasLaterName(records []autoscaling.BackupRecord, b autoscaling.BackupRecord) bool {
	return slices.ContainsFunc(records, func(later autoscaling.BackupRecord) bool {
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
	isShared := false
	for g := range u.r.Groups(home.Mount.Namespace) {
		if g.State != autoscaling.GroupDeleted && g.Shares(home.Below) {
			isShared = true
		}
	}
	return isShared && slices.ContainsFunc(u.records, func(b autoscaling.BackupRecord) bool {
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
		lacksGroup = lacksGroup || u.ownerOf(b) == nil
		if !isOfTwin(b.Newest) {
			twins = append(twins, b)
		}
	}
	if !lacksGroup {
		return nil
	}
	return slices.DeleteFunc(twins, func(b autoscaling.BackupRecord) bool { return !declares(b.Key.Path) })
}

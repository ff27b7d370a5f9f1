package backups

import (
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// Twins are kept volumes of several groups at one place in a shared volume. Sharers that started together before 0.7.0
// have them. The place cannot name a twin, so its backups omit Within, and only its group and path find them.

func isOfTwin(b autoscaling.BackupSummary) bool {
	lacksPlace := b.Within == "" || isTakenOut(b)
	return b.Below != "" && lacksPlace
}

func isAwaitedTwin(b autoscaling.BackupRecord) bool {
	return isOfTwin(b.Newest) && !b.Newest.Left && IsAwaited(b)
}

// isTwin reports whether another group has a volume, or an awaited backup, in the place of this one.
func (m mountReader) isTwin(home *autoscaling.VolumeHome) bool {
	if home == nil || home.Left || home.Below == "" {
		return false
	}
	contested := m.claims.contested(NameKey(home.Mount.Namespace, home.Below))
	hasRival := slices.ContainsFunc(contested, func(b autoscaling.BackupRecord) bool {
		return b.Newest.Path == home.Mount.Path && IDOf(b.Key) != home.ID
	})
	return hasRival || slices.ContainsFunc(m.inner[home.Below], func(other *autoscaling.VolumeHome) bool {
		isBeside := other.Store == home.Store && other.Mount.Namespace == home.Mount.Namespace
		pathsAgree := home.Within != "" || other.Mount.Path == home.Mount.Path
		hasPlace := other.Within == home.Within && pathsAgree
		return isBeside && hasPlace && other.Mount.Group != home.Mount.Group && !other.Left && !other.Released
	})
}

// twinsIn returns the ids of the saved twins in a volume. One counts until a person gives it up, also without its group.
func (m mountReader) twinsIn(outer Volume) (ids []string) {
	for _, b := range m.claims.knownTwins(NameKey(outer.Key.Namespace, outer.Name)) {
		ids = append(ids, IDOf(b.Key))
	}
	return ids
}

// mayBeRenamed reports whether the group may be any twin's under another name. It gets none, or it would save and restore
// that one as its own.
func mayBeRenamed(r fsm.Reader, g *autoscaling.Group) bool {
	return g.Exclusive && !g.IsTask() && storage.LastServed(r, g) == nil
}

// hasSavedTwin reports whether the volume's group has saved a twin at its path.
func (x Index) hasSavedTwin(v Volume) bool {
	return slices.ContainsFunc(x.records, func(b autoscaling.BackupRecord) bool { return isAwaitedTwin(b) && x.hasNameOf(b, v) })
}

// mayHaveBeenTwin is for a volume that is not shared now. It may have been, unless its backup has stopped its only writer,
// or the other groups have had named volumes of their own.
func (x Index) mayHaveBeenTwin(b autoscaling.BackupRecord, outer string) bool {
	key := NameKey(x.namespace, outer)
	isAsOld := func(name string) bool { return x.r.BackupRecord(NameKey(x.namespace, name)).Newest.Time != 0 }
	mayHaveShared := func(other autoscaling.BackupRecord) bool {
		return areRivals(b, other) && !slices.ContainsFunc(x.LiesIn(other.Newest), isAsOld)
	}
	return x.r.BackupRecord(key).Newest.Method != autoscaling.BackupStop && slices.ContainsFunc(claimsOf(x.r).on(key), mayHaveShared)
}

// displaces reports whether a group needs the record's volume, though it would get another group's at that path.
func (x Index) displaces(own autoscaling.BackupRecord, present Volume) bool {
	isOfOther := present.IsUnnamed && present.Home != nil && present.Home.Mount.Group != present.Group.ID
	if !isOfOther || own.Key == present.Key || own.Newest.Volume == present.Name || own.Newest.Group != present.Group.ID {
		return false
	}
	// Backups from before 0.7.0 tell of no twin. Their groups get one by one what they would get in a single restore.
	source := x.r.BackupRecord(present.Key).Newest
	isJustRestored := source.Time != 0 && source.Within == "" && source.Volume != present.Name
	mayHaveTwin := isJustRestored || isOfTwin(source)
	mayBeTwin := own.Newest.Below == "" && IsAwaited(own) && mayHaveTwin && source.Volume != own.Newest.Volume
	return isAwaitedTwin(own) || mayBeTwin
}

// ObstacleAmongTwins returns why a group that has none of the twins in its volumes must not start, or "". Unless it may
// be renamed, it only waits until there is one. declares tells the paths of its image.
func ObstacleAmongTwins(r fsm.Reader, g *autoscaling.Group, needs []Need, isJob bool, declares func(path string) bool) note.Note {
	x := IndexOf(r, g.Namespace)
	isNew := !isJob && mayBeRenamed(r, g)
	c := claimsOf(r)
	for _, outer := range needs {
		if outer.Name == "" || outer.Path == "" {
			continue
		}
		key := NameKey(g.Namespace, outer.Name)
		twins := slices.DeleteFunc(c.contested(key), func(b autoscaling.BackupRecord) bool {
			if b.Newest.Below == outer.Name {
				return false
			}
			return !isNew || !strings.HasPrefix(b.Key.Path, outer.Path+"/") || !declares(b.Key.Path)
		})
		isOpen := func(b autoscaling.BackupRecord) bool {
			return b.Newest.Below == outer.Name || r.GroupByID(g.Namespace, b.Newest.Group) == nil || c.outsider(b, key) != nil
		}
		if !slices.ContainsFunc(twins, isOpen) {
			continue
		}
		isChoiceOpen := len(twins) > 1 || !x.isOfAnother(twins[0], Volume{})
		takesAny := !isNew || !isChoiceOpen
		if takesAny && x.hasKeptIn(outer.Name) {
			continue
		}
		settles := func(n Need) bool {
			owner := n.Record.Newest.Group
			if n.Home != nil {
				owner = n.Home.Mount.Group
			}
			isOwn := !n.IsUnnamed || owner == g.ID
			return strings.HasPrefix(n.Path, outer.Path+"/") && isOwn
		}
		if !slices.ContainsFunc(needs, settles) {
			return c.describe(g, outer.Name, twins)
		}
	}
	return ""
}

func (x Index) hasKeptIn(outer string) bool {
	return slices.ContainsFunc(x.homes, func(home *autoscaling.VolumeHome) bool { return home.Below == outer && !home.Left })
}

func (c claims) describe(g *autoscaling.Group, outer string, twins []autoscaling.BackupRecord) note.Note {
	var owners []string
	released := "GROUP"
	for _, b := range twins {
		owners = append(owners, b.Newest.Group+" at "+b.Newest.Path)
		if c.outsider(b, NameKey(g.Namespace, outer)) != nil {
			released = g.ID
		}
	}
	return note.Text(fmt.Sprintf("groups have their own kept volumes in %s (%s), and none is known to be that of %s: "+
		"restore them under these names, mount one by its name, or give one up with `asctl group release-volume %s -n %s`",
		outer, strings.Join(owners, ", "), g.ID, released, g.Namespace))
}

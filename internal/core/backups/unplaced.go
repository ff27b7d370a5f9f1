package backups

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// A kept volume's backup from before 0.7.0 has only a group's name and a path. Names are reused, so nothing that a group
// of that name does proves whose the backup is: no restore, no later backup and no release. It may belong in any named
// volume that was saved in those days, and no kept volume starts empty there.

// UnplacedNeeds returns the backups that may belong where the needs have no volume.
func UnplacedNeeds(r fsm.Reader, g *autoscaling.Group, version *autoscaling.ConfigurationVersion, needs []Need) (found []Need) {
	x := IndexOf(r, g.Namespace)
	savesNothing := g.BackupOrDefault().Method == autoscaling.BackupNone
	saved := slices.DeleteFunc(slices.Clone(needs), func(n Need) bool { return savesNothing && !g.Shares(n.Name) })
	for _, b := range x.records {
		if unplacedPath(b) == "" || hasLaterName(x.records, b) {
			continue
		}
		for _, outer := range saved {
			for _, within := range tails(unplacedPath(b)) { // its group may have mounted the outer volume elsewhere
				v := Volume{Group: g, Path: outer.Path + "/" + within, IsUnnamed: true, below: outer.Name, within: within}
				isTaken := slices.ContainsFunc(needs, func(n Need) bool {
					isOnlyReleased := n.Name == "" && n.Record.Key == b.Key && b.Released
					return n.Path == v.Path && !isOnlyReleased
				})
				if outer.IsUnnamed || outer.Path == "" || isTaken || !MayKeep(g, version, v.Path) {
					continue
				}
				if n, mayBelong := x.unplacedNeed(b, v, outer.Record); mayBelong {
					found = append(found, n)
				}
			}
		}
	}
	return found
}

// unplacedPath returns the path at which a group has saved the line without naming the volume around it, or "".
func unplacedPath(b autoscaling.BackupRecord) string {
	if isTakenOut(b.Newest) {
		return b.Newest.Path
	}
	return b.Key.Path
}

// tails returns b/c and c for /a/b/c.
func tails(path string) (all []string) {
	for n := 1; n < len(path); n++ {
		if path[n] == '/' {
			all = append(all, path[n+1:])
		}
	}
	return all
}

// unplacedNeed reports whether the backup may be that of the volume. A home of the need proves that it is not.
func (x Index) unplacedNeed(b autoscaling.BackupRecord, v Volume, outer autoscaling.BackupRecord) (Need, bool) {
	n := Need{Volume: v, Record: b, Homes: x.homesOf(b), isUnplaced: true}
	if outer.Released || b.Newest.Below == v.below {
		return n, false
	}
	if isAsOld := IsAwaited(outer) && outer.Key == NameKey(x.namespace, v.below); !isAsOld {
		lacksOuter := b.Newest.Below == "" || isTakenOut(b.Newest)
		isUnclaimed := lacksOuter && !n.isNameTaken(x.r)
		return n, isUnclaimed && v.Path == unplacedPath(b) // the outer volume's own backups may have failed
	}
	// The only proof: the group has run since the backup, and the very volume that was saved lies elsewhere.
	last := storage.LastServed(x.r, v.Group)
	hasRunSince := last != nil && cmp.Or(last.EndTime, b.Newest.Time) >= b.Newest.Time
	n.Homes = slices.DeleteFunc(n.Homes, func(home *autoscaling.VolumeHome) bool {
		return !hasRunSince || home.Name != b.Newest.Volume
	})
	n.Record.Released = b.Released && !n.isNameTaken(x.r)
	return n, true
}

// isNameTaken reports whether another group without the outer volume has the name in the backup.
func (n Need) isNameTaken(r fsm.Reader) bool {
	g := r.GroupByID(n.Group.Namespace, n.Record.Newest.Group)
	return g != nil && g.UID != n.Group.UID && !g.Shares(n.below)
}

func (n Need) describeUnplaced(r fsm.Reader) note.Note {
	saved := n.Record.Newest
	remedy := "run `asctl apply --restore` with the service under that name, and rename it afterwards"
	released := saved.Group
	if n.isNameTaken(r) {
		remedy = fmt.Sprintf("that name may have been another service's, so mount a named volume at %s, and fill it with "+
			"`asctl volume restore %s --to %s/NAME --at TIME -n %[3]s`", n.Path, saved.Volume, n.Group.Namespace)
		released = n.Group.ID
	}
	return note.Text(fmt.Sprintf("group %s has a backup of %s, which may belong in volume %s: %s; "+
		"or start empty with `asctl group release-volume %s -n %s`", saved.Group, saved.Path, n.below, remedy, released, n.Group.Namespace))
}

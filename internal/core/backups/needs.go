package backups

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// Need is a volume that a group starts with, and what is known about its backups.
type Need struct {
	Volume
	Record autoscaling.BackupRecord
	// Homes say where its data is. Without any, no host is known to have it.
	Homes []*autoscaling.VolumeHome

	isOutdated bool
	isUnplaced bool // only a restore for the record's group fills it
}

// Needs returns the volumes of a group's version, which may be nil. They include those that the group mounts and does not
// follow: their writer would take an empty one for its data.
func Needs(r fsm.Reader, g *autoscaling.Group, version *autoscaling.ConfigurationVersion) (needs []Need) {
	if version == nil {
		return nil
	}
	x := IndexOf(r, g.Namespace)
	mounts := x.mounts(newMountReader(r), g, version)
	for _, v := range mounts {
		needs = append(needs, x.needOf(chooseSaver([]Volume{v})))
	}
	provider := version.Template.Provider
	for _, name := range slices.Sorted(maps.Keys(autoscaling.Volumes(version.Template.ProviderConfig))) {
		if !slices.ContainsFunc(mounts, func(v Volume) bool { return v.Name == name }) {
			v := Volume{Name: name, Provider: provider, Home: r.VolumeHome(provider, name), Group: g}
			needs = append(needs, x.needOf(v.withKey()))
		}
	}
	return needs
}

func (x Index) needOf(v Volume) Need {
	n := Need{Volume: v, Record: x.recordOf(v)}
	n.isOutdated = v.Name == "" && x.isOutdated(n.Record)
	switch {
	case admission.VolumeState(x.r, v.Home).HasData():
		n.Homes = []*autoscaling.VolumeHome{v.Home}
	case v.IsUnnamed:
		n.Homes = x.homesOf(n.Record)
	}
	return n
}

// IsAwaited reports whether the record's volume must not be created empty.
func IsAwaited(b autoscaling.BackupRecord) bool {
	return b.Newest.Time != 0 && !b.Released && !b.Newest.Former
}

// IsAwaited reports whether the group waits for a restore if the volume is missing. Old backups of a volume that is no
// longer saved are not its data. For a shared volume, one group cannot say so.
func (n Need) IsAwaited() bool {
	isUnsaved := n.Method == autoscaling.BackupNone && !n.Group.Shares(cmp.Or(n.below, n.Name))
	return IsAwaited(n.Record) && !isUnsaved
}

// ComesWithOuter reports whether the group gets a kept volume whatever its image declares.
func (n Need) ComesWithOuter() bool {
	return n.below != "" && n.Record.Newest.Below == n.below && !n.isOutdated
}

// ObstacleToCreate returns why the group must not create the volume, or "". repository is the id of the leader's, which
// the state may not have yet.
func (n Need) ObstacleToCreate(r fsm.Reader, repository string) note.Note {
	g := n.Group
	group := g.ID + " -n " + g.Namespace
	isReleased := n.Record.Released || r.BackupRecord(n.nameKey()).Released
	switch {
	case repository == "":
		return ""
	case IsListed(r, repository) && n.IsAwaited() && n.isUnplaced:
		return n.describeUnplaced(r)
	case IsListed(r, repository) && n.IsAwaited():
		return note.VolumeHasBackup(n.String(), g.Namespace, group)
	case IsListed(r, repository), isReleased, r.BackupRecord(PathKey(g.Namespace, g.ID, "")).Released:
		return ""
	}
	return note.BackupsNotListed(n.String(), cmp.Or(r.BackupRepository(), &autoscaling.BackupRepository{}).Problem, group)
}

// StartAnew returns the change that precedes the creation of an empty volume, or nil. The empty one must not have the id
// of the volume before it, whose backups it would push out.
func (n Need) StartAnew() func(*fsm.Tx) {
	startsUnsaved := IsAwaited(n.Record) && !n.IsAwaited()
	if !n.hasID() && !startsUnsaved {
		return nil
	}
	return func(tx *fsm.Tx) {
		if startsUnsaved {
			release(tx, []autoscaling.BackupKey{n.Record.Key})
		}
		if home := tx.VolumeHome(n.Provider, n.Name); home != nil {
			emptied := *home
			emptied.ID = ""
			tx.PutVolumeHome(&emptied)
		}
	}
}

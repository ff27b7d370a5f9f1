package backups

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// Volume is one that a group mounts and follows.
type Volume struct {
	Name     string // "" for a kept one that does not exist
	Key      autoscaling.BackupKey
	Provider string
	Home     *autoscaling.VolumeHome // nil: it has no record
	// Group saves it with Method, and has it at Path.
	Group  *autoscaling.Group
	Method autoscaling.BackupMethod
	Path   string
	// IsUnnamed is set if the group gets it without naming it.
	IsUnnamed bool
	// HasOtherWriter is set if another service writes it.
	HasOtherWriter bool

	below, within string // the named volume in which a kept one lies, and its path in that
	writes        bool
	isTwin        bool
	writtenPaths  []string // of all volumes of the group
	mounts        []Volume // the same volume in each group that has it
}

// String names the volume for people.
func (v Volume) String() string { return v.nameKey().String() }

// Volumes returns each volume of the namespace once, with the group that saves it. "" stands for all namespaces.
func Volumes(r fsm.Reader, namespace string) []Volume {
	return volumesBy(r, namespace, newMountReader(r).running)
}

// volumesBy is Volumes with the mounts that a function returns for each group.
func volumesBy(r fsm.Reader, namespace string, mountsOf func(*autoscaling.Group) []Volume) (all []Volume) {
	var names []autoscaling.BackupKey
	mounts := map[autoscaling.BackupKey][]Volume{}
	for g := range r.Groups(namespace) {
		isLeaving := g.State == autoscaling.GroupDeleting || g.State == autoscaling.GroupDeleted
		if !g.FollowsVolumes() || isLeaving {
			continue
		}
		for _, v := range mountsOf(g) {
			name := v.Key
			if v.Name != "" {
				name = NameKey(g.Namespace, v.Name)
			}
			if mounts[name] == nil {
				names = append(names, name)
			}
			mounts[name] = append(mounts[name], v)
		}
	}
	for _, name := range names {
		all = append(all, chooseSaver(mounts[name]))
	}
	for _, inner := range all {
		if inner.below != "" && inner.Method == autoscaling.BackupDump {
			saveOuterWith(inner, all)
		}
	}
	return all
}

// saveOuterWith lets the group that dumps a kept volume save the live copy of the one around it, so that one job has both.
func saveOuterWith(inner Volume, all []Volume) {
	for n, outer := range all {
		own := slices.IndexFunc(outer.mounts, func(m Volume) bool { return m.Group == inner.Group })
		if outer.Name == inner.below && outer.Method == autoscaling.BackupFiles && own >= 0 {
			all[n].Group = inner.Group
			all[n].Path = outer.mounts[own].Path
		}
	}
}

func savedVolumes(r fsm.Reader) []Volume {
	return slices.DeleteFunc(Volumes(r, ""), func(v Volume) bool { return !v.IsSaved(r) })
}

// chooseSaver returns the mount of one volume whose group saves it.
func chooseSaver(mounts []Volume) Volume {
	var described []volumes.Mount
	for _, v := range mounts {
		described = append(described, volumes.Mount{
			Group: v.Group.ID, Path: v.Path, Writes: v.writes && !v.Group.IsTask(),
			Exclusive: v.Group.Exclusive, Policy: v.Group.Backup, WrittenPaths: v.writtenPaths,
		})
	}
	choice := volumes.ChooseBackup(described)
	saver := mounts[choice.Saver]
	for _, v := range mounts {
		if ownsTwin := v.isTwin && v.Home.Mount.Group == v.Group.ID; ownsTwin && choice.Method == autoscaling.BackupFiles {
			saver = v
		}
	}
	saver.Method = choice.Method
	saver.HasOtherWriter = choice.HasOtherWriter
	saver.mounts = mounts
	return saver
}

// contains reports whether the other volume is a kept one that lies in this one. To people, they are one.
func (v Volume) contains(other Volume) bool {
	isInOwnMount := other.Group.UID == v.Group.UID && strings.HasPrefix(other.Path, v.Path+"/")
	isInside := other.below != "" && other.below == v.Name
	liesInIt := isInOwnMount || isInside
	return other.IsUnnamed && liesInIt
}

// WithCompanions returns the volume with those of its group whose backups must be of the same time: the kept ones in it,
// and those that are saved during the same stop.
func (v Volume) WithCompanions(r fsm.Reader) []Volume {
	all := []Volume{v}
	for _, other := range Volumes(r, v.Group.Namespace) {
		sharesStop := other.Method == v.Method && v.Method == autoscaling.BackupStop
		belongs := sharesStop || v.contains(other)
		if belongs && other.Group.UID == v.Group.UID && other.Key != v.Key && other.IsSaved(r) {
			all = append(all, other)
		}
	}
	return all
}

// IsSaved reports whether the volume has backups on a schedule. One on a rented host is meant to go with that.
func (v Volume) IsSaved(r fsm.Reader) bool {
	if v.Method == autoscaling.BackupNone || !admission.VolumeState(r, v.Home).HasData() {
		return false
	}
	return !r.Host(v.Provider, v.Home.Host).IsBought()
}

// Find returns the volume of that name that the namespace's groups mount.
func Find(r fsm.Reader, namespace, name string) (Volume, error) {
	for _, v := range Volumes(r, namespace) {
		if v.Name == name {
			return v, nil
		}
	}
	return Volume{}, notMounted(namespace, name)
}

func notMounted(namespace, name string) error {
	return autoscaling.Errorf(autoscaling.NotFound, "no group of namespace %s mounts a volume %s as an exclusive group "+
		"or by `sharedVolumes`: see `asctl volume list`, or apply the project first", namespace, name)
}

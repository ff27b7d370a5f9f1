package backups

import (
	"cmp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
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
	// HasOtherWriter is set if another service writes it.
	HasOtherWriter bool

	writes bool
}

// Volumes returns each volume of the namespace once, with the group that saves it. "" stands for all namespaces.
func Volumes(r fsm.Reader, namespace string) []Volume { return volumesBy(r, namespace, runningMounts) }

// volumesBy is Volumes with the mounts that a function returns for each group.
func volumesBy(r fsm.Reader, namespace string, mountsOf func(fsm.Reader, *autoscaling.Group) []Volume) (all []Volume) {
	var keys []autoscaling.BackupKey
	mounts := map[autoscaling.BackupKey][]Volume{}
	for g := range r.Groups(namespace) {
		isLeaving := g.State == autoscaling.GroupDeleting || g.State == autoscaling.GroupDeleted
		if !g.FollowsVolumes() || isLeaving {
			continue
		}
		for _, v := range mountsOf(r, g) {
			if mounts[v.Key] == nil {
				keys = append(keys, v.Key)
			}
			mounts[v.Key] = append(mounts[v.Key], v)
		}
	}
	for _, key := range keys {
		all = append(all, chooseSaver(mounts[key]))
	}
	return all
}

// runningMounts returns the volumes of the group's instances, or without any those of its next one. Until a refresh, an
// instance writes what its own version mounts.
func runningMounts(r fsm.Reader, g *autoscaling.Group) (mounts []Volume) {
	var versions []*autoscaling.ConfigurationVersion
	for i := range r.Instances(g.UID) {
		version := r.ConfigurationVersion(i.Configuration, i.Version)
		runs := i.Served && lifecycle.IsStaying(i)
		if runs && !slices.Contains(versions, version) {
			versions = append(versions, version)
			mounts = append(mounts, mountsWith(r, g, version)...)
		}
	}
	if len(versions) == 0 {
		return nextMounts(r, g)
	}
	return mounts
}

// nextMounts returns the volumes of the group's next instance.
func nextMounts(r fsm.Reader, g *autoscaling.Group) []Volume {
	return mountsWith(r, g, lifecycle.ConfigurationOf(r, g))
}

// mountsWith returns the group's volumes in a version, which may be nil, with the methods that they would have without
// other groups.
func mountsWith(r fsm.Reader, g *autoscaling.Group, version *autoscaling.ConfigurationVersion) (mounts []Volume) {
	for _, followed := range lifecycle.FollowedVolumes(r, g, version, "") {
		v := Volume{Name: followed.Name, Provider: version.Template.Provider, Home: followed.Home, Group: g}
		switch {
		case followed.Rival != "":
		case followed.Inherited:
			mounts = append(mounts, v.unnamedAt(v.Home.Mount.Path))
		case followed.State.HasData() && IsForeign(r, g, v.Provider, v.Name, v.Home.Host):
		case followed.Mounted:
			v.Key = NameKey(g.Namespace, v.Name)
			v.Path = version.MountPath(v.Name)
			_, v.writes = version.Mounts(v.Name)
			mounts = append(mounts, v)
		}
	}
	for home := range r.VolumesMountedBy(g.Namespace, g.ID) {
		if !g.Exclusive && home.Kept && !home.Left && MayKeep(g, version, home.Mount.Path) {
			v := Volume{Name: home.Name, Provider: home.Provider, Home: home, Group: g}
			mounts = append(mounts, v.unnamedAt(home.Mount.Path))
		}
	}
	for n, v := range mounts {
		mounts[n].Method = v.methodAmong(mounts)
	}
	return mounts
}

func (v Volume) unnamedAt(path string) Volume {
	v.Key = PathKey(v.Group.Namespace, v.Group.ID, path)
	v.Path = path
	v.writes = true
	return v
}

// IsForeign reports whether the group has only put the name of another namespace's volume into its configuration. If it
// has served with the volume, its launch has checked that it may.
func IsForeign(r fsm.Reader, g *autoscaling.Group, provider, volume, host string) bool {
	namespace := g.Namespace
	if home := r.VolumeHome(provider, volume); home != nil && home.Kept {
		namespace = cmp.Or(home.Mount.Namespace, namespace)
	} else if owner := r.VolumeOwner(provider, volume, host); owner != nil {
		namespace = owner.Namespace
	}
	if namespace == g.Namespace {
		return false
	}
	last := lifecycle.LastServed(r, g)
	if last == nil || last.Host != host {
		return true
	}
	hasMounted, _ := r.ConfigurationVersion(last.Configuration, last.Version).Mounts(volume)
	return !hasMounted
}

// MayKeep reports whether machines of the version, which may be nil, get a volume that the group has kept at the path.
// Unless the group is exclusive, that has to lie in a shared one.
func MayKeep(g *autoscaling.Group, version *autoscaling.ConfigurationVersion, path string) bool {
	if version == nil || !version.Inherits(path) {
		return false
	}
	return g.Exclusive || slices.ContainsFunc(g.SharedVolumes, func(name string) bool {
		outer := version.MountPath(name)
		return outer != "" && strings.HasPrefix(path, outer+"/")
	})
}

// contains reports whether the other volume is a kept one that lies in this one. To people, they are one.
func (v Volume) contains(other Volume) bool {
	return other.Group.UID == v.Group.UID && strings.HasPrefix(other.Key.Path, v.Path+"/")
}

// WithCompanions returns the volume with those whose backups must be of the same time: the kept ones in it, and those
// that are saved during the same stop.
func (v Volume) WithCompanions(r fsm.Reader) []Volume {
	all := []Volume{v}
	for _, other := range Volumes(r, v.Group.Namespace) {
		sharesStop := other.Group.UID == v.Group.UID && other.Method == v.Method && v.Method == autoscaling.BackupStop
		belongs := sharesStop || v.contains(other)
		if belongs && other.Key != v.Key && other.IsSaved(r) {
			all = append(all, other)
		}
	}
	return all
}

// IsSaved reports whether the volume has backups on a schedule. One on a rented host is meant to go with that.
func (v Volume) IsSaved(r fsm.Reader) bool {
	if v.Method == autoscaling.BackupNone || !lifecycle.VolumeState(r, v.Home).HasData() {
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

// KeyOf returns the key of the volume that has the name, or had it in a backup.
func (c Catalog) KeyOf(r fsm.Reader, namespace, name string) autoscaling.BackupKey {
	if v, err := Find(r, namespace, name); err == nil && len(c.Of(v.Key)) > 0 {
		return v.Key
	}
	saved := c.In(namespace).where(func(s Snapshot) bool { return s.Volume == name })
	return cmp.Or(saved.Newest().Key, NameKey(namespace, name))
}

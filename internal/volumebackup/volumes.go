package volumebackup

import (
	"cmp"
	"path"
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

	writes bool
}

// Volumes returns each volume of the namespace once, with the group that saves it. "" stands for all namespaces.
func Volumes(r fsm.Reader, namespace string) (all []Volume) {
	var keys []autoscaling.BackupKey
	mounts := map[autoscaling.BackupKey][]Volume{}
	for g := range r.Groups(namespace) {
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

// mountsOf returns the group's volumes, with the methods that they would have without other groups.
func mountsOf(r fsm.Reader, g *autoscaling.Group) (mounts []Volume) {
	isLeaving := g.State == autoscaling.GroupDeleting || g.State == autoscaling.GroupDeleted
	if !g.FollowsVolumes() || isLeaving {
		return nil
	}
	version := lifecycle.ConfigurationOf(r, g)
	for _, followed := range lifecycle.FollowedVolumes(r, g, version, "") {
		v := Volume{Name: followed.Name, Provider: version.Template.Provider, Home: followed.Home, Group: g}
		switch {
		case followed.Rival != "":
		case followed.Inherited:
			mounts = append(mounts, v.unnamedAt(v.Home.Mount.Path))
		case followed.Mounted && !isForeign(r, g, v.Home):
			v.Key = NameKey(g.Namespace, v.Name)
			v.Path = version.MountPath(v.Name)
			_, v.writes = version.Mounts(v.Name)
			mounts = append(mounts, v)
		}
	}
	for home := range r.VolumesMountedBy(g.Namespace, g.ID) {
		liesInShared := slices.ContainsFunc(mounts, func(v Volume) bool { return v.Name == home.Below })
		if liesInShared && !g.Exclusive && !home.Left {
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

// isForeign reports whether the group has only put the name of another namespace's volume into its configuration.
func isForeign(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome) bool {
	if !lifecycle.VolumeState(r, home).HasData() {
		return false
	}
	owner := r.VolumeOwner(home.Provider, home.Name, home.Host)
	if owner == nil || owner.Namespace == g.Namespace {
		return false
	}
	last := lifecycle.LastServed(r, g)
	if last == nil || last.Host != home.Host {
		return true
	}
	hasMounted, _ := r.ConfigurationVersion(last.Configuration, last.Version).Mounts(home.Name)
	return !hasMounted
}

// methodAmong returns the method that the group asks for. A dump stands for one of its volumes.
func (v Volume) methodAmong(mounts []Volume) autoscaling.BackupMethod {
	policy := v.Group.BackupOrDefault()
	switch method := policy.MethodOrDefault(); {
	case method == autoscaling.BackupNone, method == autoscaling.BackupFiles:
		return method
	case !v.Group.Exclusive, !v.writes, isTask(v.Group):
		return autoscaling.BackupFiles
	case method == autoscaling.BackupStop:
		return method
	}
	switch dumpedAmong(mounts, policy.DumpPath).Path {
	case "":
		return autoscaling.BackupStop
	case v.Path:
		return autoscaling.BackupDump
	}
	return autoscaling.BackupFiles
}

// dumpedAmong returns the innermost volume with the directory, or without one the only volume; else the zero value.
func dumpedAmong(mounts []Volume, directory string) (dumped Volume) {
	written := slices.DeleteFunc(slices.Clone(mounts), func(v Volume) bool { return !v.writes })
	if directory == "" && len(written) == 1 {
		return written[0]
	}
	for _, v := range written {
		hasDirectory := strings.HasPrefix(path.Clean(directory)+"/", v.Path+"/")
		if hasDirectory && len(v.Path) > len(dumped.Path) {
			dumped = v
		}
	}
	return dumped
}

// isTask reports whether the group runs only during deploys.
func isTask(g *autoscaling.Group) bool {
	return g.Desired == 0 && g.PreDeploy() != nil && g.PreDeploy().OwnCommand
}

// chooseSaver returns the mount of one volume whose group saves it. The writers decide, if there are any.
func chooseSaver(mounts []Volume) Volume {
	writers := slices.DeleteFunc(slices.Clone(mounts), func(v Volume) bool { return !v.writes || isTask(v.Group) })
	if len(writers) > 0 {
		mounts = writers
	}
	saver := slices.MinFunc(mounts, func(a, b Volume) int { return cmp.Compare(a.rank(), b.rank()) })
	hasOtherWriter := slices.ContainsFunc(writers, func(v Volume) bool { return v.Group != saver.Group })
	if hasOtherWriter && saver.Method == autoscaling.BackupStop {
		saver.Method = autoscaling.BackupFiles
	}
	return saver
}

// rank orders the mounts of a volume. A group that saves nothing does not decide that for the others. After a release,
// a path may have two volumes for a while.
func (v Volume) rank() int {
	switch {
	case v.Key.Path != "" && v.Home.Released:
		return 4
	case v.Method == autoscaling.BackupNone:
		return 3
	case v.Method == autoscaling.BackupDump:
		return 0
	case v.Group.Backup != nil:
		return 1
	}
	return 2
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

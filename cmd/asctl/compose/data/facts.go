// Package data decides what an apply does about the data of a Compose project. It is pure.
//
// The translation covers the volumes that the files name. For all others there is one rule: a service that has data in
// a volume which its files do not name is exclusive, because only an exclusive group gets that volume again. If the
// files ask for several containers in place of one, they are refused. So is a loss that the files do not show, as from a
// new image. Any other loss gets a warning with the volume's name.
package data

import (
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Facts are what the cluster has of one service.
type Facts struct {
	// GroupName is the full name. Group and Configuration are nil unless the service has been applied.
	GroupName     string
	Group         *pb.Group
	Configuration *pb.Configuration
	// Running is the version that the group launches, with the values of those secrets that have not changed. After a
	// rollback, Configuration is a later one.
	Running *pb.Configuration
	// Image has the facts of the image that the service will run. It is nil if they are unknown.
	Image *pb.ImageFacts
	// FormerImage has those of the image that it runs. It is nil unless that changes, and the facts are known.
	FormerImage *pb.ImageFacts
	// Serves reports that the group has an instance in service, and none of another version than Configuration.
	Serves bool
	// Volumes are those of the namespace.
	Volumes *pb.ListVolumesResponse
	// SilentHosts do not respond, and may have data of the service.
	SilentHosts []string
}

// Mount is a volume at a path of a service.
type Mount struct{ Volume, Path string }

func (m Mount) String() string { return "volume " + m.Volume + " at " + m.Path }

// volume is one that the hosts have for a service.
type volume struct {
	Mount
	host string
	// below is the volume with which it is mounted, or "".
	below string
	// kept and ephemeral volumes were created for a VOLUME of the image. An ephemeral one goes with its container.
	kept, ephemeral bool
	// left is set if the service has run without it since.
	left bool
}

// unnamed returns the service's volumes that its configuration in the cluster does not name.
func (f Facts) unnamed() (volumes []volume) {
	isOwn := func(u *pb.Volume_User) bool { return u.Group == f.GroupName }
	for _, v := range f.Volumes.GetVolumes() {
		target := pathIn(f.GroupName, v)
		if target == "" || isOutdated(v) {
			continue
		}
		left := v.Mount.GetLeft()
		switch {
		case slices.ContainsFunc(v.Users, isOwn):
			left = false
		case f.Serves && !slices.Contains(f.SilentHosts, v.Host):
			left = true
		}
		volumes = append(volumes, volume{
			Mount: Mount{v.Id, target}, host: v.Host, below: v.KeptBelow, kept: v.KeptPath != "", left: left,
		})
	}
	for _, v := range f.Volumes.GetEphemeralVolumes() {
		if target := pathIn(f.GroupName, v); target != "" {
			volumes = append(volumes, volume{Mount: Mount{v.Id, target}, host: v.Host, ephemeral: true})
		}
	}
	return slices.DeleteFunc(volumes, func(v volume) bool { return names(f.Configuration, v.Volume) })
}

// Written returns the volumes that the service writes: those that its configuration names, and its kept ones.
func (f Facts) Written() []string {
	volumes := Written(f.Configuration)
	for _, v := range f.unnamed() {
		if !v.ephemeral && !v.left {
			volumes = append(volumes, v.Volume)
		}
	}
	return volumes
}

// Regained returns the kept volumes of an earlier group of that name, which a new one gets with the next configuration.
func (f Facts) Regained(next *pb.Configuration) (volumes []string) {
	for _, v := range f.Volumes.GetVolumes() {
		wasKeptForName := v.KeptPath != "" && v.KeptBelow == "" && slices.Contains(v.Groups, f.GroupName)
		if f.Group == nil && wasKeptForName && LeavesOpen(next, v.KeptPath) && !isOutdated(v) {
			volumes = append(volumes, v.Id)
		}
	}
	return volumes
}

// isOutdated reports whether the volume is a copy that a move has replaced, or has not completed.
func isOutdated(v *pb.Volume) bool { return v.Mark != pb.Volume_MARK_UNSPECIFIED }

// pathIn returns where the group gets the volume without naming it, or "".
func pathIn(group string, v *pb.Volume) string {
	if v.Mount.GetGroup() != group {
		return ""
	}
	return v.Mount.Path
}

// Dropped returns the mounts that a configuration names, and the next one does not.
func Dropped(current, next *pb.Configuration) []Mount {
	staying := Mounts(next)
	return slices.DeleteFunc(Mounts(current), func(m Mount) bool { return slices.Contains(staying, m) })
}

// Written returns the named volumes that a configuration, which may be nil, mounts for writing.
func Written(c *pb.Configuration) (volumes []string) {
	for _, entry := range setting(c, "volumes") {
		if name, _, _ := strings.Cut(entry, ":"); !strings.HasSuffix(entry, ":ro") {
			volumes = append(volumes, name)
		}
	}
	return volumes
}

// Mounts returns the named volumes of a configuration, which may be nil.
func Mounts(c *pb.Configuration) (mounts []Mount) {
	for _, entry := range setting(c, "volumes") {
		if parts := strings.Split(entry, ":"); len(parts) > 1 {
			mounts = append(mounts, Mount{parts[0], path.Clean(parts[1])})
		}
	}
	return mounts
}

func names(c *pb.Configuration, volume string) bool {
	return slices.ContainsFunc(Mounts(c), func(m Mount) bool { return m.Volume == volume })
}

// volumeAt returns the volume that a configuration names for a path, or "".
func volumeAt(c *pb.Configuration, target string) string {
	for _, m := range Mounts(c) {
		if m.Path == target {
			return m.Volume
		}
	}
	return ""
}

func disposablePaths(c *pb.Configuration) []string { return setting(c, "disposablePaths") }

// DataPaths returns the directories that a configuration, which may be nil, keeps whatever its image declares.
func DataPaths(c *pb.Configuration) []string { return setting(c, "dataPaths") }

// Declared returns the paths that count as VOLUME with a configuration. There are none if the image is unknown.
func Declared(c *pb.Configuration, image *pb.ImageFacts) []string {
	if image == nil {
		return nil
	}
	return autoscaling.WithDataPaths(image.Volumes, DataPaths(c))
}

// HasVolumeFor reports whether the service has a directory in a volume now.
func (f Facts) HasVolumeFor(directory string) bool {
	mounts := Mounts(f.Configuration)
	for _, v := range f.unnamed() {
		if !v.left {
			mounts = append(mounts, v.Mount)
		}
	}
	return slices.ContainsFunc(mounts, func(m Mount) bool { return autoscaling.PathContains(m.Path, directory) })
}

// LeavesOpen reports whether a configuration says nothing about a path.
func LeavesOpen(c *pb.Configuration, target string) bool {
	return volumeAt(c, target) == "" && !slices.Contains(disposablePaths(c), target)
}

func setting(c *pb.Configuration, key string) (words []string) {
	for _, value := range c.GetProviderConfig().GetFields()[key].GetListValue().GetValues() {
		words = append(words, value.GetStringValue())
	}
	return words
}

// runsSeveral reports whether a group, which may be nil, has settings that an exclusive one cannot have.
func runsSeveral(g *pb.Group) bool {
	return g.GetMaxSize() > 1 || g.GetWarmPool() != nil || g.GetMaintenance().GetMinHealthyPercent() >= 100
}

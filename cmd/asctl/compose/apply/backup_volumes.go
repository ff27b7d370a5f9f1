package apply

import (
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/data"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// VolumeUser is a group as an apply leaves it.
type VolumeUser struct {
	ID    string
	IsNew bool
	Group *pb.Group
	// Configuration and Image are nil if they are unknown.
	Configuration *pb.Configuration
	Image         *pb.ImageFacts
}

// dataVolume identifies a volume as its backups do: by its name or, if no file names it, by a group's id and a path.
type dataVolume struct{ name, group, path string }

func volumeOf(b *pb.Backup) dataVolume {
	if b.KeptPath != "" {
		return dataVolume{group: b.Group, path: b.KeptPath}
	}
	return dataVolume{name: b.Volume}
}

func (v dataVolume) String() string {
	if v.name != "" {
		return "volume " + v.name
	}
	return "the volume of " + v.group + " at " + v.path
}

func (v dataVolume) has(b *pb.Backup) bool { return volumeOf(b) == v }

// among returns the current copy of the volume, or nil.
func (v dataVolume) among(volumes []*pb.Volume) (found *pb.Volume) {
	for _, other := range volumes {
		isAtPath := path.Base(other.Mount.GetGroup()) == v.group && other.Mount.GetPath() == v.path
		matches := other.Id == v.name || isAtPath
		if matches && other.Mark == pb.Volume_MARK_UNSPECIFIED && found.GetBackupMethod() == "" {
			found = other
		}
	}
	return found
}

// mounts returns the named volumes that the group follows, and without a name those that it is known to keep.
func (u VolumeUser) mounts() []data.Mount {
	isPerHost := func(m data.Mount) bool {
		return !u.Group.Exclusive && !slices.Contains(u.Group.SharedVolumes, m.Volume)
	}
	mounts := slices.DeleteFunc(data.Mounts(u.Configuration), isPerHost)
	for _, target := range u.Image.GetVolumes() {
		if u.mayKeep(target) {
			mounts = append(mounts, data.Mount{Path: target})
		}
	}
	return mounts
}

func (u VolumeUser) mayKeep(target string) bool {
	isSharedAbove := func(m data.Mount) bool {
		return strings.HasPrefix(target, m.Path+"/") && slices.Contains(u.Group.SharedVolumes, m.Volume)
	}
	keeps := u.Group.Exclusive || slices.ContainsFunc(data.Mounts(u.Configuration), isSharedAbove)
	return keeps && data.LeavesOpen(u.Configuration, target)
}

func (u VolumeUser) volumeAt(m data.Mount) dataVolume {
	if m.Volume == "" {
		return dataVolume{group: u.ID, path: m.Path}
	}
	return dataVolume{name: m.Volume}
}

func (u VolumeUser) volumes() (volumes []dataVolume) {
	for _, m := range u.mounts() {
		volumes = Union(volumes, []dataVolume{u.volumeAt(m)})
	}
	return volumes
}

// needs reports whether the group starts with the backup's volume. An unknown image counts as declaring its path.
func (u VolumeUser) needs(b *pb.Backup) bool {
	v := volumeOf(b)
	mayDeclare := u.Image == nil && v.group == u.ID && u.mayKeep(v.path)
	return mayDeclare || slices.Contains(u.volumes(), v) || slices.Contains(u.Group.SharedVolumes, v.name)
}

func (u VolumeUser) mayStart() bool {
	return u.Group.GetMaxSize() > 0 || u.Group.GetRollout().GetPreDeploy() != nil
}

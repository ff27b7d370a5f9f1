package apply

import (
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/internal/autoscaling"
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

// dataVolume is a volume of the files. One that no file names has a group's id and a path, and may lie in an outer one.
type dataVolume struct{ name, group, path, outer, inner string }

func volumeOf(b *pb.Backup) dataVolume {
	if b.KeptPath == "" {
		return dataVolume{name: b.Volume}
	}
	v := dataVolume{group: b.Group, path: b.KeptPath, inner: b.InnerPath}
	if len(b.LiesIn) == 1 {
		v.outer = b.LiesIn[0]
	}
	return v
}

func (v dataVolume) is(other dataVolume) bool {
	isInSameVolume := v.inner != "" && v.outer == other.outer && v.inner == other.inner
	isNamedAlike := v.name == other.name && v.group == other.group && v.path == other.path
	return isInSameVolume || isNamedAlike
}

func (v dataVolume) String() string {
	if v.name != "" {
		return "volume " + v.name
	}
	return "the volume of " + v.group + " at " + v.path
}

// has reports whether one of the backup's names, as the server tells them, is the volume's.
func (v dataVolume) has(b *pb.Backup) bool {
	liesInOuter := slices.Contains(b.LiesIn, v.outer) && b.KeptPath == v.path
	return liesInOuter || b.Volume == v.name || v.is(volumeOf(b))
}

// among returns the current copy of the volume, or nil.
func (v dataVolume) among(volumes []*pb.Volume) (found *pb.Volume) {
	for _, other := range volumes {
		isAtPath := path.Base(other.Mount.GetGroup()) == v.group && other.Mount.GetPath() == v.path
		isInOuter := v.outer != "" && other.KeptBelow == v.outer && strings.HasSuffix(other.Mount.GetPath(), "/"+v.inner)
		matches := other.Id == v.name || isAtPath || isInOuter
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
	for _, target := range data.Declared(u.Configuration, u.Image) {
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
	if m.Volume != "" {
		return dataVolume{name: m.Volume}
	}
	v := dataVolume{group: u.ID, path: m.Path}
	for _, outer := range data.Mounts(u.Configuration) {
		inner, isInside := strings.CutPrefix(m.Path, outer.Path+"/")
		isInnermost := v.inner == "" || len(inner) < len(v.inner)
		if isInside && isInnermost {
			v.outer = outer.Volume
			v.inner = inner
		}
	}
	return v
}

func (u VolumeUser) volumes() (volumes []dataVolume) {
	for _, m := range u.mounts() {
		volumes = Union(volumes, []dataVolume{u.volumeAt(m)})
	}
	return volumes
}

// needs reports whether the group starts with the backup's volume. An unknown image counts as declaring its path.
func (u VolumeUser) needs(b *pb.Backup) bool {
	mayDeclare := u.Image == nil && b.KeptPath != "" && u.mayKeep(b.KeptPath) && u.volumeAt(data.Mount{Path: b.KeptPath}).has(b)
	comesWithOuter := slices.ContainsFunc(u.mounts(), func(m data.Mount) bool {
		return b.InnerPath != "" && slices.Contains(b.LiesIn, m.Volume) && u.mayKeep(path.Join(m.Path, b.InnerPath))
	})
	isMounted := slices.ContainsFunc(u.volumes(), func(v dataVolume) bool { return v.has(b) })
	return mayDeclare || comesWithOuter || isMounted || slices.Contains(u.Group.SharedVolumes, b.Volume)
}

// awaits reports whether the group waits for the backup if its volume is missing. It does not for an unshared volume
// that it no longer saves.
func (u VolumeUser) awaits(b *pb.Backup) bool {
	isShared := slices.Contains(u.Group.SharedVolumes, b.Volume) || len(common(u.Group.SharedVolumes, b.LiesIn)) > 0
	isUnsaved := u.Group.Backup.GetMethod() == string(autoscaling.BackupNone) && !isShared
	return u.needs(b) && !isUnsaved
}

func (u VolumeUser) mayStart() bool {
	return u.Group.GetMaxSize() > 0 || u.Group.GetRollout().GetPreDeploy() != nil
}

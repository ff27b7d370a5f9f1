package docker

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/mount"
)

// The labels of a mountRecord, besides labelCluster and labelGroup.
const (
	labelMountVolume    = "as.mount.volume"
	labelMountUse       = "as.mount.use" // replaces labelMountVolume in a use, so earlier releases do not list it
	labelMountPath      = "as.mount.path"
	labelMountBelow     = "as.mount.below"
	labelMountWithin    = "as.mount.within"
	labelMountTime      = "as.mount.time"
	labelMountLeft      = "as.mount.left"
	labelMountUnstarted = "as.mount.unstarted"
	labelMountHostname  = "as.mount.hostname"
)

const (
	// labelMountEnded has the id of a cluster that has left the host. MarkTemporary and "asctl cluster down" write it,
	// with labelMountTime.
	labelMountEnded = "as.mount.ended"
	// labelMountTemporary is "true" if that mark was written in advance, so that its cluster does not remove it.
	labelMountTemporary = "as.mount.temporary"
)

var (
	mountRecordName = regexp.MustCompile(`^as-mount-[0-9a-f]{32}$`)
	anonymousName   = regexp.MustCompile(`^[0-9a-f]{64}$`)         // chosen by the engine
	keptVolumeName  = regexp.MustCompile(`^kept-.+-[0-9a-f]{16}$`) // chosen by newKeptName
)

func isUnnamed(volume string) bool {
	return anonymousName.MatchString(volume) || keptVolumeName.MatchString(volume)
}

// writer is an exclusive group.
type writer struct {
	cluster string // "": any
	group   string // full resource name
}

func (w writer) is(other writer) bool {
	sameCluster := w.cluster == "" || w.cluster == other.cluster
	return sameCluster && w.group == other.group
}

// has reports whether the record is the writer's, or of a group of its name in a cluster that has left the host.
func (w writer) has(r mountRecord) bool {
	isInherited := r.ended && w.group == r.group
	return isInherited || w.is(r.writer)
}

// mountRecord says that a container of an exclusive group had a volume at a path. It is in the labels of an empty
// volume. An unnamed volume with a record is a kept one.
//
// The first container with a mount writes a record that stays. One that has started also writes a use, which the next
// use of that mount replaces.
type mountRecord struct {
	writer
	volume string // "" in a use: the volume was removed, and the path does not return to an earlier one
	path   string
	below  string    // the writable volume in which path lies; "": none
	within string    // path, relative to that volume's
	time   time.Time // when the container was created
	// hostname is that of the last instance with the mount. Only a use has one.
	hostname string
	// left is set in a kept volume's second record, which replaces the first: the volume in which it lay was removed.
	left      bool
	use       bool
	unstarted bool // the container had not started yet
	ended     bool // the cluster has left the host; not stored in this record
}

// name is the same for all first records of an unnamed volume, so its first mount says where it belongs.
func (r mountRecord) name() string {
	key := r.volume
	if r.use || !isUnnamed(r.volume) {
		key = strings.Join([]string{r.volume, r.cluster, r.group, r.path}, "\n")
	}
	if r.use {
		key = strings.Join([]string{key, r.below, r.time.UTC().Format(time.RFC3339Nano)}, "\n")
	}
	if r.left {
		key += "\nleft"
	}
	sum := sha256.Sum256([]byte(key))
	return fmt.Sprintf("as-mount-%x", sum[:16])
}

func (r mountRecord) labels() map[string]string {
	volumeLabel := labelMountVolume
	if r.use {
		volumeLabel = labelMountUse
	}
	return map[string]string{
		labelCluster: r.cluster, labelGroup: r.group, volumeLabel: r.volume, labelMountPath: r.path,
		labelMountBelow: r.below, labelMountWithin: r.within, labelMountTime: r.time.Format(time.RFC3339Nano),
		labelMountLeft: strconv.FormatBool(r.left), labelMountUnstarted: strconv.FormatBool(r.unstarted),
		labelMountHostname: r.hostname,
	}
}

func mountRecordOf(labels map[string]string) mountRecord {
	created, _ := time.Parse(time.RFC3339Nano, labels[labelMountTime]) // zero: long ago
	return mountRecord{
		writer: writer{labels[labelCluster], labels[labelGroup]},
		volume: cmp.Or(labels[labelMountVolume], labels[labelMountUse]),
		path:   labels[labelMountPath], below: labels[labelMountBelow], within: labels[labelMountWithin], time: created,
		left: labels[labelMountLeft] == "true", unstarted: labels[labelMountUnstarted] == "true",
		use: labels[labelMountVolume] == "", hostname: labels[labelMountHostname],
	}
}

func (r mountRecord) isSameMount(other mountRecord) bool {
	return r.writer == other.writer && r.volume == other.volume && r.path == other.path
}

// placeOf returns the innermost of the volumes in which the path lies, and the path within it. It returns nothing if
// that volume is read-only.
func placeOf(target string, mounts []mount.Mount) (below, within string) {
	for directory := path.Dir(target); directory != "/" && directory != "."; directory = path.Dir(directory) {
		switch m := mountAt(mounts, directory); {
		case m == nil:
		case m.ReadOnly:
			return "", ""
		default:
			return m.Source, strings.TrimPrefix(target, directory+"/")
		}
	}
	return "", ""
}

func mountAt(mounts []mount.Mount, target string) *mount.Mount {
	for n := range mounts {
		if path.Clean(mounts[n].Target) == target {
			return &mounts[n]
		}
	}
	return nil
}

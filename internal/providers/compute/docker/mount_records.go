package docker

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// The labels of a mountRecord, besides labelCluster and labelGroup.
const (
	labelMountVolume = "as.mount.volume"
	labelMountPath   = "as.mount.path"
	labelMountBelow  = "as.mount.below"
	labelMountWithin = "as.mount.within"
	labelMountTime   = "as.mount.time"
	labelMountLeft   = "as.mount.left"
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

// mountRecord says that a container of an exclusive group had a volume at a path. It is in the labels of an empty
// volume. An unnamed volume with a record is a kept one.
type mountRecord struct {
	writer
	volume string
	path   string
	below  string    // the writable volume in which path lies; "": none
	within string    // path, relative to that volume's
	time   time.Time // when the container was created
	// left is set in a kept volume's second record, which replaces the first: the volume in which it lay was removed.
	left bool
}

// name is the same for all mounts of an unnamed volume, so its first one says where it belongs.
func (r mountRecord) name() string {
	key := r.volume
	if !isUnnamed(r.volume) {
		key = strings.Join([]string{r.volume, r.cluster, r.group, r.path}, "\n")
	}
	if r.left {
		key += "\nleft"
	}
	sum := sha256.Sum256([]byte(key))
	return fmt.Sprintf("as-mount-%x", sum[:16])
}

func (r mountRecord) labels() map[string]string {
	return map[string]string{
		labelCluster: r.cluster, labelGroup: r.group, labelMountVolume: r.volume, labelMountPath: r.path,
		labelMountBelow: r.below, labelMountWithin: r.within, labelMountTime: r.time.Format(time.RFC3339Nano),
		labelMountLeft: strconv.FormatBool(r.left),
	}
}

func mountRecordOf(labels map[string]string) mountRecord {
	created, _ := time.Parse(time.RFC3339Nano, labels[labelMountTime]) // zero: long ago
	return mountRecord{
		writer: writer{labels[labelCluster], labels[labelGroup]}, volume: labels[labelMountVolume],
		path: labels[labelMountPath], below: labels[labelMountBelow], within: labels[labelMountWithin], time: created,
		left: labels[labelMountLeft] == "true",
	}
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

// KeepVolumes implements providers.VolumeKeeper.
func (p *Provider) KeepVolumes(ctx context.Context, host, instance, group string) error {
	if host == "" {
		return nil // no machine was ever made
	}
	return p.change(host, func(e *engine) error {
		h, err := e.look(ctx, instance)
		if err != nil || h.container == nil {
			return err
		}
		err = e.recordMounts(ctx, writer{h.last().cluster, group}, h.container)
		if isDiskFault(err) && h.container.State.Status == container.StateCreated {
			return nil // it has written nothing, and its removal may free the disk
		}
		return err
	})
}

// recordMounts records the writable volumes of a container.
func (e *engine) recordMounts(ctx context.Context, by writer, c *container.InspectResponse) error {
	created, _ := time.Parse(time.RFC3339Nano, c.Created) // zero: long ago
	mounts := volumeMounts(c.Mounts)
	for _, m := range mounts {
		if m.ReadOnly {
			continue
		}
		r := mountRecord{writer: by, volume: m.Source, path: path.Clean(m.Target), time: created}
		r.below, r.within = placeOf(r.path, mounts)
		isRecorded, err := e.hasVolume(ctx, r.name())
		if err == nil && !isRecorded {
			err = e.createVolume(ctx, r.name(), r.labels())
		}
		if err != nil && isUnnamed(r.volume) { // a named one is safe without, so a full disk holds no removal for it
			return err
		}
	}
	return nil
}

// recordGroup records the volumes of the containers that the group has on the host. They may be of an earlier release,
// or older than the group's setting, or unknown to a restored state.
func (e *engine) recordGroup(ctx context.Context, by writer) error {
	filters := client.Filters{}.Add("label", labelGroup+"="+by.group)
	containers, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return e.failed(err, "list containers")
	}
	for _, listed := range containers.Items {
		owner := writer{listed.Labels[labelCluster], by.group}
		if !by.is(owner) {
			continue
		}
		c, err := e.inspect(ctx, listed.ID)
		if c != nil {
			err = e.recordMounts(ctx, owner, c)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// mountRecords are those of a host, the newest first.
type mountRecords []mountRecord

// mountRecords reads the records, and removes those of kept volumes that someone has removed.
func (e *engine) mountRecords(ctx context.Context) (mountRecords, error) {
	filters := client.Filters{}.Add("label", labelMountVolume)
	volumes, err := e.client().VolumeList(ctx, client.VolumeListOptions{Filters: filters})
	if err != nil {
		return nil, e.failed(err, "list volumes")
	}
	var records mountRecords
	for _, v := range volumes.Items {
		r := mountRecordOf(v.Labels)
		isValid := true
		if isUnnamed(r.volume) {
			if isValid, err = e.hasVolume(ctx, r.volume); err != nil {
				return nil, err
			}
		}
		if !isValid {
			_, _ = e.client().VolumeRemove(ctx, v.Name, client.VolumeRemoveOptions{}) // else the next call does
			continue
		}
		records = append(records, r)
	}
	if records, err = e.detachLeftVolumes(ctx, records); err != nil {
		return nil, err
	}
	slices.SortFunc(records, func(a, b mountRecord) int {
		return cmp.Or(b.time.Compare(a.time), cmp.Compare(a.volume, b.volume))
	})
	return records, nil
}

// detachLeftVolumes gives a kept volume to its group once the volume in which it lay is gone. Otherwise whoever uses
// that name next would get the data.
func (e *engine) detachLeftVolumes(ctx context.Context, records mountRecords) (current mountRecords, _ error) {
	for _, r := range records {
		if r.below == "" || !isUnnamed(r.volume) {
			current = append(current, r)
			continue
		}
		if slices.ContainsFunc(records, func(other mountRecord) bool { return other.left && other.volume == r.volume }) {
			continue
		}
		exists, err := e.hasVolume(ctx, r.below)
		if err == nil && !exists {
			r = mountRecord{writer: r.writer, volume: r.volume, path: r.path, time: r.time, left: true}
			err = e.createVolume(ctx, r.name(), r.labels())
		}
		if err != nil {
			return nil, err
		}
		current = append(current, r)
	}
	return current, nil
}

// ownFirst returns the records with those of the writer first.
func (records mountRecords) ownFirst(by writer) mountRecords {
	sorted := slices.Clone(records)
	slices.SortStableFunc(sorted, func(a, b mountRecord) int { return rank(!by.is(a.writer)) - rank(!by.is(b.writer)) })
	return sorted
}

// newestKept returns the newest kept volume that matches, or nil.
func (records mountRecords) newestKept(matches func(mountRecord) bool) *mountRecord {
	for n, r := range records {
		if isUnnamed(r.volume) && matches(r) {
			return &records[n]
		}
	}
	return nil
}

// kept returns nil unless the volume is a kept one.
func (records mountRecords) kept(volume string) *providers.KeptVolume {
	r := records.newestKept(func(r mountRecord) bool { return r.volume == volume })
	if r == nil {
		return nil
	}
	return &providers.KeptVolume{Name: r.volume, Group: r.group, Path: r.path, Below: r.below}
}

// wouldLoseKept reports whether the engine would remove a kept volume with the container. Docker spares one that was
// mounted by its name. Podman does not, and reports no such mounts.
func (e *engine) wouldLoseKept(ctx context.Context, c *container.InspectResponse) (bool, error) {
	for _, m := range volumeMounts(c.Mounts) {
		byName := slices.ContainsFunc(c.HostConfig.Mounts, func(asked mount.Mount) bool { return asked.Source == m.Source })
		isSpared := byName && !e.podman.Load()
		if isSpared || !anonymousName.MatchString(m.Source) {
			continue
		}
		if isKept, err := e.hasVolume(ctx, mountRecord{volume: m.Source}.name()); isKept || err != nil {
			return isKept, err
		}
	}
	return false, nil
}

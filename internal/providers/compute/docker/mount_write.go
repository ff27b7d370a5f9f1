package docker

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
)

// labelExclusive is "true" or "false", as in the container's specification. Earlier releases did not set it.
const labelExclusive = "as.exclusive"

// MarkTemporary makes a cluster count as gone from the host for all other clusters, even while it runs. Their groups
// get the volumes of those with their names, and start once its containers no longer write them.
func (p *Provider) MarkTemporary(ctx context.Context, host, cluster string) error {
	return p.change(host, func(e *engine) error {
		name := fmt.Sprintf("as-mount-%.16x", sha256.Sum256([]byte(cluster)))
		labels := map[string]string{labelMountEnded: cluster, labelMountTemporary: "true", labelMountTime: ""}
		return e.createVolume(ctx, name, labels)
	})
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

// mountsOf returns the volumes in which a container writes data, as records without a time.
func mountsOf(by writer, labels map[string]string, points []container.MountPoint) (records mountRecords) {
	mounts := slices.DeleteFunc(volumeMounts(points), disposableOf(labels).has)
	for _, m := range mounts {
		if !m.ReadOnly {
			r := mountRecord{writer: by, volume: m.Source, path: path.Clean(m.Target)}
			r.below, r.within = placeOf(r.path, mounts)
			records = append(records, r)
		}
	}
	return records
}

func creationOf(c *container.InspectResponse) time.Time {
	created, _ := time.Parse(time.RFC3339Nano, c.Created) // zero: long ago
	return created
}

func hasStarted(c *container.InspectResponse) bool {
	started, _ := runTimes(c)
	return !started.IsZero()
}

// recordMounts records the writable volumes of a container. A full disk holds a removal only if that would lose one.
func (e *engine) recordMounts(ctx context.Context, by writer, c *container.InspectResponse) error {
	mounts := mountsOf(by, c.Config.Labels, c.Mounts)
	for _, r := range mounts {
		r.time = creationOf(c)
		r.unstarted = !hasStarted(c)
		err := e.writeFirstRecord(ctx, r)
		isSafeWithout := isDiskFault(err) && !isUnnamed(r.volume)
		if err != nil && !isSafeWithout {
			return err
		}
	}
	if len(mounts) == 0 || !hasStarted(c) {
		return nil
	}
	h, err := e.readMounts(ctx, by.cluster)
	if err == nil {
		err = h.addUses(ctx, mounts.withHostnameOf(c), creationOf(c))
	}
	if isDiskFault(err) {
		return nil
	}
	return err
}

func (e *engine) writeFirstRecord(ctx context.Context, r mountRecord) error {
	isRecorded, err := e.hasVolume(ctx, r.name())
	if isRecorded || err != nil {
		return err
	}
	return e.createVolume(ctx, r.name(), r.labels())
}

// recordStart makes the mounts of a container that has just started the latest ones. If that fails, catchUp does it.
func (e *engine) recordStart(ctx context.Context, c *container.InspectResponse) {
	labels := c.Config.Labels
	mounts := mountsOf(writer{labels[labelCluster], labels[labelGroup]}, labels, c.Mounts)
	if labels[labelExclusive] != "true" || len(mounts) == 0 {
		return
	}
	if h, err := e.readMounts(ctx, labels[labelCluster]); err == nil {
		_ = h.addUses(ctx, mounts.withHostnameOf(c), h.records.after(creationOf(c)))
	}
}

// addUses records that a container of that time has run with the mounts. An ordinary deploy writes nothing.
func (h *hostMounts) addUses(ctx context.Context, mounts mountRecords, at time.Time) (failure error) {
	for _, m := range mounts.filter(h.needsUse) {
		earlier := h.records.filter(func(r mountRecord) bool { return r.use && r.isSameMount(m) })
		use := mountRecord{
			writer: m.writer, volume: m.volume, path: m.path, below: m.below, within: m.within, time: at, use: true,
			hostname: cmp.Or(m.hostname, earlier.hostnameAt(m)),
		}
		switch {
		case len(earlier) == 0 || earlier[0].time.Before(at):
		case h.lacksHostname(m):
			use.time = earlier.after(at) // labels cannot change, and the time gives it another name
		default:
			continue
		}
		if err := h.add(ctx, use); err != nil {
			failure = cmp.Or(failure, err)
			continue
		}
		for _, r := range earlier {
			h.remove(ctx, r)
		}
	}
	return failure
}

// recordGroup records the volumes of the containers that the group has on the host. They may be of an earlier release,
// or older than the group's setting, or unknown to a restored state.
func (e *engine) recordGroup(ctx context.Context, by writer, containers []container.Summary) error {
	for _, listed := range containers {
		owner := writer{listed.Labels[labelCluster], listed.Labels[labelGroup]}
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

// copyMountRecords gives the groups of a cluster the volumes on this host as they have them on another. The volumes,
// and those in which they lie, must exist on both. It may be repeated.
func (e *engine) copyMountRecords(ctx context.Context, from *engine, cluster string, volumes []string) error {
	source, err := from.readMounts(ctx, cluster)
	if err != nil {
		return err
	}
	isCopied := func(r mountRecord) bool { return slices.Contains(volumes, r.volume) }
	named := source.records.filter(func(r mountRecord) bool { return !r.use && !isUnnamed(r.volume) })
	for _, r := range slices.Concat(named, source.records.keptPlaces(writer{})).filter(isCopied) {
		// Without a time, it gives no path its volume.
		first := mountRecord{writer: r.writer, volume: r.volume, path: r.path, below: r.below, within: r.within}
		first.unstarted = true
		if err := e.writeFirstRecord(ctx, first); err != nil {
			return err
		}
	}
	target, err := e.readMounts(ctx, cluster)
	if err != nil {
		return err
	}
	for _, r := range slices.Backward(source.records.held(cluster).filter(isCopied)) {
		r.cluster = cluster
		if err := target.addUses(ctx, mountRecords{r}, target.records.after(r.time)); err != nil {
			return err
		}
	}
	return nil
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

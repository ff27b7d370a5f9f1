package docker

import (
	"context"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"
)

// hostMounts are the mount records of a host, as one call has read and changed them.
type hostMounts struct {
	engine  *engine
	records mountRecords
	volumes map[string]volume.Volume // those in the records that exist
}

// readMounts reads the records for a cluster, or for any. It drops what they say about volumes that were removed:
// otherwise whoever uses such a name next would get another group's data, or give its own away.
func (e *engine) readMounts(ctx context.Context, cluster string) (*hostMounts, error) {
	records, err := e.listMountRecords(ctx, cluster)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, r := range records {
		names = append(names, r.volume, r.below)
	}
	found, err := e.findVolumes(ctx, slices.DeleteFunc(names, func(name string) bool { return name == "" }))
	if err != nil {
		return nil, err
	}
	h := &hostMounts{engine: e, records: records, volumes: map[string]volume.Volume{}}
	for _, v := range found {
		h.volumes[v.Name] = v
	}
	h.forgetRemoved(ctx)
	return h, h.detachLeft(ctx)
}

func (e *engine) listMountRecords(ctx context.Context, cluster string) (records mountRecords, _ error) {
	filters := client.Filters{}.Add("label", labelMountTime)
	volumes, err := e.client().VolumeList(ctx, client.VolumeListOptions{Filters: filters})
	if err != nil {
		return nil, e.failed(err, "list volumes")
	}
	hasEnded := map[string]bool{}
	for _, v := range volumes.Items {
		ended := v.Labels[labelMountEnded]
		isTemporary := v.Labels[labelMountTemporary] == "true"
		switch {
		case ended == "":
			records = append(records, mountRecordOf(v.Labels))
		case ended != cluster:
			hasEnded[ended] = true
		case !isTemporary: // it has returned
			_, _ = e.client().VolumeRemove(ctx, v.Name, client.VolumeRemoveOptions{}) // else the next call does
		}
	}
	for n := range records {
		records[n].ended = hasEnded[records[n].cluster]
	}
	return records.sorted(), nil
}

func (h *hostMounts) exists(name string) bool { return h.volumes[name].Name != "" }

// add writes a record. It counts for this call even if that fails.
func (h *hostMounts) add(ctx context.Context, r mountRecord) error {
	h.records = append(h.records, r).sorted()
	return h.engine.createVolume(ctx, r.name(), r.labels())
}

// ignore drops a record for this call.
func (h *hostMounts) ignore(r mountRecord) {
	h.records = h.records.filter(func(other mountRecord) bool { return other != r })
}

// remove ignores a failure, after which a later call finds the record outdated again.
func (h *hostMounts) remove(ctx context.Context, r mountRecord) {
	h.ignore(r)
	_, _ = h.engine.client().VolumeRemove(ctx, r.name(), client.VolumeRemoveOptions{})
}

// forgetRemoved removes the records of volumes that are gone. Where that would give a path its previous volume back,
// with outdated data, a use without a volume takes their place.
func (h *hostMounts) forgetRemoved(ctx context.Context) {
	isGone := func(r mountRecord) bool { return !h.exists(r.volume) }
	for _, r := range slices.Backward(h.records.filter(isGone)) {
		started := h.records.startedAt(r.writer, r.path)
		hasOlderVolume := len(started.filter(isGone)) < len(started)
		switch {
		case !hasOlderVolume || started[0] != r:
			h.remove(ctx, r)
		case r.volume != "":
			h.ignore(r)
			err := h.add(ctx, mountRecord{writer: r.writer, path: r.path, time: r.time, use: true, ended: r.ended})
			if err == nil {
				h.remove(ctx, r)
			}
		}
	}
}

// detachLeft gives a kept volume to its group once the volume in which it lay is gone.
func (h *hostMounts) detachLeft(ctx context.Context) error {
	for _, r := range h.records.filter(func(r mountRecord) bool { return r.below != "" && isUnnamed(r.volume) }) {
		hasLeft := slices.ContainsFunc(h.records.of(r.volume), func(other mountRecord) bool { return other.left })
		if hasLeft && !r.use {
			h.ignore(r)
			continue
		}
		if h.exists(r.below) {
			continue
		}
		detached := r
		detached.below = ""
		detached.within = ""
		detached.left = !r.use
		if err := h.add(ctx, detached); err != nil {
			return err
		}
		h.ignore(r)
		if r.use { // the first record stays: wouldLoseKept asks for its name
			h.remove(ctx, r)
		}
	}
	return nil
}

// catchUp adds the uses that containers lack: an earlier release has started them, or a node that then died.
func (h *hostMounts) catchUp(ctx context.Context, containers []container.Summary) error {
	for _, listed := range containers {
		by := writer{listed.Labels[labelCluster], listed.Labels[labelGroup]}
		mounts := mountsOf(by, listed.Labels, listed.Mounts)
		isInstance := nameOf(listed) == containerName(listed.Labels[labelInstance])
		mayCount := isInstance && listed.Labels[labelExclusive] != "false" && listed.State != container.StateCreated
		addsHostname := !isJob(listed.Labels) && slices.ContainsFunc(mounts, h.lacksHostname)
		addsRecord := addsHostname || h.lacksUse(mounts)
		if !mayCount || !addsRecord {
			continue
		}
		c, err := h.engine.inspect(ctx, listed.ID)
		if err != nil {
			return err
		}
		if c != nil && hasStarted(c) {
			_ = h.addUses(ctx, mounts.withHostnameOf(c), creationOf(c)) // the container tells the next call again
		}
	}
	return nil
}

// lacksUse reports whether the mounts are those of an exclusive group's container, and may be newer than the records.
func (h *hostMounts) lacksUse(mounts mountRecords) bool {
	isRecorded := func(m mountRecord) bool { return slices.ContainsFunc(h.records, m.isSameMount) }
	return slices.ContainsFunc(mounts, isRecorded) && slices.ContainsFunc(mounts, h.needsUse)
}

func (h *hostMounts) needsUse(m mountRecord) bool {
	isRenamed := m.hostname != "" && m.hostname != h.records.hostnameAt(m)
	isNew := isRenamed || !h.records.isCurrent(m)
	return h.exists(m.volume) && isNew
}

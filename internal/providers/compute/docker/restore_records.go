package docker

import (
	"context"
	"path"
	"slices"
	"time"

	"github.com/moby/moby/api/types/mount"
)

// affected returns the records that the volume's removal deletes, changes or creates: its own, those of the kept
// volumes that lie in it, and the uses without a volume at its paths. before are the records before the restore.
func (v *restoring) affected(records, before mountRecords) mountRecords {
	own := before.of(v.Name)
	if hasWriter(v.RestoredVolume) {
		own = append(own, mountRecord{writer: writer{group: v.Writer.Group}, path: path.Clean(v.Path)})
	}
	inner := before.filter(func(r mountRecord) bool { return r.below == v.Name && isUnnamed(r.volume) })
	return records.filter(func(r mountRecord) bool {
		if r.volume == "" {
			return slices.ContainsFunc(own, func(o mountRecord) bool { return o.group == r.group && o.path == r.path })
		}
		return r.volume == v.Name || len(inner.of(r.volume)) > 0
	})
}

// resetRecords gives an overwritten volume the records of its origin.
func (r *volumeRestore) resetRecords(ctx context.Context, v *restoring) error {
	if v.Phase != phaseOverwriting {
		return nil
	}
	var before mountRecords
	isOriginal := map[string]bool{}
	for _, labels := range v.Origin.Records {
		record := mountRecordOf(labels)
		before = append(before, record)
		isOriginal[record.name()] = true
		if err := r.target.createVolume(ctx, record.name(), labels); err != nil {
			return err
		}
	}
	records, err := r.target.listMountRecords(ctx, r.fence.Cluster)
	if err != nil {
		return err
	}
	for _, record := range v.affected(records, before) {
		if isOriginal[record.name()] {
			continue
		}
		if err := r.target.removeVolume(ctx, record.name()); err != nil {
			return err
		}
	}
	return nil
}

// assign makes the volume the last one that its writer has had at its path. Those above it are assigned already.
func (r *volumeRestore) assign(ctx context.Context, v *restoring) error {
	if !hasWriter(v.RestoredVolume) {
		return nil
	}
	if !v.Writer.Exclusive && !isUnnamed(v.Name) { // a shared volume has no records
		return nil
	}
	e := r.target
	by := writer{r.fence.Cluster, v.Writer.Group}
	h, err := e.readMounts(ctx, by.cluster)
	if err != nil {
		return err
	}
	mounts := namedMounts(*v.Writer)
	for _, held := range h.records.held(by.cluster).filter(by.has) {
		isNamed := slices.ContainsFunc(mounts, func(m mount.Mount) bool { return m.Source == held.volume })
		if !isNamed && held.volume != v.Name {
			mounts = append(mounts, mount.Mount{Source: held.volume, Target: held.path})
		}
	}
	record := mountRecord{writer: by, volume: v.Name, path: path.Clean(v.Path), unstarted: true}
	record.below, record.within = placeOf(record.path, mounts)
	if err := e.writeFirstRecord(ctx, record); err != nil {
		return err
	}
	h, err = e.readMounts(ctx, by.cluster)
	if err != nil {
		return err
	}
	hostTime := time.Now().Add(time.Duration(e.clockAhead.Load()))
	return h.addUses(ctx, mountRecords{record}, h.records.after(hostTime.Round(0)))
}

package docker

import (
	"context"

	"github.com/asctl/as/internal/providers"
)

// UndoRestore implements providers.BackupRunner. A volume that a move had marked as replaced gets that mark again,
// since its data is outdated.
func (p *Provider) UndoRestore(ctx context.Context, fence providers.Fence, restore providers.VolumeRestore) error {
	r, err := p.newRestore(fence, restore)
	if err != nil {
		return err
	}
	return r.watched(ctx, func(ctx context.Context) error {
		if _, err := r.target.measure(ctx); err != nil { // for syncProgram
			return err
		}
		return r.forAll(ctx, r.freeSpace, r.putBack, r.resetRecords, r.markUndone, r.removeOldCopy)
	})
}

// freeSpace removes what is incomplete. That may have filled the disk, so that no entry can be written.
func (r *volumeRestore) freeSpace(ctx context.Context, v *restoring) error {
	if v.Phase == "" {
		return nil
	}
	old, err := r.target.lastMark(ctx, r.fence, v.Name+r.BackupSuffix)
	if err != nil {
		return err
	}
	written := old
	if v.Phase == phaseOverwriting {
		written = v.last
		if err := r.checkOldCopy(ctx, v); err != nil {
			return err
		}
	}
	if written.mark != providers.VolumeIncomplete {
		return nil
	}
	r.stall.Reset(diskStall)
	return r.target.wipe(ctx, written)
}

func (r *volumeRestore) checkOldCopy(ctx context.Context, v *restoring) error {
	if !v.Origin.Existed {
		return nil
	}
	err := r.target.checkCurrent(ctx, r.fence, v.Name+r.BackupSuffix)
	if providers.ClassOf(err) == providers.NotFound {
		return providers.Errorf(providers.Failed, "the old data of volume %s was removed: %w", v.Name, err)
	}
	return err
}

func (r *volumeRestore) putBack(ctx context.Context, v *restoring) (err error) {
	if v.Phase != phaseOverwriting {
		return nil
	}
	if !v.Origin.Existed {
		if err := r.enter(ctx, v, v.Phase, providers.VolumeIncomplete); err != nil {
			return err
		}
		r.stall.Reset(diskStall)
		return r.target.wipe(ctx, v.last)
	}
	v.last, err = r.recreate(ctx, v.last, v.Origin.Labels)
	if err != nil {
		return err
	}
	return r.fill(ctx, v.last, func(copier string) error { return r.stream(ctx, r.target, v.Name+r.BackupSuffix, copier) })
}

// markUndone writes an entry for an unchanged volume too, which stops a RestoreVolumes that is still under way.
func (r *volumeRestore) markUndone(ctx context.Context, v *restoring) error {
	if v.Phase == phaseOverwriting {
		return r.enter(ctx, v, phaseUndone, v.Origin.Mark)
	}
	unchanged := *v
	phase := v.Phase
	if phase == phaseBegun {
		phase = phaseUndone
	}
	err := r.enter(ctx, v, phase, v.last.mark)
	if isDiskFault(err) { // that call cannot write its entry either
		*v = unchanged
		return nil
	}
	return err
}

func (r *volumeRestore) removeOldCopy(ctx context.Context, v *restoring) error {
	if v.Phase != phaseUndone {
		return nil
	}
	old, err := r.target.lastMark(ctx, r.fence, v.Name+r.BackupSuffix)
	if err != nil {
		return err
	}
	r.stall.Reset(diskStall)
	err = r.target.wipe(ctx, old)
	if providers.ClassOf(err) == providers.Conflict { // somebody's container has the copy, which must not hold the service
		return nil
	}
	return err
}

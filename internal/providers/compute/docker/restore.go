package docker

import (
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// volumeRestore is one call of RestoreVolumes or UndoRestore.
type volumeRestore struct {
	volumeCopy
	volumes    []providers.RestoredVolume
	repository *repository // nil in UndoRestore
}

func (p *Provider) newRestore(fence providers.Fence, restore providers.VolumeRestore) (*volumeRestore, error) {
	if restore.BackupSuffix == "" {
		return nil, invalid("a restore needs a suffix for the old data")
	}
	transfer := providers.VolumeTransfer{Target: restore.Host, BackupSuffix: restore.BackupSuffix, Progress: func(int) {}}
	if restore.Progress != nil {
		transfer.Progress = restore.Progress
	}
	for _, v := range restore.Volumes {
		transfer.Names = append(transfer.Names, v.Name)
	}
	outerFirst := slices.SortedStableFunc(slices.Values(restore.Volumes), func(a, b providers.RestoredVolume) int {
		return strings.Compare(a.Path, b.Path)
	})
	return call(p, restore.Host, func(e *engine) (*volumeRestore, error) {
		c := volumeCopy{VolumeTransfer: transfer, fence: fence, target: e}
		return &volumeRestore{volumeCopy: c, volumes: outerFirst}, nil
	})
}

// RestoreVolumes implements providers.BackupRunner.
func (p *Provider) RestoreVolumes(
	ctx context.Context, fence providers.Fence, settings providers.RepositorySettings, restore providers.VolumeRestore,
) error {
	r, err := p.newRestore(fence, restore)
	if err != nil {
		return err
	}
	r.repository = p.repository(settings, fence, restore.Host)
	err = r.repository.with(ctx, r.check)
	if err == nil {
		err = r.watched(ctx, r.restore)
	}
	if providers.ClassOf(err) == providers.NotFound {
		return providers.Errorf(providers.Failed, "%w", err)
	}
	return err
}

// check finds what would fail the restore, before anything is changed.
func (r *volumeRestore) check(ctx context.Context, c *resticContainer) error {
	if err := r.target.checkRestorable(ctx, r.Names); err != nil {
		return err
	}
	return c.checkBackups(ctx, r.volumes...)
}

func (e *engine) checkRestorable(ctx context.Context, names []string) error {
	if err := e.checkCopyable(ctx, names); err != nil {
		return providers.Errorf(providers.ClassOf(err), "a restore has the limits of a move: %w", err)
	}
	return nil
}

// checkBackups returns an error unless each volume's snapshot exists, and has what its restore reads.
func (c *resticContainer) checkBackups(ctx context.Context, volumes ...providers.RestoredVolume) error {
	var ids []string
	for _, v := range volumes {
		ids = append(ids, v.Snapshot)
	}
	found, ignored, err := c.snapshots(ctx, ids...)
	if err != nil {
		return err
	}
	if len(ignored) > 0 {
		return c.explain(ignored...)
	}
	for _, v := range volumes {
		content := copierPath
		if len(v.Load) > 0 {
			content = dumpPath
		}
		fits := func(s resticSnapshot) bool { return s.ID == v.Snapshot && slices.Equal(s.Paths, []string{content}) }
		if !slices.ContainsFunc(found, fits) {
			return providers.NotRestorable{Err: invalid("backup %.8s of volume %s does not consist of %s", v.Snapshot, v.Name, content)}
		}
		if content == dumpPath && !hasWriter(v) {
			return invalid("the backup of volume %s is a dump, and no exclusive group is there to load it", v.Name)
		}
	}
	return nil
}

func hasWriter(v providers.RestoredVolume) bool { return v.Writer != nil && v.Path != "" }

// restore notes the origins of all volumes first: the removal of one changes the records of those that lie in it.
func (r *volumeRestore) restore(ctx context.Context) error {
	return r.forAll(ctx, r.begin, r.replace, r.resetRecords, r.assign)
}

// forAll takes each step for all volumes before the next one. It stops if another call has changed one meanwhile.
func (r *volumeRestore) forAll(ctx context.Context, steps ...func(context.Context, *restoring) error) error {
	volumes, err := r.readLedgers(ctx)
	if err != nil {
		return err
	}
	for _, step := range steps {
		for _, v := range volumes {
			r.stall.Reset(copyStall)
			if err := r.target.checkStillLast(ctx, v.last); err != nil {
				return err
			}
			if err := step(ctx, v); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *volumeRestore) begin(ctx context.Context, v *restoring) (err error) {
	if err := r.target.checkOnlyReaders(ctx, v.Name); err != nil {
		return err
	}
	if v.Phase == phaseBegun || v.Phase == phaseOverwriting {
		return nil
	}
	v.Origin, err = r.readOrigin(ctx, v)
	if err != nil {
		return err
	}
	return r.enter(ctx, v, phaseBegun, v.last.mark)
}

// keepOld copies the volume to the one with BackupSuffix, and then allows it to be overwritten.
func (r *volumeRestore) keepOld(ctx context.Context, v *restoring) (err error) {
	v.last, err = r.backUp(ctx, v.Name)
	if err != nil {
		return err
	}
	if err := r.target.checkOnlyReaders(ctx, v.Name); err != nil { // or UndoRestore could not remove it either
		return err
	}
	return r.enter(ctx, v, phaseOverwriting, providers.VolumeIncomplete)
}

func (r *volumeRestore) replace(ctx context.Context, v *restoring) (err error) {
	if v.Phase == phaseBegun {
		if err := r.keepOld(ctx, v); err != nil {
			return err
		}
	}
	v.last, err = r.recreate(ctx, v.last, v.Origin.Labels)
	if err != nil {
		return err
	}
	return r.fill(ctx, v.last, func(string) error {
		r.stall.Stop() // restic's container has timeouts of its own
		defer r.stall.Reset(copyStall)
		write := r.writeFiles
		if len(v.Load) > 0 {
			write = r.load
		}
		work := func(ctx context.Context, c *resticContainer) error { return write(ctx, c, v) }
		return r.repository.inContainer(ctx, r.repository.lockName(), copierMounts(v.Name, true), work)
	})
}

func (r *volumeRestore) writeFiles(ctx context.Context, c *resticContainer, v *restoring) error {
	if err := r.target.checkStillLast(ctx, v.last); err != nil { // see fill
		return err
	}
	return c.restoreFiles(ctx, v.Snapshot, r.Progress)
}

// restoreFiles takes no lock, so it works with a repository that is full or locked. restic verifies all that it reads.
func (c *resticContainer) restoreFiles(ctx context.Context, snapshot string, progress func(bytes int)) error {
	var reported int64
	_, err := c.run(ctx, resticRun{
		args: []string{
			"restore", "--json", "--no-lock", "--sparse", "--exclude-xattr", "security.selinux", "--target", "/",
			"--", snapshot,
		},
		progress: func(bytes int64) {
			progress(int(bytes - reported))
			reported = bytes
		},
	})
	return err
}

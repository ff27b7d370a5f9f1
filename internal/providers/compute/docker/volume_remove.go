package docker

import (
	"context"
	"errors"
	"slices"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// DeleteVolume implements providers.VolumeMover.
func (p *Provider) DeleteVolume(ctx context.Context, host, name string, mark providers.VolumeMark) error {
	return p.change(host, func(e *engine) error {
		all, err := e.readMarks(ctx)
		if err != nil {
			return err
		}
		if all.last(name).mark != mark {
			return providers.Errorf(providers.Conflict, "host %s: a move has changed volume %s meanwhile", e.host, name)
		}
		if err := e.wipe(ctx, all.last(name)); err != nil {
			return err
		}
		return e.removeMarks(ctx, all[name])
	})
}

// DiscardCopy implements providers.VolumeMover. The entry comes last, because the copy may have filled the disk.
func (p *Provider) DiscardCopy(ctx context.Context, fence providers.Fence, host, name string) error {
	return p.change(host, func(e *engine) error {
		last, err := e.lastMark(ctx, fence, name)
		mark := last.mark
		if err == nil && mark == providers.VolumeIncomplete {
			mark = ""
			err = e.wipe(ctx, last)
		}
		if err == nil {
			_, err = e.appendMark(ctx, fence, last, mark)
		}
		return err
	})
}

// wipe removes a volume with its readers and mount records, if the entry is the last of its ledger. It lists the readers
// first, so that however late it goes on, it leaves those of a later call, and with them the volume.
func (e *engine) wipe(ctx context.Context, entry markEntry) error {
	name := entry.volume
	containers, err := e.containersWith(ctx, name)
	if err != nil {
		return err
	}
	if err := e.checkStillLast(ctx, entry); err != nil {
		return err
	}
	if slices.ContainsFunc(containers, func(c container.Summary) bool { return !isReader(c) }) {
		return providers.Errorf(providers.Conflict, "host %s: a container mounts volume %s", e.host, name)
	}
	for _, c := range containers {
		err := e.removeReader(ctx, nameOf(c))
		if errors.Is(err, context.DeadlineExceeded) {
			return providers.Errorf(providers.Failed,
				"host %s: an earlier copy still has volume %s open; if that lasts, restart Docker there", e.host, name)
		}
		if err != nil {
			return e.failed(err, "remove container %s", nameOf(c))
		}
	}
	exists, err := e.hasVolume(ctx, name) // Podman would remove one whose name starts like this
	if exists {
		err = e.removeVolume(ctx, name)
	}
	if err == nil {
		_, err = e.readMounts(ctx, "") // which drops the records
	}
	return err
}

func (e *engine) removeVolume(ctx context.Context, name string) error {
	_, err := e.client().VolumeRemove(ctx, name, client.VolumeRemoveOptions{})
	if err != nil && !errdefs.IsNotFound(err) {
		return e.failed(err, "remove volume %s", name)
	}
	return nil
}

func (e *engine) containersWith(ctx context.Context, name string) ([]container.Summary, error) {
	containers, err := e.allContainers(ctx)
	return slices.DeleteFunc(containers, func(c container.Summary) bool {
		return !slices.ContainsFunc(volumeMounts(c.Mounts), func(m mount.Mount) bool { return m.Source == name })
	}), err
}

// checkOnlyReaders returns Conflict if a container would keep wipe from removing the volume.
func (e *engine) checkOnlyReaders(ctx context.Context, name string) error {
	containers, err := e.containersWith(ctx, name)
	if users := slices.DeleteFunc(containers, isReader); len(users) > 0 {
		return providers.Errorf(providers.Conflict, "host %s: container %s mounts volume %s", e.host, nameOf(users[0]), name)
	}
	return err
}

func (e *engine) checkNoWriter(ctx context.Context, name string) error {
	containers, err := e.allContainers(ctx)
	writes := func(m mount.Mount) bool { return m.Source == name && !m.ReadOnly }
	for _, c := range containers {
		runs := !slices.Contains(idleStates, c.State) && !isReader(c)
		if runs && slices.ContainsFunc(volumeMounts(c.Mounts), writes) {
			return providers.Errorf(providers.Conflict, "host %s: container %s writes volume %s", e.host, nameOf(c), name)
		}
	}
	return err
}

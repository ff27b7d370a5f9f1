package docker

import (
	"context"
	"errors"
	"time"

	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// A copy fails if no data flows for copyStall. Removing a large volume and writing one to the disk may take longer.
const (
	copyStall = time.Minute
	diskStall = 10 * time.Minute
)

var errCopyStalled = errors.New("the copy makes no progress")

// CheckTransfer implements providers.VolumeMover.
func (p *Provider) CheckTransfer(ctx context.Context, t providers.VolumeTransfer) error {
	check := func(e *engine) error { return e.checkCopyable(ctx, t.Names) }
	if err := p.change(t.Source, check); err != nil {
		return err
	}
	return p.change(t.Target, check)
}

func (e *engine) checkCopyable(ctx context.Context, names []string) error {
	if _, err := e.measure(ctx); err != nil {
		return err
	}
	if e.podman.Load() {
		return invalid("host %s runs Podman, and volumes move only between Docker Engines", e.host)
	}
	found, err := e.findVolumes(ctx, names)
	for _, v := range found {
		if v.Driver != "local" || len(v.Options) > 0 {
			return invalid("host %s: volume %s has a driver or options, and only plain local volumes move", e.host, v.Name)
		}
	}
	return err
}

func (e *engine) needVolume(ctx context.Context, name string) (volume.Volume, error) {
	found, err := e.findVolumes(ctx, []string{name})
	switch {
	case err != nil:
		return volume.Volume{}, err
	case len(found) == 0:
		return volume.Volume{}, providers.Errorf(providers.NotFound, "host %s has no volume %s", e.host, name)
	}
	return found[0], nil
}

// CopyVolumes implements providers.VolumeMover.
func (p *Provider) CopyVolumes(ctx context.Context, fence providers.Fence, t providers.VolumeTransfer) error {
	c := volumeCopy{VolumeTransfer: t, fence: fence, source: p.engine(t.Source), target: p.engine(t.Target)}
	if c.source == nil || c.target == nil || c.source == c.target {
		return providers.Errorf(providers.Unavailable, "%q and %q are not two hosts of the settings", t.Source, t.Target)
	}
	return c.watched(ctx, func(ctx context.Context) error {
		if err := p.CheckTransfer(ctx, t); err != nil {
			return err
		}
		return c.run(ctx)
	})
}

// watched ends work when the timer stall expires.
func (c *volumeCopy) watched(ctx context.Context, work func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	c.stall = time.AfterFunc(copyStall, func() { cancel(errCopyStalled) })
	defer c.stall.Stop()
	err := work(ctx)
	hasStalled := err != nil && errors.Is(context.Cause(ctx), errCopyStalled)
	if hasStalled || isDiskFault(err) {
		return providers.Errorf(providers.Failed, "%w", err)
	}
	return err
}

// volumeCopy is one call of CopyVolumes. That of a restore has no source.
type volumeCopy struct {
	providers.VolumeTransfer
	fence          providers.Fence
	source, target *engine
	stall          *time.Timer
}

func (c *volumeCopy) run(ctx context.Context) error {
	if err := c.checkSource(ctx); err != nil {
		return err
	}
	for _, name := range c.Names {
		last, err := c.backUp(ctx, name)
		if err != nil {
			return err
		}
		if _, err := c.overwrite(ctx, c.source, name, last); err != nil {
			return err
		}
	}
	if err := c.checkSource(ctx); err != nil {
		return err
	}
	return c.target.copyMountRecords(ctx, c.source, c.fence.Cluster, c.Names)
}

// checkSource also keeps a state that is older than the end of a move from copying over the current data.
func (c *volumeCopy) checkSource(ctx context.Context) error {
	for _, name := range c.Names {
		if err := c.source.checkCurrent(ctx, c.fence, name); err != nil {
			return err
		}
		if err := c.source.checkNoWriter(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// checkCurrent returns an error unless the volume exists, and has no mark.
func (e *engine) checkCurrent(ctx context.Context, fence providers.Fence, name string) error {
	last, err := e.lastMark(ctx, fence, name)
	if err != nil {
		return err
	}
	if last.mark != "" {
		return invalid("host %s: volume %s is marked as %s", e.host, name, last.mark)
	}
	_, err = e.needVolume(ctx, name)
	return err
}

// backUp saves what the target has under the name, and returns the entry after which that may be overwritten.
func (c *volumeCopy) backUp(ctx context.Context, name string) (markEntry, error) {
	last, err := c.target.lastMark(ctx, c.fence, name)
	if err != nil || last.mark == providers.VolumeIncomplete {
		return last, err
	}
	if exists, err := c.target.hasVolume(ctx, name); !exists {
		return last, err
	}
	last, err = c.target.appendMark(ctx, c.fence, last, last.mark) // or an earlier call might overwrite it meanwhile
	if err != nil {
		return last, err
	}
	if err := c.target.checkNoWriter(ctx, name); err != nil {
		return last, err
	}
	backup, err := c.target.lastMark(ctx, c.fence, name+c.BackupSuffix)
	if err == nil {
		backup, err = c.overwrite(ctx, c.target, name, backup)
	}
	if err == nil {
		_, err = c.target.appendMark(ctx, c.fence, backup, "")
	}
	if err == nil {
		err = c.target.checkNoWriter(ctx, name)
	}
	return last, err
}

// overwrite makes the target's volume whose ledger ends with last an incomplete one with the content of another.
func (c *volumeCopy) overwrite(ctx context.Context, from *engine, name string, last markEntry) (markEntry, error) {
	original, err := from.needVolume(ctx, name)
	if err != nil {
		return last, err
	}
	if last.volume != name { // by its labels, Docker Compose would take a backup for its own
		original.Labels = nil
	}
	claim, err := c.recreate(ctx, last, original.Labels)
	if err != nil {
		return claim, err
	}
	return claim, c.fill(ctx, claim, func(copier string) error { return c.stream(ctx, from, name, copier) })
}

// recreate makes the target's volume whose ledger ends with last an empty, incomplete one.
func (c *volumeCopy) recreate(ctx context.Context, last markEntry, labels map[string]string) (markEntry, error) {
	claim, err := c.target.appendMark(ctx, c.fence, last, providers.VolumeIncomplete)
	if err != nil {
		return claim, err
	}
	c.stall.Reset(diskStall)
	if err := c.target.wipe(ctx, claim); err != nil {
		return claim, err
	}
	c.stall.Reset(copyStall)
	options := client.VolumeCreateOptions{Name: claim.volume, Driver: "local", Labels: labels}
	delete(options.Labels, "com.docker.volume.anonymous") // `docker volume prune` removes such volumes
	if _, err := c.target.client().VolumeCreate(ctx, options); err != nil {
		return claim, c.target.failed(err, "create volume %s", claim.volume)
	}
	return claim, nil
}

// fill writes through a container that existed while the claim was the last entry. A later call removes that container
// before it writes itself.
func (c *volumeCopy) fill(ctx context.Context, claim markEntry, write func(copier string) error) error {
	copier, err := c.target.createReader(ctx, copierPrefix, claim.volume, true)
	if err != nil {
		return err
	}
	defer c.target.closeCopier(ctx, copier)
	if err := c.target.checkStillLast(ctx, claim); err != nil {
		return err
	}
	if err := write(copier); err != nil {
		return err
	}
	// This reader stays for readerLife, so the engine refuses the removal that a deposed leader may still send.
	if _, err := c.target.createReader(ctx, readerPrefix, claim.volume, false); err != nil {
		return err
	}
	c.stall.Reset(diskStall)
	defer c.stall.Reset(copyStall)
	if err := c.target.syncCopy(ctx, copier); err != nil {
		return err
	}
	return c.target.checkStillLast(ctx, claim)
}

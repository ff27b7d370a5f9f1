package docker

import (
	"cmp"
	"context"
	"strings"
	"syscall"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// conflictPause is the time between two attempts while another call creates or removes the container.
const conflictPause = 20 * time.Millisecond

// ensure creates the container of an instance. Its name makes it unique.
func (e *engine) ensure(
	ctx context.Context, fence providers.Fence, spec providers.MachineSpec,
) (_ providers.Machine, err error) {
	defer func() { err = e.notCreated(ctx, spec.Instance, err) }()
	h, err := e.admit(ctx, fence, spec.Instance)
	switch {
	case err != nil:
		return providers.Machine{}, err
	case h.last().end != "":
		return providers.Machine{}, gaveUp(spec.Instance, h.last().end)
	case h.container != nil:
		return e.describe(h.container, h.last()), e.complete(ctx, h, spec)
	}
	if err := e.create(ctx, fence, spec); err != nil {
		return providers.Machine{}, err
	}
	// A newer leader may have removed the instance meanwhile, and found no container yet.
	h, err = e.current(ctx, fence, spec.Instance)
	if err != nil && h.container != nil && h.last().end == removed {
		err = cmp.Or(e.remove(ctx, h), err)
	}
	if err != nil {
		return providers.Machine{}, err
	}
	return e.describe(h.container, h.last()), e.complete(ctx, h, spec)
}

// complete does what a container needs between its creation and its start.
func (e *engine) complete(ctx context.Context, h holding, spec providers.MachineSpec) error {
	if spec.Exclusive {
		if err := e.recordMounts(ctx, writer{h.last().cluster, spec.Group}, h.container); err != nil {
			return err
		}
	}
	if err := e.joinNames(ctx, h, spec); err != nil {
		return err
	}
	return e.giveFiles(ctx, h.container, spec)
}

// create returns when the instance's container exists, whichever call has created it.
func (e *engine) create(ctx context.Context, fence providers.Fence, spec providers.MachineSpec) error {
	chosen, err := e.chooseImage(ctx, spec)
	if err != nil {
		return err
	}
	if !spec.Exclusive || len(namedMounts(spec)) == 0 {
		return e.createFrom(ctx, fence, spec, chosen)
	}
	// The groups of a shared volume have one kept volume for each path in it, so each must see what the last has chosen.
	return e.mountChoices.Do(ctx, e.host, func() error {
		if err := e.createFrom(ctx, fence, spec, chosen); err != nil {
			return err
		}
		made, err := e.inspect(ctx, containerName(spec.Instance))
		if made == nil {
			return err
		}
		return e.recordMounts(ctx, writer{fence.Cluster, spec.Group}, made)
	})
}

func (e *engine) createFrom(ctx context.Context, fence providers.Fence, spec providers.MachineSpec, chosen chosenImage) error {
	options := createOptions(fence, spec, e.network)
	chosen.applyTo(options.Config, spec)
	spec.Image = chosen.name
	mounts, err := e.mountsFor(ctx, fence.Cluster, spec)
	if err != nil {
		return err
	}
	if err := e.checkUnmarked(ctx, mounts); err != nil {
		return err
	}
	options.HostConfig.Mounts = mounts
	confine(options, spec)
	options.HostConfig.OomScoreAdj = e.oomScoreFor(ctx, spec, mounts)
	options.Config.Labels[labelInherited] = inheritedAmong(mounts, namedMounts(spec))
	if err := e.addCluster(ctx, options, spec); err != nil {
		return err
	}
	if err := e.addNames(ctx, &options, fence.Cluster, spec); err != nil {
		return err
	}
	e.makePrivate(ctx, fence, options)
	if err := e.publish(ctx, options, spec); err != nil {
		return err
	}
	if spec.Job != nil {
		configureJob(options)
	}
	if err := e.correctDefaults(ctx, options.HostConfig); err != nil {
		return err
	}
	if err := e.clearEntrypoint(ctx, options.Config, spec); err != nil {
		return err
	}
	return e.createWith(ctx, options, spec, chosen)
}

// createWith sends the request to the engine. It allows for another call that creates the container, and for a pruned image.
func (e *engine) createWith(
	ctx context.Context, options client.ContainerCreateOptions, spec providers.MachineSpec, chosen chosenImage,
) error {
	pulled := false
	for { // ends when the container exists, at the latest with the context
		err := e.changes.Do(ctx, e.host, func() error {
			_, err := e.client().ContainerCreate(ctx, options)
			return err
		})
		switch {
		case err == nil:
			return nil
		case errdefs.IsConflict(err): // another call creates it, or has done so
			made, err := e.inspect(ctx, containerName(spec.Instance))
			if made != nil || err != nil {
				return err
			}
			if err := providers.Pause(ctx, conflictPause); err != nil {
				return e.failed(err, "create a container for %s", spec.Instance)
			}
		case errdefs.IsNotFound(err) && e.pullPolicy(spec) != pullNever && !pulled: // the image was pruned just now
			again := spec
			again.Image = chosen.source
			if err := e.pullVersion(ctx, again, 0); err != nil {
				return err
			}
			options.Config.Image = chosen.source
			pulled = true
		case errdefs.IsInternal(err): // also Podman's error for a container that exists
			if made, _ := e.inspect(ctx, containerName(spec.Instance)); made != nil {
				return nil
			}
			return e.failed(err, "create a container for %s", spec.Instance)
		case errdefs.IsNotFound(err): // the image or a network
			return providers.Errorf(providers.InvalidConfiguration, "host %s: create a container for %s: %w",
				e.host, spec.Instance, err)
		default:
			return e.failed(err, "create a container for %s", spec.Instance)
		}
	}
}

// start starts a container that never ran.
func (e *engine) start(ctx context.Context, fence providers.Fence, instance string) (_ providers.Machine, err error) {
	defer func() { err = e.blameDisk(ctx, err) }()
	h, err := e.current(ctx, fence, instance)
	if err != nil {
		return providers.Machine{}, err
	}
	if h.container.State.Status == container.StateCreated {
		if err := e.checkInheritsAlone(ctx, h.container); err != nil {
			return providers.Machine{}, err
		}
		if err := e.checkUnmarked(ctx, volumeMounts(h.container.Mounts)); err != nil {
			return providers.Machine{}, err
		}
		failure := e.startContainer(ctx, h.container, instance)
		// The container has its address now, unless a newer leader has removed it meanwhile.
		if h, err = e.current(ctx, fence, instance); err != nil {
			return providers.Machine{}, err
		}
		if failure != nil {
			return providers.Machine{}, e.blamePublishing(ctx, e.notStarted(failure, h))
		}
		e.recordStart(ctx, h.container)
	}
	return e.report(ctx, h.container, h.last())
}

func (e *engine) startContainer(ctx context.Context, c *container.InspectResponse, instance string) error {
	if isJob(c.Config.Labels) {
		return e.startJob(ctx, c.ID, instance)
	}
	return e.changes.Do(ctx, e.host, func() error { return e.startPublished(ctx, c.ID) })
}

// notStarted returns the error of a start. The engine reports a command that cannot be executed as an invalid argument,
// or as an internal error if it does not know the runtime's words.
func (e *engine) notStarted(err error, h holding) error {
	instance, address := h.last().instance, h.container.Config.Labels[labelAddress]
	switch {
	case isUlimitRefused(err):
		e.forgetSetup() // the limit may be from a probe
		return providers.Errorf(providers.Failed, "host %s does not allow the ulimits of %s: lower them in providerConfig, "+
			"or raise the engine's own hard limits: %w", e.host, instance, err)
	case isJob(h.container.Config.Labels) && h.container.State.Error != "":
		return cannotStart(h.container.State.Error)
	case address != "" && strings.Contains(err.Error(), syscall.EADDRNOTAVAIL.Error()): // the engine has no code for it
		return providers.Errorf(providers.Failed,
			"host %s does not have the address %s: correct hosts.%s.address in the settings: %w", e.host, address, e.host, err)
	case errdefs.IsInternal(err):
		return providers.Errorf(providers.Failed, "host %s: start the container of %s: %w", e.host, instance, err)
	case errdefs.IsNotFound(err): // its network, because the container exists
		return providers.Errorf(providers.InvalidConfiguration, "host %s: start the container of %s: %w",
			e.host, instance, err)
	}
	return e.failed(err, "start the container of %s", instance)
}

// stop ends the container's process, and kills it after the time-out.
func (e *engine) stop(ctx context.Context, fence providers.Fence, instance string, timeout time.Duration) (killed bool, err error) {
	c, err := e.beginStop(ctx, fence, instance)
	if c == nil {
		return false, err
	}
	began := time.Now()
	if err := e.halt(ctx, c.ID, timeout); err != nil {
		return false, err
	}
	return time.Since(began) >= timeout && e.wasKilled(ctx, c.ID), nil
}

// beginStop returns the instance's container, if any, which is no longer parked.
func (e *engine) beginStop(ctx context.Context, fence providers.Fence, instance string) (*container.InspectResponse, error) {
	h, err := e.decide(ctx, fence, instance, func(_ holding, next *entry) error {
		next.unpark()
		return nil
	})
	if h.unwritable {
		err = nil
	}
	if err != nil || h.container == nil {
		return nil, err
	}
	if h.container.State.Status == container.StatePaused { // it cannot react to a signal
		_, _ = e.client().ContainerUnpause(ctx, h.container.ID, client.ContainerUnpauseOptions{}) // else it is killed
	}
	return h.container, nil
}

func (e *engine) halt(ctx context.Context, id string, timeout time.Duration) error {
	seconds := int((timeout + time.Second - 1) / time.Second)
	_, err := e.client().ContainerStop(ctx, id, client.ContainerStopOptions{Timeout: &seconds})
	if err == nil || errdefs.IsNotFound(err) {
		return nil
	}
	return e.failed(err, "stop container %s", id)
}

// discard removes the container of an instance for good.
func (e *engine) discard(ctx context.Context, fence providers.Fence, instance string) error {
	markRemoved := func(_ holding, next *entry) error {
		if next.end == "" {
			next.end = removed
		}
		return nil
	}
	h, err := e.decide(ctx, fence, instance, markRemoved)
	if h.unwritable { // the removal may free the space for its entry
		err = nil
		defer func() { _, _ = e.decide(ctx, fence, instance, markRemoved) }()
	}
	if err != nil || h.container == nil {
		return err
	}
	if h.container.State.Status != container.StateCreated {
		e.keepOutput(ctx, instance, h.container)
	}
	return e.blameDisk(ctx, e.remove(ctx, h))
}

// remove returns when the instance's container and its unnamed volumes are gone. Kept volumes stay, and so do those of
// an adopted container.
func (e *engine) remove(ctx context.Context, h holding) error {
	hasKept, err := e.wouldLoseKept(ctx, h.container)
	if err != nil {
		return err
	}
	isAdopted := h.last().machine != ""
	options := client.ContainerRemoveOptions{Force: true, RemoveVolumes: !isAdopted && !hasKept}
	err = e.removeContainer(ctx, h.container.ID, options)
	if err == nil && hasKept && !isAdopted {
		e.removeDisposable(ctx, h.container)
	}
	return err
}

func (e *engine) removeContainer(ctx context.Context, id string, options client.ContainerRemoveOptions) error {
	return e.changes.Do(ctx, e.host, func() error {
		for { // ends when the container is gone, at the latest with the context
			_, err := e.client().ContainerRemove(ctx, id, options)
			switch {
			case err == nil, errdefs.IsNotFound(err):
				return nil
			case !errdefs.IsConflict(err): // another call removes it
				return e.failed(err, "remove container %s", id)
			}
			if err := providers.Pause(ctx, conflictPause); err != nil {
				return e.failed(err, "remove container %s", id)
			}
		}
	})
}

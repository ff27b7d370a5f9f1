package docker

import (
	"context"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// parking returns the decision to park the present run of a container. It holds for no later run: when that ends, the
// container is not parked but stopped.
func parking(mode providers.ParkMode, c *container.InspectResponse) string {
	return string(mode) + " " + c.State.StartedAt
}

// unparked is in an entry instead of a decision that no longer holds.
const unparked = "NONE"

func (n *entry) unpark() {
	if n.park != "" {
		n.park = unparked
	}
}

// modeOf returns the mode in which a container of that status may be parked. Other programs pause containers, too, such
// as `docker commit`: these are parked only if a decision says so.
func modeOf(status container.ContainerState) providers.ParkMode {
	switch status {
	case container.StatePaused:
		return providers.ParkPaused
	case container.StateExited:
		return providers.ParkStopped
	}
	return ""
}

// withLatestPark returns the owner of a listed container with the latest decision to park it. A listing reads the ledgers
// before the containers, so one that was parked in between would seem to have exited, or to be paused by another program.
func (e *engine) withLatestPark(ctx context.Context, c *container.InspectResponse, owner entry) (entry, error) {
	if mode := modeOf(c.State.Status); mode == "" || owner.park == parking(mode, c) {
		return owner, nil
	}
	ledger, err := e.ledger(ctx, owner.instance)
	if len(ledger) > 0 {
		owner.park = ledger[len(ledger)-1].park
	}
	return owner, err
}

// passedBeforePause reports whether the last HEALTHCHECK of a container has passed, although the engine calls it
// unhealthy. The engine does so from a pause until the next check, by default for 30 s.
func passedBeforePause(c *container.InspectResponse) bool {
	h := c.State.Health
	return h != nil && h.Status == container.Unhealthy && len(h.Log) > 0 && h.Log[len(h.Log)-1].ExitCode == 0
}

// park writes the decision before it stops or pauses the container.
func (e *engine) park(
	ctx context.Context, fence providers.Fence, instance string, mode providers.ParkMode, timeout time.Duration,
) (_ providers.Machine, err error) {
	defer func() { err = e.blameDisk(ctx, err) }()
	runs := false
	takesEnded := mode == providers.ParkEnded
	if takesEnded {
		mode = providers.ParkStopped
	}
	h, err := e.currentAfter(ctx, fence, instance, func(h holding, next *entry) error {
		runs = h.container != nil && e.describe(h.container, h.last()).State == providers.MachineRunning
		keepsEnded := takesEnded && h.container != nil && h.container.State.Status == container.StateExited
		if runs || keepsEnded {
			next.park = parking(mode, h.container)
		}
		return nil
	})
	if err != nil || !runs {
		return e.describeCurrent(h, err)
	}
	var failure error
	began := time.Now()
	if mode == providers.ParkPaused {
		_, failure = e.client().ContainerPause(ctx, h.container.ID, client.ContainerPauseOptions{})
	} else {
		failure = e.halt(ctx, h.container.ID, timeout)
	}
	m, err := e.describeCurrent(e.current(ctx, fence, instance))
	m.Killed = mode == providers.ParkStopped && time.Since(began) >= timeout && e.wasKilled(ctx, h.container.ID)
	if err == nil && failure != nil && m.State == providers.MachineRunning {
		err = e.failed(failure, "park the container of %s", instance)
	}
	return m, err
}

// resume takes the decision back after the container runs, so that a call that ends in between can be repeated.
func (e *engine) resume(ctx context.Context, fence providers.Fence, instance string) (_ providers.Machine, err error) {
	defer func() { err = e.blameDisk(ctx, err) }()
	h, err := e.current(ctx, fence, instance)
	if err != nil {
		return providers.Machine{}, err
	}
	var failure error
	if e.describe(h.container, h.last()).State == providers.MachineParked {
		if err := e.checkUnmarked(ctx, volumeMounts(h.container.Mounts)); err != nil {
			return providers.Machine{}, err
		}
		if err := e.tellWarm(ctx, h.container, instance, false); err != nil {
			return providers.Machine{}, err
		}
		failure = e.changes.Do(ctx, e.host, func() error {
			if h.container.State.Status == container.StatePaused {
				_, err := e.client().ContainerUnpause(ctx, h.container.ID, client.ContainerUnpauseOptions{})
				return err
			}
			return e.startPublished(ctx, h.container.ID)
		})
	}
	m, err := e.describeCurrent(e.currentAfter(ctx, fence, instance, func(h holding, next *entry) error {
		if h.container != nil && e.describe(h.container, h.last()).State != providers.MachineParked {
			next.unpark()
		}
		return nil
	}))
	if err == nil && failure != nil && m.State == providers.MachineParked {
		err = e.blamePublishing(ctx, e.notStarted(failure, h))
	}
	return m, err
}

// describeCurrent describes what current has returned.
func (e *engine) describeCurrent(h holding, err error) (providers.Machine, error) {
	if err != nil {
		return providers.Machine{}, err
	}
	return e.describe(h.container, h.last()), nil
}

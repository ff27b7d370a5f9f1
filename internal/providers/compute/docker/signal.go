package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/events"
	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

var _ providers.Signaller = (*Provider)(nil)

const (
	// signalPrefix and a container's id are the key of the ledger with the claims to signal it.
	signalPrefix = "signal-"
	// signalTimeout is how long a call may take to write its claim and to send the signal.
	signalTimeout = 8 * time.Second
	// signalClaimLife is the age at which a claim without a signal is taken over.
	signalClaimLife = signalTimeout + 4*time.Second
)

// Signal implements providers.Signaller.
func (p *Provider) Signal(ctx context.Context, fence providers.Fence, host, instance string) error {
	if host == "" {
		return nil // no machine was ever made
	}
	return p.change(host, func(e *engine) error {
		c, err := e.beginStop(ctx, fence, instance)
		if !isAlive(c) {
			return err
		}
		return e.signalOnce(ctx, c)
	})
}

// Kill implements providers.Signaller.
func (p *Provider) Kill(ctx context.Context, fence providers.Fence, host, instance string) (bool, error) {
	if host == "" {
		return false, nil // no machine was ever made
	}
	return call(p, host, func(e *engine) (bool, error) {
		c, err := e.beginStop(ctx, fence, instance)
		if !isAlive(c) {
			return false, err
		}
		if err := e.send(ctx, c.ID, "SIGKILL"); err != nil {
			return false, err
		}
		if err := e.halt(ctx, c.ID, 0); err != nil { // not every engine waits for the exit
			return false, err
		}
		return e.wasKilled(ctx, c.ID), nil
	})
}

// isAlive accepts nil. For Podman, a paused container is not running.
func isAlive(c *container.InspectResponse) bool {
	if c == nil {
		return false
	}
	return c.State.Running || c.State.Paused
}

// signalOnce sends the container's stop signal unless an earlier call may have. Only the call that has written the
// last claim sends it, and a further claim needs proof that no signal has followed that one.
func (e *engine) signalOnce(ctx context.Context, c *container.InspectResponse) error {
	inMemory, err := e.memoryClaims(ctx, c.ID)
	if err != nil {
		return err
	}
	if inMemory > 0 {
		return e.takeOverInMemory(ctx, c, inMemory)
	}
	var last *volume.Volume
	for number := 0; ; { // each round reads a claim, or loses one that the next round reads
		name := ledgerName(signalPrefix+c.ID, number)
		found, err := e.client().VolumeInspect(ctx, name, client.VolumeInspectOptions{})
		if err == nil {
			last = &found.Volume
			number++
			continue
		}
		if !errdefs.IsNotFound(err) {
			return e.failed(err, "read volume %s", name)
		}
		if last == nil && e.isLoading(ctx, c) {
			return providers.Errorf(providers.Throttled, "its program does not handle the stop signal yet")
		}
		if last != nil {
			if unused, err := e.isUnused(ctx, last, c.ID); !unused {
				return err
			}
		}
		if sent, err := e.claimAndSignal(ctx, name, c); sent || err != nil {
			return err
		}
	}
}

// claimAndSignal returns false if another call has written the claim. It outlasts ctx, so that a leader that steps down
// leaves no claim unused.
func (e *engine) claimAndSignal(ctx context.Context, name string, c *container.InspectResponse) (bool, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), signalTimeout)
	defer cancel()
	claim := rand.Text()
	labels, err := e.ensureVolume(ctx, name, map[string]string{labelLedger: signalPrefix + c.ID, labelClaim: claim})
	if isDiskFault(err) {
		return true, e.claimInMemoryAndSignal(ctx, c, 0)
	}
	if labels[labelClaim] != claim {
		return false, err
	}
	return true, e.signalUnlessRaced(ctx, c, 0)
}

// isUnused reports whether the engine's events reach back to the claim, and have no signal for the container after it.
// It waits until the claim has expired, and at least for a second: an engine that has hung may still hold the request.
// A nil claim stands for those in memory, whose age is unknown.
func (e *engine) isUnused(ctx context.Context, claim *volume.Volume, id string) (bool, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	info, err := e.client().Info(ctx, client.InfoOptions{})
	if err != nil {
		return false, e.failed(err, "read the clock")
	}
	now, err := time.Parse(time.RFC3339Nano, info.Info.SystemTime)
	if err != nil {
		return false, e.failed(err, "read the clock")
	}
	since := time.Unix(1, 0)
	wait := signalClaimLife
	if claim != nil {
		age := max(0, now.Sub(createTime(*claim)))
		since = now.Add(-age - time.Second)
		wait = max(time.Second, signalClaimLife-age)
	}
	stream := e.client().Events(ctx, client.EventsListOptions{
		Since:   since.Format(time.RFC3339Nano),
		Until:   now.Add(wait).Format(time.RFC3339Nano),
		Filters: client.Filters{}.Add("event", claimAction(claim), "kill"),
	})
	for reachesBack := false; ; {
		select {
		case event := <-stream.Messages:
			switch {
			case createsClaim(event, claim, id):
				reachesBack = true
			case event.Actor.ID == id && event.Action == events.ActionKill:
				return false, nil
			}
		case err := <-stream.Err:
			if errors.Is(err, io.EOF) {
				return reachesBack, nil
			}
			return false, e.unlessRefused(err, id)
		}
	}
}

func claimAction(claim *volume.Volume) string {
	if claim == nil {
		return string(events.ActionExecCreate)
	}
	return string(events.ActionCreate)
}

func createsClaim(event events.Message, claim *volume.Volume, id string) bool {
	if claim == nil {
		return event.Actor.ID == id && strings.Contains(string(event.Action), claimCommand)
	}
	return event.Actor.ID == claim.Name || event.Actor.Attributes["name"] == claim.Name // Docker, Podman
}

// unlessRefused returns nil if a proxy before the socket forbids reading events.
func (e *engine) unlessRefused(err error, id string) error {
	if errdefs.IsPermissionDenied(err) {
		return nil
	}
	return e.failed(err, "find out whether container %s has got its signal", id)
}

// send signals the container's process, unless it has ended.
func (e *engine) send(ctx context.Context, id, signal string) error {
	_, failure := e.client().ContainerKill(ctx, id, client.ContainerKillOptions{Signal: signal})
	if failure == nil {
		return nil
	}
	if c, err := e.inspect(ctx, id); err == nil && !isAlive(c) {
		return nil
	}
	return e.failed(failure, "send %s to container %s", signal, id)
}

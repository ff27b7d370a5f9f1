package docker

import (
	"cmp"
	"context"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// A full disk takes no volume, and must not keep the container that fills it from ending. There, the claim to send the stop
// signal is an exec that is never started. Docker keeps it in memory for as long as the container runs.

const claimCommand = "as-signal-claim"

// memoryClaims counts those of the container.
func (e *engine) memoryClaims(ctx context.Context, id string) (count int, _ error) {
	c, err := e.inspect(ctx, id)
	if !isAlive(c) {
		return 0, err
	}
	for _, exec := range c.ExecIDs {
		x, err := e.inspectExec(ctx, exec)
		if err != nil {
			return 0, err
		}
		if x != nil && slices.Equal(x.args(), []string{claimCommand}) {
			count++
		}
	}
	return count, nil
}

// takeOverInMemory sends the signal if none has followed the earlier claims.
func (e *engine) takeOverInMemory(ctx context.Context, c *container.InspectResponse, earlier int) error {
	if unused, err := e.isUnused(ctx, nil, c.ID); !unused {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), signalTimeout)
	defer cancel()
	return e.claimInMemoryAndSignal(ctx, c, earlier)
}

func (e *engine) claimInMemoryAndSignal(ctx context.Context, c *container.InspectResponse, earlier int) error {
	if _, err := e.client().ExecCreate(ctx, c.ID, client.ExecCreateOptions{Cmd: []string{claimCommand}}); err != nil {
		return e.failed(err, "record the stop signal of container %s on a full disk", c.ID)
	}
	return e.signalUnlessRaced(ctx, c, earlier+1)
}

// signalUnlessRaced sends the signal unless there are more claims in memory than the caller knows of. If two calls both
// yield, a later one takes over.
func (e *engine) signalUnlessRaced(ctx context.Context, c *container.InspectResponse, known int) error {
	count, err := e.memoryClaims(ctx, c.ID)
	if err != nil {
		return err
	}
	if count > known {
		return providers.Errorf(providers.Throttled, "another node is sending the stop signal")
	}
	return e.send(ctx, c.ID, cmp.Or(c.Config.StopSignal, "SIGTERM"))
}

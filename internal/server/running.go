package server

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// confirmTimeout bounds the wait for an engine. Docker delays an inspection while it cleans up after the container's exit.
const confirmTimeout = 2 * time.Second

// mayHaveEnded implements v1.Config.MayHaveEnded.
func (o *outside) mayHaveEnded(ctx context.Context, i *autoscaling.Instance) bool {
	inspector, ok := o.compute[i.Provider].(providers.Adopter)
	if !ok {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	m, err := inspector.Inspect(ctx, i.Host, i.MachineID)
	return err != nil || m.State != providers.MachineRunning
}

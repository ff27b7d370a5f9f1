package server

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// hasEnded implements v1.Config.HasEnded.
func (o *outside) hasEnded(ctx context.Context, i *autoscaling.Instance) (bool, error) {
	inspector, ok := o.compute[i.Provider].(providers.Adopter)
	if !ok {
		return false, nil
	}
	m, err := inspector.Inspect(ctx, i.Host, i.MachineID)
	switch {
	case err == nil:
		return m.State != providers.MachineRunning, nil
	case providers.ClassOf(err) == providers.NotFound:
		return true, nil
	}
	return false, err
}

package server

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/docker"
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

// glance implements v1.Config.Glance. It asks only engines, since a cloud's API has a budget of requests.
func (o *outside) glance(ctx context.Context, provider, host string, machines []string) (map[string]autoscaling.Glance, error) {
	engines, isDocker := o.compute[provider].(*docker.Provider)
	if !isDocker {
		return nil, nil
	}
	return engines.Glance(ctx, host, machines)
}

package docker

import (
	"context"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"
)

// identify notes whether the engine is Podman. Without a response, what is known stays: a proxy before Docker's socket
// may forbid the question.
func (e *engine) identify(ctx context.Context) {
	version, err := e.client().ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return
	}
	namesPodman := func(c system.ComponentVersion) bool { return c.Name == "Podman Engine" }
	e.podman.Store(slices.ContainsFunc(version.Components, namesPodman))
}

// addHealth completes a listing of Podman, which has no health before version 6 but can be filtered by it.
func (e *engine) addHealth(ctx context.Context, owned []ownedContainer) error {
	lacksHealth := func(c ownedContainer) bool { return c.State == container.StateRunning && c.Health == nil }
	if !e.podman.Load() || !slices.ContainsFunc(owned, lacksHealth) {
		return nil
	}
	// In this order, a container is missed only if it recovers between two calls. It then counts as one without a check.
	health := map[string]*container.HealthSummary{}
	for _, status := range []container.HealthStatus{container.Starting, container.Healthy, container.Unhealthy} {
		filter := client.Filters{}.Add("health", string(status))
		found, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filter})
		if err != nil {
			return e.failed(err, "list %s containers", status)
		}
		for _, c := range found.Items {
			health[c.ID] = &container.HealthSummary{Status: status}
		}
	}
	for n := range owned {
		owned[n].Health = health[owned[n].ID]
	}
	return nil
}

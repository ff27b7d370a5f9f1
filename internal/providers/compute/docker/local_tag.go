package docker

import (
	"context"
	"strings"

	"github.com/moby/moby/client"
)

// HasOtherImage implements providers.ImageResolver.
func (p *Provider) HasOtherImage(ctx context.Context, host, machineID, tag string) (bool, error) {
	return call(p, host, func(e *engine) (bool, error) {
		tagged, err := e.findImage(ctx, tag)
		if tagged == nil {
			return false, err
		}
		inspected, err := e.client().ContainerInspect(ctx, machineID, client.ContainerInspectOptions{})
		if err != nil {
			return false, e.failed(err, "inspect container %s", machineID)
		}
		bare := func(id string) string { return strings.TrimPrefix(id, "sha256:") } // as Podman may write it
		return bare(inspected.Container.Image) != bare(tagged.ID), nil
	})
}

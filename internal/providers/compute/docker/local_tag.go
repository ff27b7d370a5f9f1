package docker

import (
	"context"
	"strings"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// LocalImages implements providers.ImageResolver.
func (p *Provider) LocalImages(
	ctx context.Context, host string, spec providers.MachineSpec, machineIDs []string,
) (next string, used []string, err error) {
	next, err = call(p, host, func(e *engine) (string, error) { return e.idOfNextImage(ctx, spec) })
	if next == "" || len(machineIDs) == 0 {
		return next, nil, err
	}
	used, err = call(p, host, func(e *engine) ([]string, error) { return e.imagesOf(ctx, machineIDs) })
	return next, used, err
}

func (e *engine) idOfNextImage(ctx context.Context, spec providers.MachineSpec) (string, error) {
	choice, err := e.selectImage(ctx, spec)
	if err != nil || choice.name == "" {
		return "", err
	}
	found, err := e.findImage(ctx, choice.name)
	if found == nil {
		return "", err
	}
	return bareID(found.ID), nil
}

func (e *engine) imagesOf(ctx context.Context, containers []string) (ids []string, _ error) {
	listed, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true, Filters: client.Filters{}.Add("id", containers...)})
	if err != nil {
		return nil, e.failed(err, "list containers")
	}
	for _, c := range listed.Items {
		ids = append(ids, bareID(c.ImageID))
	}
	return ids, nil
}

// bareID returns an image's id without the prefix that Podman does not always write.
func bareID(id string) string { return strings.TrimPrefix(id, "sha256:") }

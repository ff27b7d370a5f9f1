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
) (next, used []string, err error) {
	next, err = call(p, host, func(e *engine) ([]string, error) { return e.namesOfNextImage(ctx, spec) })
	if len(next) == 0 || len(machineIDs) == 0 {
		return next, nil, err
	}
	used, err = call(p, host, func(e *engine) ([]string, error) { return e.imagesOf(ctx, machineIDs) })
	return next, used, err
}

func (e *engine) namesOfNextImage(ctx context.Context, spec providers.MachineSpec) ([]string, error) {
	choice, err := e.selectImage(ctx, spec)
	if err != nil || choice.name == "" {
		return nil, err
	}
	found, err := e.findImage(ctx, choice.name)
	if found == nil {
		return nil, err
	}
	return append(digestsIn(spec.Image, found), fullID(found.ID)), nil
}

func (e *engine) idOfTag(ctx context.Context, tag string) (string, error) {
	found, err := e.findImage(ctx, tag)
	if found == nil {
		return "", err
	}
	return fullID(found.ID), nil
}

func (e *engine) imagesOf(ctx context.Context, containers []string) (ids []string, _ error) {
	listed, err := e.client().ContainerList(ctx, client.ContainerListOptions{Filters: client.Filters{}.Add("id", containers...)})
	if err != nil {
		return nil, e.failed(err, "list containers")
	}
	for _, c := range listed.Items {
		ids = append(ids, fullID(c.ImageID))
	}
	return ids, nil
}

// fullID returns an image's id with the prefix, which Podman does not always write.
func fullID(id string) string { return "sha256:" + strings.TrimPrefix(id, "sha256:") }

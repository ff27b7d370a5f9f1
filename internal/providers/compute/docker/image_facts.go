package docker

import (
	"context"
	"path"
	"strings"

	"github.com/moby/moby/api/types/image"

	"github.com/asctl/as/internal/providers"
)

var _ providers.ImageInspector = (*Provider)(nil)

// InspectImage implements providers.ImageInspector.
func (p *Provider) InspectImage(
	ctx context.Context, host string, spec providers.MachineSpec,
) (providers.ImageFacts, error) {
	return call(p, host, func(e *engine) (providers.ImageFacts, error) {
		found, err := e.presentImage(ctx, spec)
		if err != nil {
			return providers.ImageFacts{}, err
		}
		return e.factsOfImage(spec, found)
	})
}

// FetchImage implements providers.ImageInspector.
func (p *Provider) FetchImage(
	ctx context.Context, host string, spec providers.MachineSpec,
) (providers.ImageFacts, error) {
	return call(p, host, func(e *engine) (providers.ImageFacts, error) {
		found, err := e.fetchImage(ctx, spec)
		if err != nil {
			return providers.ImageFacts{}, err
		}
		return e.factsOfImage(spec, found)
	})
}

// presentImage returns the image that a launch would get without a pull, or nil if the host lacks it.
func (e *engine) presentImage(ctx context.Context, spec providers.MachineSpec) (*image.InspectResponse, error) {
	choice, err := e.selectImage(ctx, spec)
	if err != nil || choice.name == "" {
		return nil, err
	}
	return e.findImage(ctx, choice.name)
}

// fetchImage pulls the image if a launch would, and returns it. It works before the version exists.
func (e *engine) fetchImage(ctx context.Context, spec providers.MachineSpec) (*image.InspectResponse, error) {
	if e.pins(spec) {
		chosen, err := e.chooseImage(ctx, spec)
		if err != nil {
			return nil, err
		}
		return e.findImage(ctx, chosen.name)
	}
	if err := e.pullForNewVersion(ctx, spec); err != nil {
		return nil, err
	}
	return e.presentImage(ctx, spec)
}

// pullForNewVersion pulls the tag if the first launch of a version would.
func (e *engine) pullForNewVersion(ctx context.Context, spec providers.MachineSpec) error {
	if e.pullPolicy(spec) == pullNever {
		return nil
	}
	next := spec
	next.Version = "next" // no host has a ledger for it
	has, err := e.stockOf(ctx, next)
	if err != nil || has == imageCurrent {
		return err
	}
	if has == imageStale {
		_ = e.pullVersion(ctx, spec, e.pullStall) // after a failure, a launch takes the host's copy, too
		return nil
	}
	return e.pullVersion(ctx, spec, prepareStall)
}

// factsOfImage returns NotFound for nil.
func (e *engine) factsOfImage(spec providers.MachineSpec, found *image.InspectResponse) (providers.ImageFacts, error) {
	if found == nil {
		return providers.ImageFacts{}, providers.Errorf(providers.NotFound, "host %s lacks image %s", e.host, spec.Image)
	}
	facts := providers.ImageFacts{Architecture: imageArchitecture(found.Architecture)}
	switch digests := digestsIn(spec.Image, found); { // digestOf may ask the registry
	case hasDigest(found, spec.ImageDigest), found.ID == spec.ImageDigest:
		facts.Digest = spec.ImageDigest
	case len(digests) > 0:
		facts.Digest = digests[0]
	}
	if found.Config == nil {
		return facts, nil
	}
	facts.Volumes = volumePaths(found.Config.Volumes)
	facts.WorkingDir = found.Config.WorkingDir
	if words := strings.Fields(strings.Join(found.Config.Cmd, " ")); len(words) > 0 {
		facts.Program = path.Base(words[0])
	}
	for _, port := range declaredPorts(found.Config.ExposedPorts) {
		facts.Ports = append(facts.Ports, int32(port.Num()))
	}
	return facts, nil
}

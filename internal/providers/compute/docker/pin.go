package docker

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/image"

	"github.com/asctl/as/internal/providers"
)

// These labels of a container are Machine.ImageDigest and, as "true", Machine.ImageGone.
const (
	labelDigest = "as.image-digest"
	labelGone   = "as.image-gone"
)

// chosenImage is the image from which a container is created.
type chosenImage struct {
	name   string // for the engine
	source string // for a pull; name may be an id, which would be taken for a repository
	digest string
	gone   bool // it stands in for a digest that the host cannot get
}

func (c chosenImage) applyTo(config *container.Config, spec providers.MachineSpec) {
	config.Image = c.name
	config.Labels[labelDigest] = c.digest
	config.Labels[labelGone] = "" // those of the image do not count
	if c.gone {
		config.Labels[labelGone] = "true"
	} else if spec.ImageDigest != "" && c.digest != "" {
		config.Labels[labelPull] = pullKey(byDigest(spec))
	}
}

func describeImage(m *providers.Machine, id string, labels map[string]string) {
	if m.Group != "" { // the container was created for its instance
		m.ImageID = bareID(id)
		m.ImageDigest = labels[labelDigest]
		m.ImageGone = labels[labelGone] == "true"
	}
}

func isByDigest(name string) bool { return strings.Contains(name, "@") }

// byDigest returns the specification with its digest in Image. The tag stays in the name for people to read.
func byDigest(spec providers.MachineSpec) providers.MachineSpec {
	spec.Image += "@" + spec.ImageDigest
	return spec
}

// pins reports whether launches use the specification's digest. The provider's settings may have changed since that
// was recorded.
func (e *engine) pins(spec providers.MachineSpec) bool {
	return spec.ImageDigest != "" && e.pull != pullAlways && e.pull != pullNever
}

// findImage returns nil if the host lacks the image.
func (e *engine) findImage(ctx context.Context, name string) (*image.InspectResponse, error) {
	found, err := e.client().ImageInspect(ctx, name)
	if errdefs.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, e.failed(err, "look for image %s", name)
	}
	return &found.InspectResponse, nil
}

// ResolveImage implements providers.ImageResolver.
func (p *Provider) ResolveImage(
	ctx context.Context, host string, spec providers.MachineSpec,
) (providers.ResolvedImage, error) {
	e := p.engine(host)
	if e == nil { // as in Ensure
		return providers.ResolvedImage{}, providers.Errorf(providers.OutOfCapacity, "host %q is not in the settings", host)
	}
	if e.pull == pullAlways {
		return providers.ResolvedImage{}, nil
	}
	var image providers.ResolvedImage
	var err error
	if e.pull != pullNever {
		image.Stale, err = e.provideTag(ctx, spec)
		if err != nil {
			return providers.ResolvedImage{}, e.notCreated(ctx, spec.Instance, err)
		}
		image.Digest, err = e.digestOfTag(ctx, spec)
	}
	return image, err
}

// TagHasMoved implements providers.ImageResolver.
func (p *Provider) TagHasMoved(ctx context.Context, host string, spec providers.MachineSpec) (bool, error) {
	return call(p, host, func(e *engine) (bool, error) {
		login, err := e.loginFor(spec)
		if err != nil || !e.pins(spec) {
			return false, err
		}
		latest, err := p.latestDigest(ctx, e, spec, login)
		if err != nil {
			return false, providers.Errorf(providers.Failed, "host %s: look up %s: %s", e.host, spec.Image, login.explain(err))
		}
		if latest == spec.ImageDigest {
			return false, nil
		}
		pinned, err := e.findImage(ctx, byDigest(spec).Image) // an image may have several digests
		return !hasDigest(pinned, latest), err
	})
}

// chooseImage gives the host the image of a launch: that with its digest, or else that with its tag.
func (e *engine) chooseImage(ctx context.Context, spec providers.MachineSpec) (chosenImage, error) {
	if !e.pins(spec) {
		return e.chooseTag(ctx, spec)
	}
	hasSubstitute := false
	chosen, err := e.providePinned(ctx, spec, func(hasTag bool) error {
		hasSubstitute = hasTag && !spec.ExactImage
		if hasSubstitute {
			return e.pullOrBackOff(ctx, ctx, byDigest(spec))
		}
		return e.pullVersion(ctx, byDigest(spec), 0)
	})
	isGone := errors.Is(err, errUnknownImage)
	switch {
	case err == nil || ctx.Err() != nil:
		return chosen, err
	case isGone && spec.ExactImage:
		return chosen, providers.Errorf(providers.Failed, "host %s: image %s %w",
			e.host, byDigest(spec).Image, providers.ErrImageGone)
	case isGone:
		_, err = e.provideTag(ctx, spec)
	case hasSubstitute: // the registry fails
		err = nil
	case !spec.ExactImage && providers.ClassOf(err) == providers.Failed:
		// Registries have many words for an image that is gone. It is if the tag can be pulled, and the digest still not.
		if _, tagErr := e.provideTag(ctx, spec); tagErr != nil {
			return chosen, err
		}
		chosen, err = e.providePinned(ctx, spec, func(bool) error { return e.pullOrBackOff(ctx, ctx, byDigest(spec)) })
		if err == nil || ctx.Err() != nil {
			return chosen, err
		}
		err = nil
	}
	if err != nil {
		return chosen, err
	}
	chosen, err = e.describeTag(ctx, spec)
	chosen.gone = true
	return chosen, err
}

func (e *engine) chooseTag(ctx context.Context, spec providers.MachineSpec) (chosenImage, error) {
	if _, err := e.provideTag(ctx, spec); err != nil {
		return chosenImage{}, err
	}
	if e.pullPolicy(spec) == pullNever {
		choice, err := e.selectImage(ctx, spec)
		if choice.name == "" {
			return chosenImage{}, cmp.Or(err, e.neverPulled(spec.Image))
		}
	}
	digest, err := e.digestOfTag(ctx, spec)
	return chosenImage{name: spec.Image, source: spec.Image, digest: digest}, err
}

func (e *engine) neverPulled(image string) error {
	return invalid("host %s: image %s does not exist, and the provider pulls none", e.host, image)
}

// describeTag returns the image that the tag names on the host, in place of a pinned one. If that was loaded or built
// there, it is known by its id.
func (e *engine) describeTag(ctx context.Context, spec providers.MachineSpec) (chosenImage, error) {
	tag := spec.Image
	found, err := e.findImage(ctx, tag)
	if found == nil {
		return chosenImage{name: tag, source: tag}, err
	}
	digest, err := e.digestOf(ctx, spec, found)
	return chosenImage{name: tag, source: tag, digest: cmp.Or(digest, found.ID)}, err
}

// imageChoice says which of a host's images a specification stands for.
type imageChoice struct {
	name        string // for the engine; "": the host lacks the image
	isTag       bool   // no digest counts, or others have moved the tag on the host
	hasTag      bool
	wasProvided bool // the host has been given the pinned image for this version
}

// selectImage chooses between the tag and the digest. It pulls and records nothing.
func (e *engine) selectImage(ctx context.Context, spec providers.MachineSpec) (imageChoice, error) {
	tagged, err := e.findImageFor(ctx, spec.Namespace, spec.Image)
	choice := imageChoice{isTag: true, hasTag: tagged != nil}
	if choice.hasTag {
		choice.name = spec.Image
	}
	if err != nil || !e.pins(spec) {
		return choice, err
	}
	provided, err := e.volumeLabels(ctx, ledgerName(pullKey(byDigest(spec)), 0))
	if err != nil {
		return choice, err
	}
	choice.wasProvided = provided != nil
	choice.isTag, err = e.followsTag(ctx, spec, tagged, choice.wasProvided)
	if err != nil || choice.isTag {
		return choice, err
	}
	choice.name, err = e.nameOfPinned(ctx, spec)
	return choice, err
}

// providePinned returns the image with the specification's digest, and calls pull if the host lacks it. If others have
// moved the tag on the host, it returns that image instead.
func (e *engine) providePinned(
	ctx context.Context, spec providers.MachineSpec, pull func(hasTag bool) error,
) (chosenImage, error) {
	choice, err := e.selectImage(ctx, spec)
	if err != nil {
		return chosenImage{}, err
	}
	if choice.isTag {
		return e.describeTag(ctx, spec)
	}
	pinned := byDigest(spec)
	chosen := chosenImage{name: cmp.Or(choice.name, pinned.Image), source: pinned.Image, digest: spec.ImageDigest}
	if choice.name == "" {
		err = pull(choice.hasTag)
	}
	if err == nil && !choice.wasProvided {
		e.recordTag(ctx, spec.Image, "") // what it names now is no move
		if !choice.hasTag {
			e.recordMissingTag(ctx, spec)
		}
		e.recordVersion(ctx, pinned)
	}
	return chosen, err
}

// followsTag reports whether the tagged image, which may be nil, takes the place of the pinned one. wasProvided says
// that the host has been given the pinned image for this version.
func (e *engine) followsTag(
	ctx context.Context, spec providers.MachineSpec, tagged *image.InspectResponse, wasProvided bool,
) (bool, error) {
	if tagged == nil || hasDigest(tagged, spec.ImageDigest) || spec.ExactImage {
		return false, nil
	}
	return e.isMovedByOthers(ctx, spec, tagged, wasProvided && !e.keepsImage(spec))
}

// nameOfPinned returns the name under which the host has the specification's digest; "": it lacks it. containerd's
// store forgets the repository of an image that has lost its tag, but has the digest as its id.
func (e *engine) nameOfPinned(ctx context.Context, spec providers.MachineSpec) (string, error) {
	for _, name := range []string{byDigest(spec).Image, spec.ImageDigest} {
		if found, err := e.findImage(ctx, name); found != nil || err != nil {
			return name, err
		}
	}
	return "", nil
}

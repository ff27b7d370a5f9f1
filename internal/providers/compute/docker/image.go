package docker

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
)

// errUnknownImage is the cause of a pull's error if the registry has responded that it lacks the image.
var errUnknownImage = errors.New(phrase.UnknownImage)

// unknownImage matches the ways in which engines report that. Their code is the same for a rejected login.
var unknownImage = regexp.MustCompile(`(?i)manifest unknown|name unknown|manifest for .* not found|sha256:\w+:? not found`)

// pullImage returns the digest that the engine has reported, if any. It returns Failed for whatever error the engine
// reports, since its codes do not tell a registry that is down from an image that does not exist. The engine shares
// what it downloads between calls: a launch that cannot wait for the image continues where prepare is. The pull fails
// if it makes no progress for stall, unless that is 0.
func (e *engine) pullImage(ctx context.Context, spec providers.MachineSpec, stall time.Duration) (string, error) {
	image := spec.Image
	login, err := e.loginFor(spec)
	if err != nil {
		return "", err
	}
	pulling, cancel := context.WithCancel(ctx)
	defer cancel()
	progress := func() {}
	if stall > 0 {
		timer := time.AfterFunc(stall, cancel)
		defer timer.Stop()
		progress = func() { timer.Reset(stall) }
	}
	response, err := e.client().ImagePull(pulling, image, client.ImagePullOptions{RegistryAuth: login.header})
	digest := ""
	if err == nil {
		digest, err = awaitPull(pulling, response, progress)
	}
	switch {
	case err == nil:
		return digest, nil
	case ctx.Err() != nil:
		late := providers.Errorf(providers.Throttled, "host %s: image %s is still being pulled", e.host, image)
		late.RetryAfter = time.Second
		return "", late
	case pulling.Err() != nil:
		return "", providers.Errorf(providers.Failed, phrase.PullFailed+"no progress for %s", e.host, image, stall)
	case notSent(err):
		return "", e.failed(err, "pull %s", image)
	}
	err = errors.New(variantGuess.ReplaceAllString(err.Error(), ""))
	switch {
	case noVariant.MatchString(err.Error()):
		return "", e.lacksVariant(image)
	case isByDigest(image) && unknownImage.MatchString(err.Error()):
		return "", providers.Errorf(providers.Failed, phrase.PullFailed+"%w: %s",
			e.host, image, errUnknownImage, login.explain(err))
	}
	return "", providers.Errorf(providers.Failed, phrase.PullFailed+"%s", e.host, image, login.explain(err))
}

// awaitPull returns when the pull has ended. It calls progress for each message that differs from the last one about its
// layer: some engines repeat them while nothing happens.
func awaitPull(ctx context.Context, response client.ImagePullResponse, progress func()) (digest string, _ error) {
	last := map[string]string{}
	for m, err := range response.JSONMessages(ctx) {
		if err != nil {
			return "", err
		}
		if m.Error != nil {
			return "", m.Error
		}
		if reported, ok := strings.CutPrefix(m.Status, "Digest: "); ok {
			digest = reported
		}
		if state := fmt.Sprint(m.Status, m.Progress); state != last[m.ID] {
			last[m.ID] = state
			progress()
		}
	}
	return digest, ctx.Err()
}

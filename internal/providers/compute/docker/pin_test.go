package docker

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// pin returns the specification of a version with the digest that its tag resolves to now.
func (r *remoteImage) pin(t *testing.T, p *Provider, version string) providers.MachineSpec {
	t.Helper()
	spec := r.spec(version)
	image, err := p.ResolveImage(t.Context(), testHost, spec)
	if err != nil || !strings.HasPrefix(image.Digest, "sha256:") {
		t.Fatalf("%s resolves to %+v, %v", version, image, err)
	}
	spec.ImageDigest = image.Digest
	return spec
}

// wantRelease creates another container of the specification, and checks which image it has.
func (r *remoteImage) wantRelease(t *testing.T, p *Provider, spec providers.MachineSpec, want string) providers.Machine {
	t.Helper()
	spec.Instance = r.spec("").Instance
	m, err := p.Ensure(t.Context(), fence(1), spec)
	succeed(t, err)
	found, err := r.Client.ContainerInspect(t.Context(), m.ID, client.ContainerInspectOptions{})
	succeed(t, err)
	if got := found.Container.Config.Labels["release"]; got != want {
		t.Fatalf("%s has release %q, want %q", spec.Version, got, want)
	}
	return m
}

// removeImages leaves the host without containers, and without the images of the registry.
func (r *remoteImage) removeImages(t *testing.T) {
	t.Helper()
	succeed(t, r.Empty())
	ctx := context.WithoutCancel(t.Context()) // it also cleans up
	all, err := r.Client.ImageList(ctx, client.ImageListOptions{Filters: client.Filters{}.Add("label", "release")})
	succeed(t, err)
	for _, image := range all.Items {
		_, _ = r.Client.ImageRemove(ctx, image.ID, client.ImageRemoveOptions{Force: true}) // it may be listed twice
	}
}

func (r *remoteImage) pullByHand(t *testing.T) {
	t.Helper()
	pull, err := r.Client.ImagePull(t.Context(), r.name, client.ImagePullOptions{})
	succeed(t, err)
	succeed(t, pull.Wait(t.Context()))
}

func TestALaunchHasItsDigestUnlessOthersMoveTheTag(t *testing.T) {
	tier.Real(t)
	r := newRemoteImage(t)
	t.Cleanup(func() { r.removeImages(t) })
	p := r.leader(t, pullMissing)
	first := r.pin(t, p, "web@1")
	if m := r.wantRelease(t, p, first, "0"); m.ImageDigest != first.ImageDigest {
		t.Errorf("the machine has %q", m.ImageDigest)
	}
	r.release.Store(1)
	second := r.pin(t, p, "web@2") // which moves the tag on the host
	r.wantRelease(t, p, second, "1")
	requests := r.requests.Load()
	r.wantRelease(t, r.leader(t, pullMissing), first, "0")
	if r.requests.Load() != requests {
		t.Error("a host that has the image has asked the registry")
	}

	r.release.Store(2)
	wantNext := func(release string) {
		t.Helper()
		next, _, err := p.LocalImages(t.Context(), testHost, first, nil)
		if m := r.wantRelease(t, p, first, release); next == "" || next != m.ImageID {
			t.Errorf("the launch was to get %q, %v, and has %q", next, err, m.ImageID)
		}
	}
	wantNext("0")
	r.pullByHand(t)
	if m := r.wantRelease(t, p, first, "2"); m.ImageDigest == first.ImageDigest || m.ImageGone {
		t.Errorf("the machine hides that the tag was moved: %+v", m)
	}
	succeed(t, p.Prepare(t.Context(), testHost, r.spec("other@1"))) // its pull finds the same image
	r.wantRelease(t, p, first, "2")
	exact := first
	exact.ExactImage = true
	r.wantRelease(t, p, exact, "0")
	r.wantRelease(t, r.leader(t, pullAlways), first, "2")

	_, err := r.Client.ImageTag(t.Context(), client.ImageTagOptions{Source: testImage, Target: r.name})
	succeed(t, err)
	wantNext("")
	for _, p := range []*Provider{p, r.leader(t, pullNever)} {
		image, err := p.ResolveImage(t.Context(), testHost, r.spec("web@3"))
		if err != nil || image != (providers.ResolvedImage{}) {
			t.Errorf("an image that was built on the host resolves to %+v, %v", image, err)
		}
	}
	_, err = r.Client.ImageRemove(t.Context(), r.name, client.ImageRemoveOptions{})
	succeed(t, err)
}

func TestANewHostGetsTheDigestWhateverCopyOfTheTagItHas(t *testing.T) {
	tier.Real(t)
	r := newRemoteImage(t)
	t.Cleanup(func() { r.removeImages(t) })
	p := r.leader(t, pullMissing)
	spec := r.pin(t, p, "web@1")
	r.release.Store(1)
	r.removeImages(t)
	r.wantRelease(t, p, spec, "0")

	r.removeImages(t)
	r.pullByHand(t) // as into the snapshot from which hosts are rented
	succeed(t, p.Prepare(t.Context(), testHost, spec))
	r.down.Store(true)
	r.wantRelease(t, p, spec, "0")
	r.wantRelease(t, p, spec, "0")
}

func TestALaunchUsesTheTagIfItsDigestCannotBeHad(t *testing.T) {
	tier.Real(t)
	r := newRemoteImage(t)
	t.Cleanup(func() { r.removeImages(t) })
	p := r.leader(t, pullMissing)
	spec := r.spec("web@1")
	spec.ImageDigest = "sha256:" + strings.Repeat("0", 64)
	exact := spec
	exact.ExactImage = true
	if _, err := p.Ensure(t.Context(), fence(1), exact); !errors.Is(err, providers.ErrImageGone) {
		t.Errorf("a launch that needs the digest: %v", err)
	}
	if m := r.wantRelease(t, p, spec, "0"); !m.ImageGone {
		t.Error("the machine hides that its digest is gone")
	}
	succeed(t, p.Prepare(t.Context(), testHost, spec))

	r.down.Store(true)
	if m := r.wantRelease(t, p, spec, "0"); !m.ImageGone {
		t.Error("the machine hides that its digest could not be pulled")
	}
	_, err := p.Ensure(t.Context(), fence(1), exact)
	contracttest.WantError(t, err, providers.Failed, "pull")
	if errors.Is(err, providers.ErrImageGone) {
		t.Errorf("a registry that is down counts as one without the image: %v", err)
	}
	if image, err := p.ResolveImage(t.Context(), testHost, r.spec("web@2")); err != nil || image.Stale == "" {
		t.Errorf("without a registry, the tag resolves to %+v, %v", image, err)
	}
}

func TestPodmanTellsTheDigestOfAnImage(t *testing.T) {
	tier.Real(t)
	d := newPodman(t)
	want, err := d.Podman("image", "inspect", "--format", "{{.Digest}}", testImage).Output()
	succeed(t, err)
	e := newProvider(t, d).engines[testHost]
	found, err := e.findImage(t.Context(), testImage)
	succeed(t, err)
	if got, err := e.pulledDigest(t.Context(), found.ID); got == "" || got != strings.TrimSpace(string(want)) {
		t.Errorf("got %q, %v; want %s", got, err, want)
	}
}

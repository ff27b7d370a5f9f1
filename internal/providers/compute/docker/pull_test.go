package docker

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// remoteImage is an image in a registry that a test controls.
type remoteImage struct {
	*daemon
	name              string
	release, requests atomic.Int32
	down, hangs       atomic.Bool
	launches          int
}

func newRemoteImage(t *testing.T) *remoteImage {
	r := &remoteImage{daemon: sharedDaemon(t)}
	r.name = r.movingRegistry(t, func(w http.ResponseWriter, request *http.Request) bool {
		r.requests.Add(1)
		switch {
		case r.hangs.Load():
			<-request.Context().Done()
		case r.down.Load():
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			return true
		}
		return false
	}, &r.release) + "/remote:v1"
	return r
}

// leader returns the provider of a new leader.
func (r *remoteImage) leader(t *testing.T, pull string) *Provider {
	p := newProvider(t, r.daemon)
	p.engines[testHost].pull, p.engines[testHost].pullStall = pull, time.Minute
	return p
}

func (r *remoteImage) spec(version string) providers.MachineSpec {
	r.launches++
	spec := specOf(fmt.Sprintf("i-%017x", r.launches))
	spec.Image, spec.Version = r.name, version
	return spec
}

// wantLaunch creates a container of the version, and checks which image it has and whether the registry was asked.
func (r *remoteImage) wantLaunch(t *testing.T, p *Provider, version, release string, asks bool) {
	t.Helper()
	before := r.requests.Load()
	m, err := p.Ensure(t.Context(), fence(1), r.spec(version))
	if err != nil {
		t.Fatal(err)
	}
	found, err := r.Client.ContainerInspect(t.Context(), m.ID, client.ContainerInspectOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if got, asked := found.Container.Config.Labels["release"], r.requests.Load() > before; got != release || asked != asks {
		t.Errorf("%s has release %q, asked the registry: %t; want %q, %t", version, got, asked, release, asks)
	}
}

func TestANewVersionPullsItsTagOnce(t *testing.T) {
	tier.Real(t)
	r := newRemoteImage(t)
	p := r.leader(t, pullMissing)
	r.wantLaunch(t, p, "web@1", "0", true)
	r.release.Store(1)
	r.wantLaunch(t, r.leader(t, pullMissing), "web@1", "0", false)
	r.wantLaunch(t, r.leader(t, pullNever), "web@2", "0", false)
	r.wantLaunch(t, p, "", "0", false) // from before the upgrade
	r.wantLaunch(t, p, "web@2", "1", true)

	r.release.Store(2)
	for range 2 {
		if err := r.leader(t, pullMissing).Prepare(t.Context(), testHost, r.spec("web@3")); err != nil {
			t.Fatal(err)
		}
		r.release.Store(0)
	}
	r.wantLaunch(t, p, "web@3", "2", false)
	r.wantLaunch(t, r.leader(t, pullAlways), "web@3", "0", true)
	r.release.Store(1)
	if err := r.leader(t, pullAlways).Prepare(t.Context(), testHost, r.spec("")); err != nil {
		t.Fatal(err)
	}
	r.wantLaunch(t, p, "", "1", false)

	found, err := r.Client.ImageInspect(t.Context(), r.name)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Client.ImageTag(t.Context(), client.ImageTagOptions{Source: testImage, Target: r.name}); err != nil {
		t.Fatal(err)
	}
	r.wantLaunch(t, p, "web@4", "", false) // built on the host
	if isTagWithDigest(found.RepoDigests[0], found.InspectResponse) || isTagWithDigest(found.ID, found.InspectResponse) {
		t.Error("a digest or an id counts as a tag")
	}
}

func TestAHostLaunchesItsImageWhileTheRegistryFails(t *testing.T) {
	tier.Real(t)
	r := newRemoteImage(t)
	r.wantLaunch(t, r.leader(t, pullMissing), "web@1", "0", true)
	r.release.Store(1)
	r.down.Store(true)
	for _, pull := range []string{pullMissing, pullAlways} {
		p := r.leader(t, pull)
		r.wantLaunch(t, p, "web@2", "0", true)
		r.wantLaunch(t, p, "web@2", "0", false)
	}
	p := r.leader(t, pullMissing)
	contracttest.WantError(t, p.Prepare(t.Context(), testHost, r.spec("web@2")), providers.Failed, "launches the image that it has",
		"`pull: never`")
	r.down.Store(false)
	if err := p.Prepare(t.Context(), testHost, r.spec("web@2")); err != nil {
		t.Fatal(err)
	}
	r.wantLaunch(t, p, "web@2", "1", false)

	r.hangs.Store(true)
	for _, pull := range []string{pullMissing, pullAlways} {
		p := r.leader(t, pull)
		p.engines[testHost].pullStall = 100 * time.Millisecond
		if _, err := p.Ensure(t.Context(), fence(1), r.spec("web@3")); err != nil {
			t.Errorf("pull %s: %v", pull, err)
		}
	}
}

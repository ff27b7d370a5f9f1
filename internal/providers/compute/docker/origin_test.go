package docker

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/image"
	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// putOnHost gives the tag to a new image that no registry has, and returns its id. Like a built image, an imported one
// has no trace of its origin.
func (r *remoteImage) putOnHost(t *testing.T, isLoaded bool) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "machine")
	succeed(t, os.WriteFile(program, []byte(program), 0o600))
	if isLoaded {
		succeed(t, dockertest.LoadAs(t.Context(), r.Client, program, r.name, runtime.GOARCH))
	} else {
		source := client.ImageImportSource{Source: bytes.NewReader(orPanic(dockertest.Archive(program))), SourceName: "-"}
		response := orPanic(r.Client.ImageImport(t.Context(), source, r.name, client.ImageImportOptions{}))
		defer response.Close()
		orPanic(io.Copy(io.Discard, response))
	}
	return orPanic(r.Client.ImageInspect(t.Context(), r.name)).ID
}

func TestANewVersionRunsTheBuildThatWasPutOnTheHost(t *testing.T) {
	tier.Soak(t, "containerd", "docker")
	for name, c := range map[string]struct{ isLoaded, isPushed, keeps bool }{
		"loaded over a pulled image":     {isLoaded: true, isPushed: true},
		"built over a pulled image":      {isPushed: true},
		"built over a kept pulled image": {isPushed: true, keeps: true},
		"loaded over a kept one":         {isLoaded: true, keeps: true},
		"built over a kept one":          {keeps: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRemoteImage(t)
			t.Cleanup(func() { r.removeImages(t) })
			if !c.isPushed {
				r.name = strings.Replace(r.name, "remote", "unpushed", 1)
				r.down.Store(c.isLoaded) // a load is recognized without the registry
				r.putOnHost(t, c.isLoaded)
			}
			p := r.leader(t, pullMissing)
			digest := ""
			deploy := func(version string) (imageID string) {
				spec := r.spec(version)
				if c.keeps {
					spec.Config = []byte(`{"keepImage": true}`)
				}
				if !c.keeps || digest == "" {
					digest = orPanic(p.ResolveImage(t.Context(), testHost, spec)).Digest
				}
				spec.ImageDigest = digest
				succeed(t, p.Prepare(t.Context(), testHost, spec))
				m := orPanic(p.Ensure(t.Context(), fence(1), spec))
				return orPanic(r.Client.ContainerInspect(t.Context(), m.ID, client.ContainerInspectOptions{})).Container.Image
			}
			old := deploy("web@1")
			want := r.putOnHost(t, c.isLoaded)
			if got := deploy("web@2"); got != want {
				t.Errorf("it runs %.19s, want %.19s; the old build is %.19s", got, want, old)
			}
		})
	}
}

// Only one host pulls a tag. The others get its digest, and so lack the tag until someone builds it there.
func TestABuildRunsOnAHostThatGotTheOldImageByItsDigest(t *testing.T) {
	tier.Soak(t, "containerd", "docker")
	r := newRemoteImage(t)
	t.Cleanup(func() { r.removeImages(t) })
	p := r.leader(t, pullMissing)
	spec := r.spec("web@1")
	spec.ImageDigest = orPanic(p.ResolveImage(t.Context(), testHost, spec)).Digest
	succeed(t, p.engines[testHost].forgetTags(t.Context(), orPanic(r.Client.ImageInspect(t.Context(), r.name)).ID))
	r.removeImages(t)
	succeed(t, p.Prepare(t.Context(), testHost, spec))

	want := r.putOnHost(t, false)
	next := r.spec("web@2")
	next.ImageDigest = spec.ImageDigest
	m := orPanic(p.Ensure(t.Context(), fence(1), next))
	got := orPanic(r.Client.ContainerInspect(t.Context(), m.ID, client.ContainerInspectOptions{})).Container.Image
	if got != want {
		t.Errorf("it runs %.19s, want %.19s", got, want)
	}
}

func TestOnlyDockerHubDeniesWhatItLacks(t *testing.T) {
	e := cannedEngine(func(*http.Request) (int, any) {
		return http.StatusInternalServerError, "denied: requested access to the resource is denied"
	}).withAPI("1.52")
	for name, want := range map[string]bool{"app": false, "team/app": false, "registry.test/team/app": true} {
		if got := e.registryMayHave(t.Context(), providers.MachineSpec{Image: name}, name, "id"); got != want {
			t.Errorf("the registry may have %s: %t, want %t", name, got, want)
		}
	}
}

func TestWhichImagesOfContainerdsStoreArePulledAgain(t *testing.T) {
	id := "sha256:" + strings.Repeat("1", 64)
	pulledFrom := func(repository string) *image.Identity {
		return &image.Identity{Pull: []image.PullIdentity{{Repository: repository}}}
	}
	const denied = "denied: requested access to the resource is denied"
	for name, c := range map[string]struct {
		api      string
		identity *image.Identity
		record   map[string]string
		registry string // its error; "": it has the tag, and not the digest
		isLoaded bool
		want     stock
	}{
		"no identity":             {api: "1.53", want: imageCurrent},
		"the identity of a build": {api: "1.53", identity: &image.Identity{}, want: imageCurrent},
		"the identity of a pull":  {api: "1.53", identity: pulledFrom("docker.io/library/app"), registry: denied, want: imageStale},
		"pulled and renamed":      {api: "1.53", identity: pulledFrom("r.test/other"), registry: denied, want: imageCurrent},
		"pulled by the provider":  {api: "1.52", record: map[string]string{labelTagImage: id, labelTagDigest: id}, registry: denied, want: imageStale},
		"moved since that pull":   {api: "1.52", record: map[string]string{labelTagImage: "other"}, want: imageCurrent},
		"loaded":                  {api: "1.52", isLoaded: true, want: imageCurrent},
		"an old copy":             {api: "1.52", want: imageStale},
		"no such repository":      {api: "1.52", registry: denied, want: imageCurrent},
		"the registry is down":    {api: "1.52", registry: "connection refused", want: imageStale},
		"a proxy hides the call":  {api: "1.52", registry: "403 Forbidden", want: imageStale},
	} {
		found := image.InspectResponse{ID: id, RepoDigests: []string{"app@" + id}, Identity: c.identity}
		if c.isLoaded {
			succeed(t, json.Unmarshal([]byte(`{"annotations": {"io.containerd.image.name": "app"}}`), &found.Descriptor))
		}
		e := cannedEngine(func(r *http.Request) (int, any) {
			switch path := r.URL.Path; {
			case strings.Contains(path, "/images/"):
				return http.StatusOK, found
			case strings.Contains(path, "/volumes/"):
				return http.StatusNotFound, "no such volume"
			case strings.HasSuffix(path, "/volumes") && c.record != nil:
				return http.StatusOK, volume.ListResponse{Volumes: []volume.Volume{{Labels: c.record}}}
			case strings.Contains(path, "/distribution/") && c.registry != "":
				return http.StatusInternalServerError, c.registry
			case strings.Contains(path, id):
				return http.StatusNotFound, "manifest unknown"
			}
			return http.StatusOK, struct{}{}
		}).withAPI(c.api)
		got, err := e.stockOf(t.Context(), providers.MachineSpec{Image: "app", Version: "web@2"})
		if got != c.want || err != nil {
			t.Errorf("%s: stock %d, error %v; want %d", name, got, err, c.want)
		}
	}
}

package docker

import (
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/test/tier"
)

// pruning is an added host whose leader changes after each call.
type pruning struct {
	*remoteImage
	t   *testing.T
	now time.Time
}

func newPruning(t *testing.T) *pruning {
	p := &pruning{newRemoteImage(t), t, time.Now()}
	left, err := p.Client.ImageList(t.Context(), client.ImageListOptions{Filters: client.Filters{}.Add("label", "release")})
	succeed(t, err)
	for _, found := range left.Items { // by other tests
		_, err := p.Client.ImageRemove(t.Context(), found.ID, client.ImageRemoveOptions{Force: true})
		succeed(t, err)
	}
	return p
}

func (p *pruning) provider(added bool) *Provider {
	provider := p.leader(p.t, pullAlways)
	provider.engines[testHost].added = added
	return provider
}

func (p *pruning) pull(added bool, name string, release int32) client.ImageInspectResult {
	p.t.Helper()
	p.release.Store(release)
	spec := p.spec("")
	spec.Image = name
	succeed(p.t, p.provider(added).Prepare(p.t.Context(), testHost, spec))
	found, err := p.Client.ImageInspect(p.t.Context(), name)
	succeed(p.t, err)
	return found
}

// pass lets hours pass in which only these images are needed.
func (p *pruning) pass(hours time.Duration, needed ...string) {
	p.t.Helper()
	succeed(p.t, p.provider(true).PruneImages(p.t.Context(), testHost, needed, p.now))
	p.now = p.now.Add(hours * time.Hour)
	succeed(p.t, p.provider(true).PruneImages(p.t.Context(), testHost, needed, p.now))
}

func (p *pruning) wantImage(name string, exists bool) {
	p.t.Helper()
	if _, err := p.Client.ImageInspect(p.t.Context(), name); (err == nil) != exists {
		p.t.Fatalf("image %s: %v; want it to exist: %t", name, err, exists)
	}
}

func TestPulledImagesGoADayAfterTheirLastUse(t *testing.T) {
	tier.Real(t)
	p := newPruning(t)
	untagged := strings.TrimSuffix(p.name, ":v1")
	old, current := p.pull(true, p.name, 0), p.pull(true, p.name, 1)
	p.pull(true, untagged, 1)
	_, digest, _ := strings.Cut(current.RepoDigests[0], "@")
	for _, name := range []string{p.name, untagged, untagged + ":any@" + digest, current.ID, current.ID[7:19]} {
		p.pass(23)
		p.pass(48, name)
		p.wantImage(p.name, true)
	}
	p.wantImage(old.ID, false)
	p.pass(23)
	succeed(t, p.provider(false).PruneImages(t.Context(), testHost, nil, p.now.Add(unusedImageLife)))
	p.wantImage(current.ID, true)
	p.pass(1)
	p.wantImage(current.ID, false)
	p.pass(0)
	if left, err := p.Client.VolumeList(t.Context(), client.VolumeListOptions{}); err != nil || len(left.Items) > 0 {
		t.Errorf("records are left: %+v, %v", left.Items, err)
	}
}

func TestImagesOfOthersStay(t *testing.T) {
	tier.Real(t)
	p := newPruning(t)
	earlier, tagged, used := p.name+"-earlier", p.name+"-tagged", p.name
	p.pull(false, earlier, 0)
	p.pull(true, earlier, 0)
	_, err := p.Client.ImageTag(t.Context(), client.ImageTagOptions{Source: p.pull(true, tagged, 1).ID, Target: "mine"})
	succeed(t, err)
	p.pull(true, used+"-too", 2)
	_, err = p.provider(true).Ensure(t.Context(), fence(1), p.spec(""))
	succeed(t, err)
	p.pass(48)
	for _, name := range []string{testImage, earlier, "mine", used, used + "-too"} {
		p.wantImage(name, true)
	}
}

package docker

import (
	"encoding/json"
	"fmt"
	"runtime"
	"testing"

	"github.com/moby/moby/api/types/image"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

func TestTheFactsOfAnImageAreCleanAndSorted(t *testing.T) {
	var found image.InspectResponse
	succeed(t, json.Unmarshal([]byte(`{"Id": "a", "Architecture": "aarch64", "Config": {
		"Volumes": {"/var//db/": {}, "data": {}, "/data": {}},
		"WorkingDir": "/data", "Cmd": ["/bin/db --password word"],
		"ExposedPorts": {"443/tcp": {}, "80": {}, "80/tcp": {}, "53/udp": {}, "x": {}}}}`), &found))
	facts, err := (&engine{}).factsOfImage(providers.MachineSpec{Image: "app"}, &found)
	if got := fmt.Sprint(facts); err != nil || got != "{ [/data /var/db] [80 443] arm64 /data db}" {
		t.Errorf("%s, %v", got, err)
	}
}

func TestTheFactsAreThoseOfTheImageThatALaunchGets(t *testing.T) {
	tier.Soak(t, "docker")
	r := newRemoteImage(t)
	t.Cleanup(func() { r.removeImages(t) })
	p := r.leader(t, pullMissing)
	ctx := t.Context()
	digest := func(facts providers.ImageFacts, err error) string {
		t.Helper()
		if err != nil || facts.Architecture != runtime.GOARCH {
			t.Fatalf("%+v, %v", facts, err)
		}
		return facts.Digest
	}
	tag := r.spec("")
	succeed(t, p.ValidateSpec(providers.MachineSpec{Image: tag.Image}))
	_, err := p.InspectImage(ctx, testHost, tag)
	contracttest.WantError(t, err, providers.NotFound, "lacks image")
	_, err = r.leader(t, pullNever).FetchImage(ctx, testHost, tag)
	contracttest.WantError(t, err, providers.NotFound, "lacks image")

	first := digest(p.FetchImage(ctx, testHost, tag))
	pinned := r.pin(t, p, "web@1")
	r.wantRelease(t, p, pinned, "0")
	r.release.Store(1)
	kept := tag
	kept.Config = []byte(`{"keepImage": true}`)
	if first != pinned.ImageDigest || digest(p.FetchImage(ctx, testHost, kept)) != first {
		t.Error("keepImage does not get the image of the first launch")
	}
	second := digest(p.FetchImage(ctx, testHost, tag))
	requests := r.requests.Load()
	if second == first || digest(p.InspectImage(ctx, testHost, tag)) != second {
		t.Error("a new version does not get the pushed image")
	}
	if digest(p.InspectImage(ctx, testHost, pinned)) != first || r.requests.Load() != requests {
		t.Error("a pinned version follows the tag, or asks the registry")
	}
	r.wantRelease(t, p, pinned, "0")
	r.down.Store(true)
	if digest(p.FetchImage(ctx, testHost, tag)) != second {
		t.Error("the host's copy does not count while the registry fails")
	}

	r.down.Store(false)
	r.removeImages(t)
	pinned.Version = ""
	if digest(p.FetchImage(ctx, testHost, pinned)) != first {
		t.Error("a new host does not pull the pinned image")
	}
	_, err = r.Client.ImageTag(ctx, client.ImageTagOptions{Source: testImage, Target: r.name})
	succeed(t, err)
	if digest(p.InspectImage(ctx, testHost, pinned)) == first {
		t.Error("an image that was built on the host does not count")
	}
	_, err = r.Client.ImageRemove(ctx, r.name, client.ImageRemoveOptions{})
	succeed(t, err)
}

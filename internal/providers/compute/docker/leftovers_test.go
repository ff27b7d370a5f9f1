package docker

import (
	"crypto/rand"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/asctl/as/test/tier"
)

func TestASweepRemovesWhatCallsThatTimedOutHaveLeft(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	ctx := t.Context()
	e := newProvider(t, d).engine(testHost)
	countImages := func() int { return len(orPanic(d.Client.ImageList(ctx, client.ImageListOptions{})).Items) }
	e.clockAhead.Store(int64(time.Hour))
	e.sweep(ctx, nil) // an earlier test with a long log leaves the image that copies files
	e.clockAhead.Store(0)
	before := countImages()
	for _, name := range []string{probeName, meterName, meterName} {
		image := probeImage{e, name}
		succeed(t, image.load(ctx, []byte(rand.Text())))
		orPanic(image.createContainer(ctx, container.HostConfig{}))
	}
	succeed(t, e.importImage(ctx, checkImage, ownFile("data", "x")))
	unnamed := orPanic(d.Client.VolumeCreate(ctx, client.VolumeCreateOptions{})).Volume.Name
	reader := readerPrefix + rand.Text()
	for _, name := range []string{reader, "as-reader-of-mine", "gas-meter"} {
		options := client.ContainerCreateOptions{Name: name, Config: &container.Config{Image: testImage, Cmd: []string{"/none"}}}
		if name == reader {
			options.HostConfig = &container.HostConfig{Mounts: []mount.Mount{{Type: mount.TypeVolume, Source: unnamed, Target: readerPath}}}
		}
		orPanic(d.Client.ContainerCreate(ctx, options))
	}
	sweepAfter := func(age time.Duration, wantContainers, wantImages int) {
		t.Helper()
		e.swept = time.Time{}
		e.clockAhead.Store(int64(age))
		e.sweep(ctx, nil)
		containers := len(orPanic(d.Client.ContainerList(ctx, client.ContainerListOptions{All: true})).Items)
		if images := countImages() - before; containers != wantContainers || images != wantImages {
			t.Errorf("after %s: %d containers and %d images, want %d and %d", age, containers, images, wantContainers, wantImages)
		}
	}
	sweepAfter(0, 5, 3) // another node may be using them
	sweepAfter(3*time.Minute, 3, 0)
	sweepAfter(time.Hour, 2, 0)
	if !orPanic(e.hasVolume(ctx, unnamed)) {
		t.Error("the volume was removed with its reader")
	}
}

package docker

import (
	"errors"
	"os"
	"strconv"
	"syscall"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// fill takes all blocks of the engine's disk.
func (d *daemon) fill(t *testing.T) {
	t.Helper()
	succeed(t, os.MkdirAll(d.Path("data/fill"), 0o700))
	for n, content := 0, make([]byte, 1<<20); ; n++ {
		err := os.WriteFile(d.Path("data/fill/"+strconv.Itoa(n)), content, 0o600)
		if errors.Is(err, syscall.ENOSPC) {
			return
		}
		succeed(t, err)
	}
}

func wantBroken(t *testing.T, err error, class providers.Class) {
	t.Helper()
	contracttest.WantError(t, err, class, "no space left on device")
	if !errors.Is(err, providers.ErrHostBroken) {
		t.Errorf("the host is not at fault for: %v", err)
	}
}

func TestAFullDiskBreaksTheHostAndHoldsNoRemoval(t *testing.T) {
	tier.Real(t)
	contracttest.NeedProgram(t, "dockerd", "docker.io")
	d, ctx := startDaemon(t, dockertest.NewSmall), t.Context()
	defer d.Close()
	r := &remoteImage{daemon: d, name: testImage}
	p := r.leader(t, pullMissing)
	running, parked, created, refused, pulled := r.spec(""), r.spec(""), r.spec(""), r.spec(""), r.spec("")
	pulled.Image = d.registry(t, nil) + "/remote:v1"
	orPanic(p.List(ctx, testHost, "test")) // as before any launch; the first listing writes a volume
	launch(t, p, running)
	launch(t, p, parked)
	_, err := p.Park(ctx, fence(1), testHost, parked.Instance, providers.ParkStopped, 0)
	succeed(t, err)
	_, err = p.Ensure(ctx, fence(1), created)
	succeed(t, err)

	d.fill(t)
	_, err = p.MeasureHost(ctx, testHost)
	wantBroken(t, err, providers.Failed)
	_, err = p.Ensure(ctx, fence(1), refused)
	wantBroken(t, err, providers.OutOfCapacity)
	_, err = p.Ensure(ctx, fence(1), pulled)
	wantBroken(t, err, providers.OutOfCapacity)
	wantBroken(t, p.Prepare(ctx, testHost, pulled), providers.Failed)
	_, err = p.Ensure(ctx, fence(2), created) // its container is here, so it must not move
	wantBroken(t, err, providers.Failed)
	_, err = p.Start(ctx, fence(1), testHost, created.Instance)
	wantBroken(t, err, providers.Failed)
	_, err = p.Resume(ctx, fence(1), testHost, parked.Instance)
	wantBroken(t, err, providers.Failed)
	contracttest.WantError(t, p.Remove(ctx, fence(0), testHost, running.Instance), providers.StaleEpoch)
	for _, spec := range []providers.MachineSpec{refused, running, parked, created} {
		d.fill(t)
		succeed(t, p.Stop(ctx, fence(2), testHost, spec.Instance, 0))
		succeed(t, p.Remove(ctx, fence(2), testHost, spec.Instance))
	}
	if l, err := p.List(ctx, testHost, "test"); err != nil || len(l.Machines) > 0 {
		t.Errorf("left: %+v, %v", l.Machines, err)
	}
	if r.leader(t, pullMissing).CheckHost(ctx, testHost) == nil {
		t.Error("a few free blocks pass the check")
	}

	succeed(t, os.RemoveAll(d.Path("data/fill")))
	succeed(t, p.CheckHost(ctx, testHost))
	if images, err := d.Client.ImageList(ctx, client.ImageListOptions{}); err != nil || len(images.Items) != 1 {
		t.Errorf("the checks leave %+v, %v", images.Items, err)
	}
	launch(t, p, r.spec(""))
}

func TestAnErrorThatOnlyQuotesAFullDiskBreaksNoHost(t *testing.T) {
	tier.Real(t)
	p, spec := newProvider(t, sharedDaemon(t)), specOf(testInstance)
	spec.Command = []string{"/no space left on device"}
	_, err := p.Ensure(t.Context(), fence(1), spec)
	succeed(t, err)
	if _, err = p.Start(t.Context(), fence(1), testHost, testInstance); err == nil || errors.Is(err, providers.ErrHostBroken) {
		t.Errorf("the start returns %v", err)
	}
}

package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
)

// testImage has the program in testdata/machine.
const testImage = "machine"

// daemon is an engine that has the image.
type daemon struct{ *dockertest.Engine }

// shared is the engine that most tests use one after the other.
var shared *daemon

func TestMain(m *testing.M) {
	status := m.Run()
	if shared != nil {
		shared.Close()
	}
	os.Exit(status)
}

// sharedDaemon returns an engine without containers and volumes.
func sharedDaemon(t testing.TB) *daemon {
	t.Helper()
	if shared == nil {
		shared = newDaemon(t)
	}
	if err := shared.Empty(); err != nil {
		t.Fatal(err)
	}
	return shared
}

// newDaemon returns an engine that the caller closes. Without the programs, it skips the test.
func newDaemon(t testing.TB) *daemon {
	t.Helper()
	contracttest.NeedProgram(t, "dockerd", "docker.io")
	return startDaemon(t, dockertest.New)
}

func startDaemon(t testing.TB, start func() (*dockertest.Engine, error)) *daemon {
	t.Helper()
	contracttest.NeedProgram(t, "iptables", "iptables")
	engine, err := start()
	if errors.Is(err, dockertest.ErrNotRoot) {
		t.Skip("NOT TESTED: ", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	d := &daemon{engine}
	if err := d.importImage(); err != nil {
		d.Close()
		t.Fatal(err)
	}
	return d
}

// importImage makes an image of a single static program.
func (d *daemon) importImage() error {
	build := exec.Command("go", "build", "-o", d.Path("machine"), "./testdata/machine")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the program of the image: %w: %s", err, out)
	}
	return dockertest.Import(context.Background(), d.Client, d.Path("machine"), testImage)
}

package cluster_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"
	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// docker is a Docker Engine. Its machines are containers.
type docker struct{ *dockertest.Engine }

func startDocker(t *testing.T) engine {
	contracttest.NeedProgram(t, "dockerd", "docker.io")
	contracttest.NeedProgram(t, "iptables", "iptables")
	engine, err := dockertest.New()
	if errors.Is(err, dockertest.ErrNotRoot) {
		t.Skip("NOT TESTED: ", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	onSmallDisk(t, engine)
	t.Cleanup(engine.Close)
	build := exec.Command("go", "build", "-o", engine.Path("machine"), "../../internal/providers/compute/docker/testdata/machine")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := dockertest.Import(t.Context(), engine.Client, engine.Path("machine"), "machine"); err != nil {
		t.Fatal(err)
	}
	return &docker{engine}
}

func (d *docker) configure(socket string) (provider string, configuration *pb.Configuration) {
	return `{type: docker, pull: never, hosts: {h1: {zone: default, endpoint: "unix://` + socket + `"}}}`,
		&pb.Configuration{Image: "machine", Command: []string{"/machine"}, CpuMillis: 40, MemoryMib: 16}
}

func (d *docker) socket() string { return d.Path("socket") }

// ofInstances leaves out the container with which each new leader probes the host.
func ofInstances() client.Filters { return client.Filters{}.Add("label", "as.instance") }

func (d *docker) follow(ctx context.Context, started func(name string)) error {
	stream := d.Client.Events(ctx, client.EventsListOptions{Filters: ofInstances().Add("event", "start")})
	for {
		select {
		case e := <-stream.Messages:
			started(e.Actor.Attributes["name"])
		case err := <-stream.Err:
			return err
		}
	}
}

func (d *docker) list() (machines []string, err error) {
	found, err := d.Client.ContainerList(context.Background(), client.ContainerListOptions{All: true, Filters: ofInstances()})
	if err != nil {
		return nil, err
	}
	for _, container := range found.Items {
		// The engine lists containers that it started with a full disk as created.
		now, err := d.Client.ContainerInspect(context.Background(), container.ID, client.ContainerInspectOptions{})
		if err != nil {
			return nil, err
		}
		machines = append(machines, strings.TrimPrefix(now.Container.Name, "/as-")+" "+string(now.Container.State.Status))
	}
	return machines, nil
}

func (d *docker) faults(w *wire) []fault {
	return slices.Concat([]fault{
		{"killed", d.Kill, d.Start},
		{"frozen", func() error { return d.Freeze(true) }, func() error { return d.Freeze(false) }},
	}, w.faults(), []fault{
		{"without a free disk, and killed", d.fillDisk, func() error {
			time.Sleep(3 * time.Second) // containers start whose state cannot be written down
			return errors.Join(d.freeDisk(), d.Kill(), d.Start())
		}},
		{"emptied", d.removeAll, func() error { return nil }},
	})
}

// onSmallDisk moves the engine's data to a disk of its own.
func onSmallDisk(t *testing.T, engine *dockertest.Engine) {
	if err := engine.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("none", engine.Path("data"), "tmpfs", 0, "size=200m"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // after the engine has ended
		_ = unix.Unmount(engine.Path("data"), unix.MNT_DETACH)
		_ = os.RemoveAll(engine.Directory)
	})
	if err := engine.Start(); err != nil {
		t.Fatal(err)
	}
}

func (d *docker) fillDisk() error {
	filler, err := os.Create(d.Path("data/filler"))
	if err != nil {
		return err
	}
	defer filler.Close()
	for block := make([]byte, 1<<20); err == nil; {
		_, err = filler.Write(block)
	}
	if errors.Is(err, unix.ENOSPC) {
		return nil
	}
	return err
}

func (d *docker) freeDisk() error { return os.Remove(d.Path("data/filler")) }

func (d *docker) removeAll() error {
	found, err := d.Client.ContainerList(context.Background(), client.ContainerListOptions{All: true})
	for _, container := range found.Items {
		_, failure := d.Client.ContainerRemove(context.Background(), container.ID, client.ContainerRemoveOptions{Force: true})
		if !errdefs.IsNotFound(failure) && !errdefs.IsConflict(failure) { // the service removes some, too
			err = errors.Join(err, failure)
		}
	}
	return err
}

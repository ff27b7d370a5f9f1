package docker

import (
	"archive/tar"
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
)

const probeRemoval = 5 * time.Second

// probeImage is an image of one program, which is on the host for a moment. Its containers have the same name as the
// image, so that its next use removes what a node has left.
type probeImage struct {
	*engine
	name string
}

// load puts the image on the host. The caller calls unload, also after an error.
func (p probeImage) load(ctx context.Context, program []byte) error {
	p.removeContainer(ctx)
	return p.importImage(ctx, p.name, file{tar.Header{Name: p.name, Mode: 0o555}, string(program)})
}

// unload removes the image and its container, also if ctx has ended.
func (p probeImage) unload(ctx context.Context) {
	removing, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeRemoval)
	defer cancel()
	p.removeContainer(removing)
	_, _ = p.client().ImageRemove(removing, p.name, client.ImageRemoveOptions{})
}

func (p probeImage) createContainer(ctx context.Context, host container.HostConfig) (id string, _ error) {
	host.NetworkMode = cmp.Or(host.NetworkMode, "none")
	config := &container.Config{Image: p.name, Entrypoint: []string{"/" + p.name}, AttachStdout: true, ExposedPorts: network.PortSet{}}
	for port := range host.PortBindings {
		config.ExposedPorts[port] = struct{}{}
	}
	created, err := p.client().ContainerCreate(ctx, client.ContainerCreateOptions{Name: p.name, HostConfig: &host, Config: config})
	return created.ID, err
}

// start starts the program in a new container, and removes that.
func (p probeImage) start(ctx context.Context, host container.HostConfig) error {
	host.LogConfig.Type = "none"
	id, err := p.createContainer(ctx, host)
	if err != nil {
		return err
	}
	defer p.removeContainer(ctx)
	return p.startPublished(ctx, id)
}

func (p probeImage) removeContainer(ctx context.Context) {
	_, _ = p.client().ContainerRemove(ctx, p.name, client.ContainerRemoveOptions{Force: true}) // mostly there is none
}

// run runs the program in a container with the limits, and decodes what it prints into output.
func (p probeImage) run(ctx context.Context, limits []*container.Ulimit, output any) error {
	id, err := p.createContainer(ctx, container.HostConfig{
		LogConfig: container.LogConfig{Type: "none"}, Resources: container.Resources{Ulimits: limits},
	})
	if err != nil {
		return err
	}
	defer p.removeContainer(ctx)
	attached, err := p.client().ContainerAttach(ctx, id, client.ContainerAttachOptions{Stream: true, Stdout: true})
	if err != nil {
		return err
	}
	defer attached.Close()
	defer context.AfterFunc(ctx, attached.Close)()
	if _, err := p.client().ContainerStart(ctx, id, client.ContainerStartOptions{}); err != nil {
		return err
	}
	return binary.Read(&frames{ReadCloser: io.NopCloser(attached.Reader)}, binary.LittleEndian, output)
}

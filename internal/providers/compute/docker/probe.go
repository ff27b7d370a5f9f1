package docker

import (
	"archive/tar"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

const (
	// probeName is that of the probe's image and of its containers. The next probe removes what a node has left.
	probeName    = "as-probe"
	probeTimeout = 30 * time.Second
	probeRemoval = 5 * time.Second
)

// probe finds out what containers get by default, which no call of an engine reports, by creating some. With an error it
// returns what it knows by then.
func (e *engine) probe(ctx context.Context, f facts) (corrections, error) {
	c := corrections{boundsLogs: f.logDriver == "json-file"} // a full disk is worse than overriding a limit
	probing, cancel := spareUpTo(ctx, probeTimeout)
	defer cancel()
	program := limitsProgram(f.architecture)
	e.removeProbeContainer(probing)
	defer func() {
		removing, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeRemoval)
		defer cancel()
		e.removeProbeContainer(removing)
		_, _ = e.client().ImageRemove(removing, probeName, client.ImageRemoveOptions{})
	}()
	if err := e.importImage(probing, probeName, file{tar.Header{Name: probeName, Mode: 0o555}, string(program)}); err != nil {
		return c, err
	}
	inspected, err := e.inspectDefaults(probing)
	if err != nil {
		return c, err
	}
	if program == nil {
		return inspected, nil
	}
	soft, hard, err := e.readOpenFiles(probing, nil)
	raised := inspected
	raised.openFiles = raisedOpenFiles(soft, hard)
	if err != nil || raised.openFiles == nil {
		return inspected, err
	}
	if _, _, err := e.readOpenFiles(probing, raised.completeUlimits(nil)); err != nil { // a launch would fail likewise
		return inspected, err
	}
	return raised, nil
}

func (e *engine) createProbeContainer(ctx context.Context, host container.HostConfig) (id string, _ error) {
	host.NetworkMode = "none"
	created, err := e.client().ContainerCreate(ctx, client.ContainerCreateOptions{
		Name: probeName, HostConfig: &host,
		Config: &container.Config{Image: probeName, Entrypoint: []string{"/" + probeName}, AttachStdout: true},
	})
	return created.ID, err
}

func (e *engine) removeProbeContainer(ctx context.Context) {
	_, _ = e.client().ContainerRemove(ctx, probeName, client.ContainerRemoveOptions{Force: true}) // mostly there is none
}

// inspectDefaults returns the corrections that follow from a container that is only created. An engine copies its
// default log options into it.
func (e *engine) inspectDefaults(ctx context.Context) (corrections, error) {
	id, err := e.createProbeContainer(ctx, container.HostConfig{})
	if err != nil {
		return corrections{}, err
	}
	defer e.removeProbeContainer(ctx)
	if e.podman.Load() {
		return e.inspectPodmanDefaults(ctx, id)
	}
	found, err := e.client().ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return corrections{}, err
	}
	log := found.Container.HostConfig.LogConfig
	return corrections{boundsLogs: log.Type == "json-file" && log.Config["max-size"] == ""}, nil
}

// readOpenFiles returns the limit of open files of a container that is created with the limits.
func (e *engine) readOpenFiles(ctx context.Context, limits []*container.Ulimit) (soft, hard uint64, _ error) {
	id, err := e.createProbeContainer(ctx, container.HostConfig{
		LogConfig: container.LogConfig{Type: "none"}, Resources: container.Resources{Ulimits: limits},
	})
	if err != nil {
		return 0, 0, err
	}
	defer e.removeProbeContainer(ctx)
	attached, err := e.client().ContainerAttach(ctx, id, client.ContainerAttachOptions{Stream: true, Stdout: true})
	if err != nil {
		return 0, 0, err
	}
	defer attached.Close()
	defer context.AfterFunc(ctx, attached.Close)()
	if _, err := e.client().ContainerStart(ctx, id, client.ContainerStartOptions{}); err != nil {
		return 0, 0, err
	}
	var limit struct{ Soft, Hard uint64 }
	if err := binary.Read(&frames{ReadCloser: io.NopCloser(attached.Reader)}, binary.LittleEndian, &limit); err != nil {
		return 0, 0, fmt.Errorf("read the limit of open files: %w", err)
	}
	return limit.Soft, limit.Hard, nil
}

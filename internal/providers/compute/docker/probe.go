package docker

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

const (
	probeName    = "as-probe"
	probeTimeout = 30 * time.Second
)

// openFilesLimit is the output of limitsProgram.
type openFilesLimit struct{ Soft, Hard uint64 }

// limitsProgram returns a Linux executable that prints its limit of open files, or nil for an unknown architecture.
func limitsProgram(architecture string) []byte {
	const rlimitNofile = 7
	return program(architecture, binary.Size(openFilesLimit{}), systemCall{"getrlimit", [3]any{rlimitNofile, outputAt(0)}})
}

// probe finds out what containers get by default, which no call of an engine reports, by creating some. With an error it
// returns what it knows by then.
func (e *engine) probe(ctx context.Context, f facts) (corrections, error) {
	c := corrections{boundsLogs: f.logDriver == "json-file"} // a full disk is worse than overriding a limit
	probing, cancel := spareUpTo(ctx, probeTimeout)
	defer cancel()
	program := limitsProgram(f.architecture)
	image := probeImage{e, probeName}
	defer image.unload(ctx)
	if err := image.load(probing, program); err != nil {
		return c, err
	}
	inspected, err := image.inspectDefaults(probing)
	if err != nil {
		return c, err
	}
	if program == nil {
		return inspected, nil
	}
	var limit openFilesLimit
	if err := image.run(probing, nil, &limit); err != nil {
		return inspected, fmt.Errorf("read the limit of open files: %w", err)
	}
	raised := inspected
	raised.openFiles = raisedOpenFiles(limit.Soft, limit.Hard)
	if raised.openFiles == nil {
		return inspected, nil
	}
	if err := image.run(probing, raised.completeUlimits(nil), &limit); err != nil { // a launch would fail likewise
		return inspected, fmt.Errorf("raise the limit of open files: %w", err)
	}
	return raised, nil
}

// inspectDefaults returns the corrections that follow from a container that is only created. An engine copies its
// default log options into it.
func (p probeImage) inspectDefaults(ctx context.Context) (corrections, error) {
	id, err := p.createContainer(ctx, container.HostConfig{})
	if err != nil {
		return corrections{}, err
	}
	defer p.removeContainer(ctx)
	if p.podman.Load() {
		return p.inspectPodmanDefaults(ctx, id)
	}
	found, err := p.client().ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return corrections{}, err
	}
	log := found.Container.HostConfig.LogConfig
	return corrections{boundsLogs: log.Type == "json-file" && log.Config["max-size"] == ""}, nil
}

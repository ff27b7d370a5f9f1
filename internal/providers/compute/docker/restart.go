package docker

import (
	"context"
	"errors"
	"net/url"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

const (
	// defaultBridgeOption marks Docker's own network. Podman lists one too, but invents its time.
	defaultBridgeOption = "com.docker.network.bridge.default_bridge"
	// restoreTime is how long after creating its network a starting engine may still record the end of a container.
	restoreTime = 30 * time.Second
	// startMemory is how long an engine's start is remembered. The host's clock may be set back later.
	startMemory = 10 * time.Second
)

// confirmedStart is a start of an engine that has ended a container.
type confirmedStart struct {
	hostTime    time.Time
	confirmTime time.Time // by the node's clock
}

// WithoutLiveRestore implements providers.RestartAdvisor. Podman's containers outlive its service anyway.
func (p *Provider) WithoutLiveRestore() (hosts []string) {
	if p.added.Dev {
		return nil
	}
	for host, e := range p.allEngines() {
		if e.isDocker() && !e.knownFacts().liveRestore {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// isDocker reports false until the engine has responded.
func (e *engine) isDocker() bool { return e.knownFacts() != facts{} && !e.podman.Load() }

// runTimes returns when the container last started and exited, by its host's clock; zero: never.
func runTimes(c *container.InspectResponse) (started, finished time.Time) {
	started, _ = time.Parse(time.RFC3339Nano, c.State.StartedAt)
	finished, _ = time.Parse(time.RFC3339Nano, c.State.FinishedAt)
	return started, finished
}

// endedByRestart reports whether a stopped container was ended by a restart of Docker or of its host. Docker does not
// report when it started, but creates its default network anew at each start that finds no container running.
//
// An engine that shuts down reports the containers that it has stopped on connections that are still open. So the
// question needs a new connection, and fails until the engine is back.
func (e *engine) endedByRestart(ctx context.Context, c *container.InspectResponse) (bool, error) {
	started, _ := runTimes(c)
	if !e.isDocker() || started.IsZero() || finalKill(c) != nil {
		return false, nil
	}
	e.mu.Lock()
	known := e.lastStart
	e.mu.Unlock()
	if time.Since(known.confirmTime) < startMemory && spans(c, known.hostTime) { // a reboot ends many containers
		return true, nil
	}
	fresh, err := e.newClient()
	if err != nil {
		return false, err
	}
	defer func() { _ = fresh.Close() }()
	found, err := fresh.NetworkInspect(ctx, network.NetworkBridge, client.NetworkInspectOptions{})
	if err != nil {
		return false, e.unlessAnswered(ctx, err)
	}
	engineStart := found.Network.Created
	if !spans(c, engineStart) || found.Network.Options[defaultBridgeOption] != "true" {
		return false, nil
	}
	info, err := fresh.Info(ctx, client.InfoOptions{})
	if err != nil {
		return false, e.unlessAnswered(ctx, err)
	}
	now, _ := time.Parse(time.RFC3339Nano, info.Info.SystemTime)
	if now.Before(engineStart) { // the host's clock was set back, and every container would seem older
		return false, nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.lastStart = confirmedStart{hostTime: engineStart, confirmTime: time.Now()}
	return true, nil
}

// spans reports whether the container started before the engine did, and did not outlive that start.
func spans(c *container.InspectResponse, engineStart time.Time) bool {
	started, finished := runTimes(c)
	return started.Before(engineStart) && finished.Before(engineStart.Add(restoreTime))
}

// unlessAnswered returns nil for any response of the engine, or of a proxy before it: a listing must not depend on them.
func (e *engine) unlessAnswered(ctx context.Context, err error) error {
	_, isBroken := errors.AsType[*url.Error](err)
	_, isOfTunnel := errors.AsType[*providers.Error](err)
	if isBroken || isOfTunnel || client.IsErrConnectionFailed(err) || ctx.Err() != nil {
		return e.failed(err, "find out whether Docker has restarted")
	}
	return nil
}

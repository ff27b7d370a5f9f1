package docker

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"
)

// identify notes whether the engine is Podman. Without a response, what is known stays: a proxy before Docker's socket
// may forbid the question.
func (e *engine) identify(ctx context.Context) {
	version, err := e.client().ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return
	}
	namesPodman := func(c system.ComponentVersion) bool { return c.Name == "Podman Engine" }
	e.podman.Store(slices.ContainsFunc(version.Components, namesPodman))
}

// addHealth completes a listing of Podman, which has no health before version 6 but can be filtered by it.
func (e *engine) addHealth(ctx context.Context, owned []ownedContainer) error {
	lacksHealth := func(c ownedContainer) bool { return c.State == container.StateRunning && c.Health == nil }
	if !e.podman.Load() || !slices.ContainsFunc(owned, lacksHealth) {
		return nil
	}
	// In this order, a container is missed only if it recovers between two calls. It then counts as one without a check.
	health := map[string]*container.HealthSummary{}
	for _, status := range []container.HealthStatus{container.Starting, container.Healthy, container.Unhealthy} {
		filter := client.Filters{}.Add("health", string(status))
		found, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filter})
		if err != nil {
			return e.failed(err, "list %s containers", status)
		}
		for _, c := range found.Items {
			health[c.ID] = &container.HealthSummary{Status: status}
		}
	}
	for n := range owned {
		owned[n].Health = health[owned[n].ID]
	}
	return nil
}

const (
	defaultCheckTimeout = 30 * time.Second
	// firstCheckDelay is how long Podman may take to start a container's first check.
	firstCheckDelay = 10 * time.Second
)

// neverRunsCheck reports whether the container's first HEALTHCHECK is overdue. Podman has systemd run it right after
// the start, whatever the interval. Without systemd it runs none, and no call tells that.
func (e *engine) neverRunsCheck(c *container.InspectResponse) bool {
	mayBeChecking := len(c.ExecIDs) > 0 // Podman lets a check hang beyond its timeout
	if !e.podman.Load() || len(c.State.Health.Log) > 0 || mayBeChecking {
		return false
	}
	started, err := time.Parse(time.RFC3339Nano, c.State.StartedAt)
	if err != nil {
		return false
	}
	timeout := defaultCheckTimeout
	if check := c.Config.Healthcheck; check != nil {
		timeout = cmp.Or(check.Timeout, timeout)
	}
	uptime := time.Since(started) + time.Duration(e.clockAhead.Load())
	return uptime > firstCheckDelay+timeout
}

// pulledDigest returns the digest by which Podman has pulled the image. Its Docker API also lists that of the host's
// variant, which a host of another architecture cannot run, and does not say which is which.
func (e *engine) pulledDigest(ctx context.Context, id string) (string, error) {
	var found struct{ Digest string }
	err := e.inspectInPodman(ctx, "image", id, &found)
	return found.Digest, err
}

// inspectPodmanDefaults is inspectDefaults for Podman, whose Docker API omits the size of a log.
func (e *engine) inspectPodmanDefaults(ctx context.Context, id string) (corrections, error) {
	var found struct {
		HostConfig struct {
			LogConfig struct{ Type, Size string }
			Ulimits   []*container.Ulimit
		}
	}
	err := e.inspectInPodman(ctx, "container", id, &found)
	for _, limit := range found.HostConfig.Ulimits {
		limit.Name = strings.ToLower(strings.TrimPrefix(limit.Name, "RLIMIT_"))
	}
	log := found.HostConfig.LogConfig
	isFile := log.Type == "k8s-file" || log.Type == "json-file"
	isUnlimited := log.Size == "0B" || log.Size == "-1B"
	return corrections{boundsLogs: isFile && isUnlimited, ulimits: found.HostConfig.Ulimits}, err
}

// inspectInPodman reads an image or a container from Podman's own API.
func (e *engine) inspectInPodman(ctx context.Context, kind, id string, into any) error {
	dial := e.client().Dialer()
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }}
	defer transport.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://podman/v4.0.0/libpod/"+kind+"s/"+id+"/json", nil)
	if err != nil {
		return err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return e.failed(err, "look for %s %s", kind, id)
	}
	defer response.Body.Close()
	_ = json.NewDecoder(response.Body).Decode(into) // a proxy before the socket may forbid the question
	return nil
}

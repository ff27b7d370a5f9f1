package docker

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"syscall"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

const (
	relayPrefix = "as-relay-"
	// labelRelayAddress has the relay's address in the service network, also while it is stopped.
	labelRelayAddress = "as.relay.address"
	// labelRelayImage has the setting with which it was created.
	labelRelayImage = "as.relay.image"
	// The engine's DNS responds with a container's name to reverse lookups, so that must be a valid label.
	maxLabelLength = 63
)

// relay is the container that serves one service name on a host, as it should be.
type relay struct {
	scope
	name      string
	routes    routes
	address   netip.Addr         // set by placeRelays
	container *container.Summary // nil: it has none yet
}

func (s scope) relayName(name string) string {
	full := relayPrefix + s.key() + "-" + name
	if len(full) <= maxLabelLength && !strings.Contains(name, ".") {
		return full
	}
	return relayPrefix + s.key() + "_" + shortHash(name)
}

// isRelay checks the name too, because a container inherits the labels of its image.
func isRelay(containerName string, labels map[string]string) bool {
	s := scope{labels[labelCluster], labels[labelNamespace]}
	return containerName == "/"+s.relayName(labels[labelRelay])
}

// isConnected reports whether the relay has both networks: that of its clients, and that which leads to other hosts.
func (r relay) isConnected() bool {
	if r.container == nil || r.container.NetworkSettings == nil {
		return false
	}
	networks := r.container.NetworkSettings.Networks
	return len(networks) > 1 && networks[r.networkName()] != nil
}

func (r relay) runs() bool { return r.isConnected() && r.container.State == container.StateRunning }

// placeRelays gives each relay its address. Programs such as nginx resolve a name only once, so a relay keeps the one
// that it has.
func (e *engine) placeRelays(ctx context.Context, v namesView, relays []relay) error {
	var joined network.Inspect
	var taken []netip.Addr
	for n := range relays {
		r := &relays[n]
		if r.container != nil {
			r.address, _ = netip.ParseAddr(r.container.Labels[labelRelayAddress]) // zero: it gets a new one
		}
		if r.runs() {
			continue
		}
		if joined.ID == "" {
			var err error
			joined, err = e.ensureServiceNetwork(ctx, v.scope)
			if err != nil {
				return err
			}
			taken = takenAddresses(v, joined)
		}
		if len(joined.IPAM.Config) == 0 || !joined.IPAM.Config[0].Subnet.Addr().Is4() {
			return providers.Errorf(providers.Conflict, "host %s: network %s was not created by AS: remove it",
				e.host, joined.Name)
		}
		subnet := joined.IPAM.Config[0].Subnet
		if subnet.Contains(r.address) {
			continue
		}
		address, found := freeRelayAddress(subnet, r.name, taken)
		if !found {
			return providers.Errorf(providers.Failed, "host %s has no free address in %s for service name %s: "+
				"spread namespace %s over more hosts", e.host, subnet, r.name, v.namespace)
		}
		r.address = address
		taken = append(taken, address)
	}
	return nil
}

func takenAddresses(v namesView, joined network.Inspect) (taken []netip.Addr) {
	for _, member := range joined.Containers {
		taken = append(taken, member.IPv4Address.Addr())
	}
	for _, c := range v.relays() {
		address, _ := netip.ParseAddr(c.Labels[labelRelayAddress])
		taken = append(taken, address)
	}
	return taken
}

// provideRelay returns when the relay runs and has its routes.
func (e *engine) provideRelay(ctx context.Context, fence providers.Fence, r relay) error {
	last := e.verified.take(r)
	id, err := e.runRelay(ctx, r)
	if err != nil {
		return err
	}
	err = e.configureRelay(ctx, id, r)
	needsReplacement := e.replacementHelps(ctx, id, r, err)
	if needsReplacement {
		if err := e.provideRelayImage(ctx); err != nil {
			return err
		}
		needsReplacement = e.replacementHelps(ctx, id, r, err) // a client may have connected during the pull
	}
	if needsReplacement {
		if e.node.Logger != nil {
			e.node.Logger.Warn("relay is replaced", "host", e.host, "error", err)
		}
		id, err = e.recreateRelay(ctx, r)
		if err != nil {
			return err
		}
		err = e.configureRelay(ctx, id, r)
	}
	if err == nil {
		e.verified.note(fence, id, r, last)
	}
	return err
}

// replacementHelps reports whether the relay should get a new container after that result of configureRelay.
func (e *engine) replacementHelps(ctx context.Context, id string, r relay, err error) bool {
	isNew := r.container == nil || r.container.ID != id
	if isNew || providers.ClassOf(err) != providers.Failed {
		return false
	}
	if errors.Is(err, errNoReload) {
		return !e.relayServes(ctx, id, r)
	}
	return r.container.Labels[labelRelayImage] != e.relayImage // the setting may have been corrected
}

// runRelay returns the id of the relay's container after its start. It replaces none that runs, not even for
// another image, since that would cut its connections.
func (e *engine) runRelay(ctx context.Context, r relay) (id string, _ error) {
	c := r.container
	switch {
	case r.runs():
		return c.ID, nil
	case !r.isConnected():
		return e.replaceRelay(ctx, r)
	case c.State == container.StatePaused:
		if _, err := e.client().ContainerUnpause(ctx, c.ID, client.ContainerUnpauseOptions{}); err != nil {
			return "", e.failed(err, "unpause the relay of %s", r.name)
		}
		return c.ID, nil
	}
	isCurrent := c.Labels[labelRelayImage] == e.relayImage && c.Labels[labelRelayAddress] == r.address.String()
	if !isCurrent || c.State != container.StateExited {
		return e.replaceRelay(ctx, r)
	}
	// An engine that shuts down reports its relays as exited. They must exist when it starts again.
	err := e.startRelay(ctx, c.ID, r)
	if providers.ClassOf(err) == providers.NotFound { // its network was removed and created again
		return e.replaceRelay(ctx, r)
	}
	return c.ID, err
}

// replaceRelay creates and starts the relay's container, in place of any that it has.
func (e *engine) replaceRelay(ctx context.Context, r relay) (id string, _ error) {
	if err := e.provideRelayImage(ctx); err != nil {
		return "", err
	}
	return e.recreateRelay(ctx, r)
}

// recreateRelay is replaceRelay on a host that has the image.
func (e *engine) recreateRelay(ctx context.Context, r relay) (id string, _ error) {
	if r.container != nil {
		if err := e.removeRelay(ctx, r.container.ID); err != nil {
			return "", err
		}
	}
	options := r.createOptions(e.relayImage)
	if err := e.correctDefaults(ctx, options.HostConfig); err != nil {
		return "", err
	}
	err := e.changes.Do(ctx, e.host, func() error {
		created, err := e.client().ContainerCreate(ctx, options)
		if err != nil {
			return err
		}
		id = created.ID
		_, err = e.client().NetworkConnect(ctx, e.network, client.NetworkConnectOptions{Container: id})
		return err
	})
	if errdefs.IsConflict(err) { // a call that timed out is still creating it
		return "", providers.Errorf(providers.UnknownOutcome, "host %s: create the relay of %s: %w", e.host, r.name, err)
	}
	if err != nil {
		return "", e.failed(err, "create the relay of %s", r.name)
	}
	return id, e.startRelay(ctx, id, r)
}

// provideRelayImage follows the pull policy, as a launch does.
func (e *engine) provideRelayImage(ctx context.Context) error {
	if e.pull == pullNever {
		return e.prepareRelayImage(ctx) // fails if the host lacks it
	}
	_, err := e.provideTag(ctx, providers.MachineSpec{Image: e.relayImage})
	return aboutRelayImage(err)
}

func (e *engine) prepareRelayImage(ctx context.Context) error {
	return aboutRelayImage(e.prepare(ctx, providers.MachineSpec{Image: e.relayImage}))
}

func aboutRelayImage(err error) error {
	if providers.ClassOf(err) == providers.Failed {
		return providers.Errorf(providers.Failed, "service names need the provider's `relay-image`: %w", err)
	}
	return err
}

func (r relay) createOptions(image string) client.ContainerCreateOptions {
	labels := r.labels()
	labels[labelRelay] = r.name
	labels[labelRelayAddress] = r.address.String()
	labels[labelRelayImage] = image
	return client.ContainerCreateOptions{
		Name: r.relayName(r.name),
		Config: &container.Config{
			Image: image, Labels: labels, User: "99:99",
			Entrypoint:  []string{"haproxy", "-W", "-db", "-f", "/" + relayFile},
			StopSignal:  "SIGUSR1", // when the host shuts down, its containers can finish their work
			Healthcheck: &container.HealthConfig{Test: []string{"NONE"}},
		},
		HostConfig: &container.HostConfig{
			NetworkMode:   container.NetworkMode(r.networkName()),
			RestartPolicy: container.RestartPolicy{Name: container.RestartPolicyAlways},
			CapDrop:       []string{"ALL"},
			Sysctls:       map[string]string{"net.ipv4.ip_unprivileged_port_start": "0"},
			Init:          new(false), // the kernel drops signals for which process 1 has no handler yet
		},
		NetworkingConfig: &network.NetworkingConfig{EndpointsConfig: map[string]*network.EndpointSettings{
			r.networkName(): {Aliases: []string{r.name}, IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: r.address}},
		}},
	}
}

func (e *engine) startRelay(ctx context.Context, id string, r relay) error {
	if err := e.writeRelayFile(ctx, id, r); err != nil {
		return err
	}
	err := e.changes.Do(ctx, e.host, func() error {
		_, err := e.client().ContainerStart(ctx, id, client.ContainerStartOptions{})
		return err
	})
	switch {
	case err == nil:
		return nil
	case strings.Contains(strings.ToLower(err.Error()), syscall.EADDRINUSE.Error()): // the engine has no code for it
		if err := e.removeRelay(ctx, id); err != nil {
			return err
		}
		return providers.Errorf(providers.UnknownOutcome, "host %s: another container has taken the address %s "+
			"of the relay of %s, which will get a new one", e.host, r.address, r.name)
	case errdefs.IsInvalidArgument(err), errdefs.IsInternal(err):
		return providers.Errorf(providers.Failed, "host %s: start the relay of %s from `relay-image` %s: %w",
			e.host, r.name, e.relayImage, err)
	}
	return e.failed(err, "start the relay of %s", r.name)
}

func (e *engine) removeRelay(ctx context.Context, id string) error {
	e.verified.forget(id)
	return e.removeContainer(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
}

package docker

import (
	"context"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// addNames prepares a new container for the service names of its namespace.
func (e *engine) addNames(
	ctx context.Context, c *client.ContainerCreateOptions, cluster string, spec providers.MachineSpec,
) error {
	if err := e.checkOwnNetwork(ctx, c.HostConfig.NetworkMode); err != nil {
		return err
	}
	if spec.Job != nil && spec.Names != nil {
		c.Config.Hostname = "" // the engine's DNS would give the job's address for a service name that equals it
	}
	if err := e.exposeDeclared(ctx, c.Config, spec); err != nil {
		return err
	}
	return e.moveToNames(ctx, c, cluster, spec)
}

// checkOwnNetwork refuses a service network as the container's own, by its name or its id.
func (e *engine) checkOwnNetwork(ctx context.Context, mode container.NetworkMode) error {
	name := string(mode)
	if name == e.network {
		return nil
	}
	known, err := e.networksWith(ctx, name)
	if err != nil && providers.ClassOf(err) != providers.Unauthorized { // a proxy for the socket may hide networks
		return err
	}
	if found := known.find(name); found != nil {
		name = found.Name
	}
	if isServiceNetwork(name) {
		return invalid("provider_config: network %q belongs to the service names of a namespace: choose another", mode)
	}
	return nil
}

// moveToNames makes the service network the only network of a new container, unless it needs its own. Many programs
// expect one address: they listen on that of their host name, or run `hostname -i`.
func (e *engine) moveToNames(
	ctx context.Context, c *client.ContainerCreateOptions, cluster string, spec providers.MachineSpec,
) error {
	if !e.address.IsValid() || !c.HostConfig.NetworkMode.IsBridge() {
		return nil
	}
	if spec.Names == nil {
		if separates, err := e.separatesNamespaces(ctx); !separates || err != nil {
			return err
		}
		spec.Names = &providers.NameSpec{Namespace: spec.Namespace}
	}
	service, err := e.ensureServiceNetwork(ctx, scope{cluster, spec.Names.Namespace})
	if err != nil || service.Internal {
		return err
	}
	c.HostConfig.NetworkMode = container.NetworkMode(service.Name)
	c.NetworkingConfig = &network.NetworkingConfig{EndpointsConfig: map[string]*network.EndpointSettings{
		service.Name: {Links: ownLinks(spec)},
	}}
	return nil
}

// ownLinks lead the container's own names to itself. Only it sees them, and they win over the relays' aliases.
func ownLinks(spec providers.MachineSpec) (links []string) {
	for _, name := range spec.Names.Own {
		links = append(links, containerName(spec.Instance)+":"+name)
	}
	return links
}

// joinNames adds the service network to a container that never ran, and has another network.
func (e *engine) joinNames(ctx context.Context, h holding, spec providers.MachineSpec) error {
	c := h.container
	if spec.Names == nil || c.State.Status != container.StateCreated || c.HostConfig.NetworkMode.IsNone() {
		return nil
	}
	s := scope{h.last().cluster, spec.Names.Namespace}
	if c.NetworkSettings.Networks[s.networkName()] != nil {
		return nil
	}
	service, err := e.ensureServiceNetwork(ctx, s)
	if err != nil {
		return err
	}
	known, err := e.networksWith(ctx, string(c.HostConfig.NetworkMode))
	if err != nil {
		return err
	}
	own := known.find(string(c.HostConfig.NetworkMode))
	if own != nil && own.Internal && !service.Internal { // it would give the container a route to the outside
		return nil
	}
	_, err = e.client().NetworkConnect(ctx, service.Name, client.NetworkConnectOptions{
		Container: c.ID, EndpointConfig: &network.EndpointSettings{Links: ownLinks(spec), GwPriority: -1},
	})
	if err != nil {
		return e.failed(err, "connect %s to the service names of namespace %s", spec.Instance, s.namespace)
	}
	return nil
}

package docker

import (
	"context"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// A service network connects the containers of a namespace with its relays. It is internal, so it is never the default
// route of a container: addresses, published ports, the MTU and the rules of firewalls stay those of its own network.
const (
	serviceNetworkPrefix = "as-names-"
	serviceNetworkBits   = 24
	// Relays have fixed addresses in the upper half of the network. The engine assigns the others from the bottom.
	firstRelayHost = 128
	relayHosts     = 127
)

var serviceNetworkName = regexp.MustCompile(`^` + serviceNetworkPrefix + `[0-9a-f]{12}$`)

func isServiceNetwork(name string) bool { return serviceNetworkName.MatchString(name) }

func (s scope) networkName() string { return serviceNetworkPrefix + s.key() }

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

// joinNames connects a container that never ran to the service network of its namespace.
func (e *engine) joinNames(ctx context.Context, h holding, names *providers.NameSpec) error {
	c := h.container
	if names == nil || c.State.Status != container.StateCreated || c.HostConfig.NetworkMode.IsNone() {
		return nil
	}
	s := scope{h.last().cluster, names.Namespace}
	if c.NetworkSettings.Networks[s.networkName()] != nil {
		return nil
	}
	if _, err := e.ensureServiceNetwork(ctx, s); err != nil {
		return err
	}
	endpoint := &network.EndpointSettings{}
	for _, name := range names.Own { // only this container sees its links, and they win over the relays' aliases
		endpoint.Links = append(endpoint.Links, containerName(h.last().instance)+":"+name)
	}
	options := client.NetworkConnectOptions{Container: c.ID, EndpointConfig: endpoint}
	if _, err := e.client().NetworkConnect(ctx, s.networkName(), options); err != nil {
		return e.failed(err, "connect %s to the service names of namespace %s", h.last().instance, s.namespace)
	}
	return nil
}

// checkNamesWork refuses hosts whose containers cannot have service names.
func (e *engine) checkNamesWork(ctx context.Context) error {
	if _, err := e.measure(ctx); err != nil {
		return err
	}
	home := container.NetworkMode(e.network)
	switch {
	case e.podman.Load():
		return providers.Errorf(providers.Failed, "host %s runs Podman, and service names need Docker Engine: "+
			"run the namespace on other hosts, or reach its groups through a pool", e.host)
	case home.IsHost(), home.IsNone(), home.IsContainer():
		return providers.Errorf(providers.Failed, "host %s: service names do not work with `network: %s` in the "+
			"provider's settings: choose a bridge network", e.host, home)
	}
	return nil
}

// ensureServiceNetwork returns the network of the namespace, whichever call has created it.
func (e *engine) ensureServiceNetwork(ctx context.Context, s scope) (network.Inspect, error) {
	var refused []netip.Prefix
	for { // each round rules out one more subnet
		found, err := e.client().NetworkInspect(ctx, s.networkName(), client.NetworkInspectOptions{})
		if err == nil {
			return found.Network, nil
		}
		if !errdefs.IsNotFound(err) {
			return network.Inspect{}, e.failed(err, "inspect network %s", s.networkName())
		}
		subnet, err := e.chooseSubnet(ctx, s, refused)
		if err != nil {
			return network.Inspect{}, err
		}
		refused = append(refused, subnet)
		if err := e.createServiceNetwork(ctx, s, subnet); err != nil {
			return network.Inspect{}, err
		}
	}
}

// createServiceNetwork returns nil also if a concurrent call has taken the name or the subnet.
func (e *engine) createServiceNetwork(ctx context.Context, s scope, subnet netip.Prefix) error {
	if err := e.checkNamesWork(ctx); err != nil {
		return err
	}
	_, err := e.client().NetworkCreate(ctx, s.networkName(), client.NetworkCreateOptions{
		Driver: "bridge", Internal: true, EnableIPv6: new(false), Labels: s.labels(),
		IPAM: &network.IPAM{Config: []network.IPAMConfig{{Subnet: subnet}}},
		// Before version 25, Docker allows two networks of one name, but not of one bridge.
		Options: map[string]string{"com.docker.network.bridge.name": "as-" + s.key()},
	})
	if err == nil || errdefs.IsConflict(err) || networkTaken.MatchString(err.Error()) {
		return nil
	}
	return e.failed(err, "create a network for the service names of namespace %s", s.namespace)
}

// networkTaken matches the errors for a subnet or a bridge that is in use. Their code is that of a missing permission.
var networkTaken = regexp.MustCompile(`overlap|same bridge name`)

// chooseSubnet returns a subnet that no network of the engine has, and that hides neither the host nor a node.
func (e *engine) chooseSubnet(ctx context.Context, s scope, refused []netip.Prefix) (netip.Prefix, error) {
	listed, err := e.client().NetworkList(ctx, client.NetworkListOptions{})
	if err != nil {
		return netip.Prefix{}, e.failed(err, "list networks")
	}
	taken := slices.Clone(refused)
	for _, n := range listed.Items {
		for _, c := range n.IPAM.Config {
			taken = append(taken, c.Subnet)
		}
	}
	for _, address := range append(e.cluster().internal, e.address) {
		taken = append(taken, netip.PrefixFrom(address, address.BitLen()))
	}
	subnet, found := freeSubnet(e.serviceSubnet, s.key(), taken)
	if !found {
		return subnet, providers.Errorf(providers.Failed, "host %s has no free /24 in %s for the service names of "+
			"namespace %s: set `service-subnet` in the provider to a larger or another range",
			e.host, e.serviceSubnet, s.namespace)
	}
	return subnet, nil
}

// probeOrder returns the numbers below count, from one that depends on the key. So what is created again mostly gets
// the place that it had, and concurrent calls seldom choose the same.
func probeOrder(key string, count uint32) iter.Seq[uint32] {
	first := crc32.ChecksumIEEE([]byte(key)) % count
	return func(yield func(uint32) bool) {
		for n := range count {
			if !yield((first + n) % count) {
				return
			}
		}
	}
}

func freeSubnet(pool netip.Prefix, key string, taken []netip.Prefix) (_ netip.Prefix, found bool) {
	for n := range probeOrder(key, 1<<(serviceNetworkBits-pool.Bits())) {
		subnet := netip.PrefixFrom(offset(pool.Addr(), n<<(32-serviceNetworkBits)), serviceNetworkBits)
		if !slices.ContainsFunc(taken, subnet.Overlaps) {
			return subnet, true
		}
	}
	return netip.Prefix{}, false
}

func freeRelayAddress(subnet netip.Prefix, name string, taken []netip.Addr) (_ netip.Addr, found bool) {
	for n := range probeOrder(name, relayHosts) {
		address := offset(subnet.Addr(), firstRelayHost+n)
		if !slices.Contains(taken, address) {
			return address, true
		}
	}
	return netip.Addr{}, false
}

func offset(ipv4 netip.Addr, n uint32) netip.Addr {
	bytes := ipv4.As4()
	binary.BigEndian.PutUint32(bytes[:], binary.BigEndian.Uint32(bytes[:])+n)
	return netip.AddrFrom4(bytes)
}

// removeServiceNetwork removes the network unless a container has joined it. The engine would spare it only for those
// that run, and a parked one could not resume.
func (e *engine) removeServiceNetwork(ctx context.Context, s scope) error {
	members, err := e.client().ContainerList(ctx, client.ContainerListOptions{
		All: true, Filters: client.Filters{}.Add("network", s.networkName()),
	})
	if err != nil {
		return e.failed(err, "list the containers of network %s", s.networkName())
	}
	if len(members.Items) > 0 {
		return nil
	}
	_, err = e.client().NetworkRemove(ctx, s.networkName(), client.NetworkRemoveOptions{})
	if err == nil || errdefs.IsNotFound(err) || strings.Contains(err.Error(), "active endpoints") {
		return nil
	}
	return e.failed(err, "remove network %s", s.networkName())
}

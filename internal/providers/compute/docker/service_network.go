package docker

import (
	"cmp"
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

// A service network connects the containers of a namespace with its relays. Where it can, it takes the place of the
// engine's default network. On other hosts it is internal, and a container's second network.
const (
	serviceNetworkPrefix = "as-names-"
	bridgePrefix         = "as-"
	serviceNetworkBits   = 24
	// Relays have fixed addresses in the upper half of the network. The engine assigns the others from the bottom.
	firstRelayHost = 128
	relayHosts     = 127
)

// The options of a bridge network.
const (
	bridgeNameOption = "com.docker.network.bridge.name"
	iccOption        = "com.docker.network.bridge.enable_icc" // its containers reach each other
	masqueradeOption = "com.docker.network.bridge.enable_ip_masquerade"
	mtuOption        = "com.docker.network.driver.mtu"
)

var serviceNetworkName = regexp.MustCompile(`^` + serviceNetworkPrefix + `[0-9a-f]{12}$`)

func isServiceNetwork(name string) bool { return serviceNetworkName.MatchString(name) }

func (s scope) networkName() string { return serviceNetworkPrefix + s.key() }

func (s scope) bridgeName() string { return bridgePrefix + s.key() }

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
	if err := e.noteNetworkUse(ctx, s); err != nil {
		return network.Inspect{}, err
	}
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
	known, err := e.networksWith(ctx, e.network)
	if err != nil {
		return err
	}
	options := client.NetworkCreateOptions{
		Driver: "bridge", Internal: true, EnableIPv6: new(false), Labels: s.labels(),
		IPAM: &network.IPAM{Config: []network.IPAMConfig{{Subnet: subnet}}},
		// The rule for ufw names the prefix. Also, Docker before 25 allows two networks of one name, but not of one bridge.
		Options: map[string]string{bridgeNameOption: s.bridgeName()},
	}
	if home := known.find(e.network); e.canReplace(home) {
		options.Internal = false
		options.Options[mtuOption] = cmp.Or(home.Options[mtuOption], "1500") // the engine's setting is for its default only
	}
	_, err = e.client().NetworkCreate(ctx, s.networkName(), options)
	if err == nil || errdefs.IsConflict(err) || networkTaken.MatchString(err.Error()) {
		return nil
	}
	return e.failed(err, "create a network for the service names of namespace %s", s.namespace)
}

// canReplace reports whether containers lose nothing without the network of the settings: it is the engine's default
// network as it is installed, and they are not reached at their addresses in it.
func (e *engine) canReplace(home *network.Summary) bool {
	if home == nil || !e.address.IsValid() {
		return false
	}
	return home.Options[defaultBridgeOption] == "true" && home.Options[masqueradeOption] != "false" && !home.EnableIPv6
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

// removeEmptyNetwork removes the network unless a container has joined it. The engine would spare it only for those
// that run, and a parked one could not resume.
func (e *engine) removeEmptyNetwork(ctx context.Context, s scope) error {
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

package docker

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"

	"github.com/asctl/as/internal/providers"
)

// PrivatePorts is the key `private-ports`.
type PrivatePorts struct {
	// Further networks or addresses that may connect to instances, such as that of an outside HAProxy or Prometheus.
	Allow []string `json:"allow,omitempty"`
}

// networks returns the valid entries of Allow, and an error for each other one. p may be nil.
func (p *PrivatePorts) networks() (networks []netip.Prefix, errs []error) {
	if p == nil {
		return nil, nil
	}
	for _, entry := range p.Allow {
		network, err := netip.ParsePrefix(entry)
		if address, notOne := netip.ParseAddr(entry); notOne == nil && address.Zone() == "" {
			network, err = address.Prefix(address.BitLen())
		}
		switch {
		case err != nil, network.Addr().Is4In6():
			errs = append(errs, fmt.Errorf("private-ports.allow: %q must be a network such as 10.0.0.0/24, or one address", entry))
		case network != network.Masked():
			errs = append(errs, fmt.Errorf("private-ports.allow: %q must be the network %s, or the address %s",
				entry, network.Masked(), network.Addr()))
		default:
			networks = append(networks, network)
		}
	}
	return networks, errs
}

// tableFor returns what the rules put into the host's table, or an openPorts if the host must have none.
func (e *engine) tableFor(ctx context.Context, rules providers.PortRules) (portTable, error) {
	table := portTable{openPorts: rules.OpenPorts}
	home, err := e.homeForTable(ctx)
	if err != nil {
		return table, err
	}
	table.home = bridgeOf(home)
	table.isShared = !e.canReplace(home)
	table.allow, _ = e.private.networks() // were validated
	if table.closed, err = e.ports.resolved.lookUp(ctx, rules.Closed); err != nil {
		return table, err
	}
	if table.admitted, err = e.ports.resolved.lookUp(ctx, rules.Admitted); err != nil {
		return table, err
	}
	own := sourceToward(e.address)
	isAllowed := slices.ContainsFunc(table.allow, func(p netip.Prefix) bool { return p.Contains(own) })
	switch {
	case !own.IsValid(), isAllowed, slices.Contains(table.admitted, own):
	case rules.NodesShareMachine:
		table.admitted = append(table.admitted, own)
	default:
		return table, openPorts{
			fmt.Sprintf("the leader reaches it from %s, which is not an address that the node advertises", own),
			"add that address, and those of the other nodes, to `private-ports.allow`",
		}
	}
	return table, nil
}

// homeForTable returns the network of the settings, or an openPorts if no table can tell relays from instances.
func (e *engine) homeForTable(ctx context.Context) (*network.Summary, error) {
	if _, err := e.measure(ctx); err != nil {
		return nil, err
	}
	known, err := e.networksWith(ctx, e.network)
	if err != nil {
		return nil, err
	}
	switch {
	case !e.address.IsValid():
		return nil, openPorts{"it has no `address`", "set hosts." + e.host + ".address in the provider's settings"}
	case e.podman.Load():
		return nil, openPorts{"it runs Podman", "private ports need Docker Engine"}
	case bridgeOf(known.find(e.network)) == "":
		return nil, openPorts{"its network " + e.network + " is not a bridge", "use Docker's default network"}
	}
	return known.find(e.network), nil
}

// sourceToward returns the address from which this machine connects to another, or the zero value. It sends nothing.
func sourceToward(to netip.Addr) netip.Addr {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(to, firstHostPort)))
	if err != nil {
		return netip.Addr{}
	}
	defer conn.Close()
	return ipOf(conn.LocalAddr().String()).Unmap().WithZone("")
}

// resolvedNames has the last addresses of DNS names, so that an outage of the DNS locks no node out.
type resolvedNames map[string][]netip.Addr

// lookUp returns the addresses of IP addresses and DNS names.
func (r resolvedNames) lookUp(ctx context.Context, names []string) (all []netip.Addr, _ error) {
	for _, name := range names {
		if address, err := netip.ParseAddr(name); err == nil {
			all = append(all, address.Unmap().WithZone(""))
			continue
		}
		if found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", name); err == nil {
			r[name] = found
		}
		if len(r[name]) == 0 {
			return nil, openPorts{"the leader cannot resolve " + name, "correct the DNS, or use an IP address in its place"}
		}
		for _, address := range r[name] {
			all = append(all, address.Unmap().WithZone(""))
		}
	}
	return all, nil
}

// relaySourceOf returns false unless the container is a relay of the cluster.
func relaySourceOf(c container.Summary, cluster string) (relaySource, bool) {
	address, err := netip.ParseAddr(c.Labels[labelRelayAddress])
	if err != nil || !address.Is4() || c.Labels[labelCluster] != cluster || !isRelay("/"+nameOf(c), c.Labels) {
		return relaySource{}, false
	}
	return relaySource{scope{cluster, c.Labels[labelNamespace]}.bridgeName(), address}, true
}

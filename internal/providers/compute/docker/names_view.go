package docker

import (
	"cmp"
	"context"
	"net/netip"
	"regexp"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// namesView has the relays of a namespace on a host, and the containers there that are targets.
type namesView struct {
	scope
	host       string
	home       *network.Summary              // the network of the settings; nil if it does not exist
	containers map[string]*container.Summary // by name
}

func (e *engine) viewNames(ctx context.Context, s scope, names ...providers.ServiceName) (namesView, error) {
	v := namesView{scope: s, host: e.host, containers: map[string]*container.Summary{}}
	known, err := e.networksWith(ctx, e.network)
	if err != nil {
		return v, err
	}
	v.home = known.find(e.network)
	filters := client.Filters{}.Add("name", "^/?"+relayPrefix+s.key())
	for _, name := range names {
		for _, t := range name.Targets {
			if t.Host == e.host {
				filters.Add("name", "^/?"+regexp.QuoteMeta(containerName(t.Instance))+"$")
			}
		}
	}
	listed, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return v, e.failed(err, "list the relays of namespace %s", s.namespace)
	}
	for _, c := range listed.Items {
		for _, name := range c.Names {
			v.containers[name] = &c
		}
	}
	return v, nil
}

// relay returns nil if the name has none.
func (v namesView) relay(name string) *container.Summary {
	return v.containers["/"+v.relayName(name)]
}

// relays returns the relays by service name.
func (v namesView) relays() map[string]*container.Summary {
	relays := map[string]*container.Summary{}
	for name, c := range v.containers {
		if name == "/"+v.relayName(c.Labels[labelRelay]) {
			relays[c.Labels[labelRelay]] = c
		}
	}
	return relays
}

// routes returns where the relay of the name sends connections.
func (v namesView) routes(name providers.ServiceName) routes {
	all := routes{}
	for _, t := range name.Targets {
		address, reachable := v.addressOf(t)
		port := uint16(t.Port)
		if reachable && !slices.Contains(all[port], address) {
			all[port] = append(all[port], address)
		}
	}
	return all
}

// addressOf returns where a relay reaches the target. A container on its own host is reached directly: its published
// port leads through Docker's userland proxy, which stops with the engine and which firewalls block.
func (v namesView) addressOf(t providers.NameTarget) (_ netip.AddrPort, reachable bool) {
	if t.Host != v.host {
		return t.Address, !isAssignedBy(v.home, t.Address.Addr())
	}
	c := v.containers["/"+containerName(t.Instance)]
	if c == nil {
		return t.Address, true
	}
	if c.State != container.StateRunning && c.State != container.StatePaused {
		return t.Address, false // another container may get its addresses
	}
	direct := addressIn(c, v.networkName())
	if v.home != nil && v.home.Options[iccOption] != "false" {
		direct = cmp.Or(addressIn(c, v.home.Name), direct) // the endpoint leads there, and the program may listen on no other
	}
	if !direct.IsValid() {
		return t.Address, true
	}
	return netip.AddrPortFrom(direct, uint16(t.Port)), true
}

// isAssignedBy reports whether an address leads to some container of the network on this host. Hosts without an
// `address` may have the same addresses in their networks.
func isAssignedBy(n *network.Summary, address netip.Addr) bool {
	if !slices.ContainsFunc(ownRanges(n), func(r netip.Prefix) bool { return r.Contains(address) }) {
		return false
	}
	return !slices.ContainsFunc(n.IPAM.Config, func(c network.IPAMConfig) bool { return c.Gateway == address })
}

// addressIn returns the zero value unless the container runs in the network.
func addressIn(c *container.Summary, name string) netip.Addr {
	if c.NetworkSettings == nil || c.NetworkSettings.Networks[name] == nil {
		return netip.Addr{}
	}
	return c.NetworkSettings.Networks[name].IPAddress
}

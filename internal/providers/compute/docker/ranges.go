package docker

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// networksMemory is how long the networks of an engine are remembered.
const networksMemory = time.Minute

// networks are those of an engine at a time.
type networks struct {
	all  []network.Summary
	time time.Time
}

// find returns the network with the name or id, or nil.
func (n networks) find(name string) *network.Summary {
	if container.NetworkMode(name).IsDefault() {
		name = network.NetworkBridge
	}
	at := slices.IndexFunc(n.all, func(s network.Summary) bool { return s.Name == name })
	if at < 0 {
		at = slices.IndexFunc(n.all, func(s network.Summary) bool { return strings.HasPrefix(s.ID, name) })
	}
	if at < 0 {
		return nil
	}
	return &n.all[at]
}

// networksWith returns the engine's networks. It reads them again if one of the names is unknown.
func (e *engine) networksWith(ctx context.Context, names ...string) (networks, error) {
	e.mu.Lock()
	known := e.networks
	e.mu.Unlock()
	if time.Since(known.time) < networksMemory && !slices.ContainsFunc(names, func(name string) bool { return known.find(name) == nil }) {
		return known, nil
	}
	listed, err := e.client().NetworkList(ctx, client.NetworkListOptions{})
	if err != nil {
		return known, e.failed(err, "list networks")
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.networks = networks{listed.Items, time.Now()}
	return e.networks, nil
}

// addNetworks adds to a listing how the network of the settings, and those of the containers, assign addresses.
func (e *engine) addNetworks(ctx context.Context, l *providers.Listing, owned []ownedContainer) error {
	names := []string{e.network}
	for _, c := range owned {
		if name := c.HostConfig.NetworkMode; !slices.Contains(names, name) && !container.NetworkMode(name).IsContainer() {
			names = append(names, name)
		}
	}
	known, err := e.networksWith(ctx, names...)
	if err != nil && providers.ClassOf(err) != providers.Unauthorized { // a proxy for the socket may hide networks
		return err
	}
	for _, name := range slices.DeleteFunc(names, isServiceNetwork) { // no instance has its address in those
		l.Networks = append(l.Networks, ownRanges(known.find(name))...)
	}
	slices.SortFunc(l.Networks, netip.Prefix.Compare)
	l.Networks = slices.Compact(l.Networks)
	l.SharedAddress = e.address.IsValid() && publishes(known.find(e.network))
	if e.address.IsValid() {
		l.Address = e.address.String()
	}
	return nil
}

// ownRanges returns the ranges from which the engine assigns addresses without asking others. The engines of an overlay
// network agree on addresses, and so may those that use a plugin for it.
func ownRanges(n *network.Summary) []netip.Prefix {
	if n == nil || n.Driver == "overlay" || n.Scope == "global" || !slices.Contains([]string{"", "default", "host-local"}, n.IPAM.Driver) {
		return nil
	}
	var ranges []netip.Prefix
	for _, c := range n.IPAM.Config {
		r := c.Subnet
		if c.IPRange.IsValid() {
			r = c.IPRange
		}
		if r.IsValid() && !r.Addr().IsLinkLocalUnicast() {
			ranges = append(ranges, r.Masked())
		}
	}
	return ranges
}

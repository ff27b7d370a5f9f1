package sim

import (
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// Hosts returns the hosts of the settings, and the bought ones.
func (c *Cloud) Hosts(context.Context) ([]providers.Host, error) {
	var hosts []providers.Host
	for _, id := range c.hosts {
		hosts = append(hosts, providers.Host{ID: id, Zone: c.config.Hosts[id].Zone, LostAfter: c.config.HostLostAfter})
	}
	if c.node.AddedHosts != nil && len(hosts) > 0 {
		hosts = append(hosts, c.node.AddedHosts(c.node.Name)...)
	}
	return hosts, nil
}

// HostUserData implements providers.HostJoiner.
func (c *Cloud) HostUserData(_ context.Context, _, own string) (string, error) { return own, nil }

// JoinHost implements providers.HostJoiner. Any machine joins.
func (c *Cloud) JoinHost(ctx context.Context, h *providers.Host, cluster string) (providers.Listing, error) {
	h.Added.SSHAddress = "simulated:22"
	return c.List(ctx, h.ID, cluster)
}

// isBought reports whether the host is not in the settings, and has the id of an instance.
func (c *Cloud) isBought(host string) bool {
	return len(c.hosts) > 0 && strings.HasPrefix(host, "i-") && !slices.Contains(c.hosts, host)
}

// hasHost reports whether the cloud has the host. A cloud without hosts has one without a name.
func (c *Cloud) hasHost(host string) bool {
	_, known := c.config.Hosts[host]
	isOnly := host == "" && len(c.hosts) == 0
	return known || isOnly || c.isBought(host)
}

func (c *Cloud) capacity(host string) providers.Capacity {
	h := c.config.Hosts[host]
	return providers.Capacity{CPUMillis: h.CPUMillis, MemoryMiB: h.MemoryMiB, Instances: h.Instances}
}

// listedWith returns the host whose listing has the machines of the given one. Those of a host that the settings no
// longer have are listed with the first.
func (c *Cloud) listedWith(host string) string {
	switch _, known := c.config.Hosts[host]; {
	case known, c.isBought(host):
		return host
	case len(c.hosts) > 0:
		return c.hosts[0]
	}
	return ""
}

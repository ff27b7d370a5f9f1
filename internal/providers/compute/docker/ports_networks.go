package docker

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// networkLinger is how long a namespace's network stays after a launch has chosen it. No launch takes longer to
// create its container.
const networkLinger = 3 * time.Minute

// makePrivate keeps a new container from forging the address of a relay, and has the table name its bridge.
func (e *engine) makePrivate(ctx context.Context, fence providers.Fence, c client.ContainerCreateOptions) {
	if e.private == nil {
		return
	}
	c.Config.Labels[labelPrivate] = "true"
	isRaw := func(name string) bool { return name == "NET_RAW" }
	c.HostConfig.CapDrop = append(slices.DeleteFunc(c.HostConfig.CapDrop, isRaw), "NET_RAW")
	c.HostConfig.CapAdd = slices.DeleteFunc(c.HostConfig.CapAdd, isRaw) // which would win
	key, isInNamespace := strings.CutPrefix(string(c.HostConfig.NetworkMode), serviceNetworkPrefix)
	if known := e.ports.bridges.Load(); isInNamespace && known != nil && !slices.Contains(*known, bridgePrefix+key) {
		e.extendTable(ctx, fence)
	}
}

// separatesNamespaces reports whether also a namespace without service names gets its own network.
func (e *engine) separatesNamespaces(ctx context.Context) (bool, error) {
	if e.private == nil {
		return false, nil
	}
	if _, err := e.measure(ctx); err != nil {
		return false, err
	}
	known, err := e.networksWith(ctx, e.network)
	return !e.podman.Load() && e.canReplace(known.find(e.network)), err
}

// portsToAvoid returns the ports that a new container must not publish, in order.
func (e *engine) portsToAvoid(spec providers.MachineSpec) []uint16 {
	wanted := e.ports.wanted.Load()
	if wanted == nil {
		return spec.TakenPorts
	}
	return slices.Sorted(slices.Values(slices.Concat(spec.TakenPorts, wanted.openPorts)))
}

// bridgeOf returns the interface of a bridge network, or "".
func bridgeOf(n *network.Summary) string {
	if n == nil || n.Driver != "bridge" {
		return ""
	}
	return cmp.Or(n.Options[bridgeNameOption], "br-"+n.ID[:min(len(n.ID), 12)])
}

// serviceNetworks returns the networks of the cluster's namespaces.
func (e *engine) serviceNetworks(ctx context.Context, cluster string) ([]network.Summary, error) {
	filters := client.Filters{}.Add("label", labelCluster+"="+cluster, labelNamespace)
	listed, err := e.client().NetworkList(ctx, client.NetworkListOptions{Filters: filters})
	if err != nil {
		return nil, e.failed(err, "list networks")
	}
	return listed.Items, nil
}

// addBridges adds the bridges of the namespaces. Where such a network is internal, its relays reach other hosts
// through the network of the settings.
func (e *engine) addBridges(ctx context.Context, cluster string, table *portTable) error {
	services, err := e.serviceNetworks(ctx, cluster)
	if err != nil {
		return err
	}
	for _, n := range services {
		table.bridges = append(table.bridges, scope{cluster, n.Labels[labelNamespace]}.bridgeName())
		table.isShared = table.isShared || n.Internal
	}
	return nil
}

// removeIdleNetworks removes the networks without containers. For a namespace without names, nothing else does.
// It does not ask about the networks of the known containers.
func (e *engine) removeIdleNetworks(ctx context.Context, cluster string, known []ownedContainer) error {
	services, err := e.serviceNetworks(ctx, cluster)
	if err != nil {
		return err
	}
	for _, n := range services {
		if !slices.ContainsFunc(known, func(c ownedContainer) bool { return c.HostConfig.NetworkMode == n.Name }) {
			err = cmp.Or(err, e.removeServiceNetwork(ctx, scope{cluster, n.Labels[labelNamespace]}))
		}
	}
	return err
}

// noteNetworkUse keeps the namespace's network until a container has joined it. Without private ports, its relays do.
func (e *engine) noteNetworkUse(ctx context.Context, s scope) error {
	if e.private == nil {
		return nil
	}
	return e.networkTurn.Do(ctx, e.host, func() error {
		e.networkUses.Store(s, time.Now())
		return nil
	})
}

// removeServiceNetwork removes the network unless a container has joined it, or is about to.
func (e *engine) removeServiceNetwork(ctx context.Context, s scope) error {
	return e.networkTurn.Do(ctx, e.host, func() error {
		if used, ok := e.networkUses.Load(s); ok && time.Since(used.(time.Time)) < networkLinger {
			return nil
		}
		e.networkUses.Delete(s)
		return e.removeEmptyNetwork(ctx, s)
	})
}

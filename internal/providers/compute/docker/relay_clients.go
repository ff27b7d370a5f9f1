package docker

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/moby/moby/client"
)

// NameClients implements providers.NameKeeper.
func (p *Provider) NameClients(
	ctx context.Context, host, cluster, namespace string, names []string,
) (map[string]int, error) {
	return call(p, host, func(e *engine) (map[string]int, error) {
		return e.nameClients(ctx, scope{cluster, namespace}, names)
	})
}

func (e *engine) nameClients(ctx context.Context, s scope, names []string) (map[string]int, error) {
	filters := client.Filters{}.Add("label", labelCluster+"="+s.cluster).Add("network", s.networkName())
	listed, err := e.client().ContainerList(ctx, client.ContainerListOptions{Filters: filters})
	if err != nil {
		return nil, e.failed(err, "list the containers of namespace %s", s.namespace)
	}
	machines := map[netip.Addr]string{}
	for _, c := range listed.Items {
		if id := c.Labels[labelInstance]; nameOf(c) == containerName(id) {
			machines[addressIn(&c, s.networkName())] = id
		}
	}
	counts := map[string]int{}
	for _, c := range listed.Items {
		name := c.Labels[labelRelay]
		if !slices.Contains(names, name) || nameOf(c) != s.relayName(name) {
			continue
		}
		table, err := e.relaySockets(ctx, c.ID)
		if err != nil {
			return nil, err
		}
		for address, count := range connectionsByClient(table, addressIn(&c, s.networkName())) {
			counts[machines[address]] += count
		}
	}
	return counts, nil
}

// connectionsByClient counts the open connections to the relay's listeners in its /proc/net/tcp. A client whose
// connections have just been closed has the count 0. Those to targets may have the relay's address too, at other ports.
func connectionsByClient(table string, relay netip.Addr) map[netip.Addr]int {
	var connections [][]string
	listens := map[string]bool{}
	for line := range strings.Lines(table) {
		switch fields := strings.Fields(line); {
		case !isSocket(fields) || socketAddress(fields[columnLocal]).Addr() != relay:
		case socketAddress(fields[columnRemote]).Port() == 0:
			listens[fields[columnLocal]] = true
		default:
			connections = append(connections, fields)
		}
	}
	counts := map[netip.Addr]int{}
	for _, fields := range connections {
		open := 1
		if fields[columnInode] == "0" {
			open = 0
		}
		if listens[fields[columnLocal]] {
			counts[socketAddress(fields[columnRemote]).Addr()] += open
		}
	}
	return counts
}

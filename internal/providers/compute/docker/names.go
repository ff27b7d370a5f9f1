package docker

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// The labels of service networks and relays, beside labelCluster.
const (
	labelNamespace = "as.namespace"
	labelRelay     = "as.relay" // the service name
)

var _ providers.NameKeeper = (*Provider)(nil)

// scope is a namespace of a cluster. Its service names have a network and relays on each host that needs them.
type scope struct{ cluster, namespace string }

func (s scope) key() string { return shortHash(s.cluster + "\n" + s.namespace) }

func (s scope) labels() map[string]string {
	return map[string]string{labelCluster: s.cluster, labelNamespace: s.namespace}
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%x", sum[:6])
}

// SetNames implements providers.NameKeeper.
func (p *Provider) SetNames(
	ctx context.Context, fence providers.Fence, host, namespace string, names []providers.ServiceName,
) error {
	if err := checkNames(names); err != nil {
		return err
	}
	return p.change(host, func(e *engine) error {
		return e.blameDisk(ctx, e.setNames(ctx, fence, scope{fence.Cluster, namespace}, names))
	})
}

// NamespacesWithNames implements providers.NameKeeper.
func (p *Provider) NamespacesWithNames(ctx context.Context, host, cluster string) ([]string, error) {
	return call(p, host, func(e *engine) ([]string, error) { return e.namespacesWithNames(ctx, cluster) })
}

// NameConnections implements providers.NameKeeper.
func (p *Provider) NameConnections(
	ctx context.Context, host, cluster, namespace, name string, targets []providers.NameTarget,
) ([]int, error) {
	return call(p, host, func(e *engine) ([]int, error) {
		return e.nameConnections(ctx, scope{cluster, namespace}, providers.ServiceName{Name: name, Targets: targets})
	})
}

// checkNames refuses what cannot be part of a container's name or of a relay's configuration.
func checkNames(names []providers.ServiceName) error {
	for _, name := range names {
		if !hostName.MatchString(name.Name) {
			return invalid("service name %q must consist of letters, digits, '-', '_' and '.'", name.Name)
		}
		for _, t := range name.Targets {
			hasPorts := t.Port > 0 && t.Port < 1<<16 && t.Address.Port() > 0
			if !hasPorts || !t.Address.IsValid() || t.Address.Addr().Zone() != "" {
				return invalid("service name %s: port %d of %s has the invalid endpoint %q",
					name.Name, t.Port, t.Instance, t.Address)
			}
		}
	}
	return nil
}

// setNames makes one call to the engine if the relays are as it has left them.
func (e *engine) setNames(ctx context.Context, fence providers.Fence, s scope, names []providers.ServiceName) error {
	v, err := e.viewNames(ctx, s, names...)
	if err != nil {
		return err
	}
	var due []relay
	unused := v.relays()
	for _, name := range names {
		r := relay{scope: s, name: name.Name, container: v.relay(name.Name), routes: v.routes(name)}
		delete(unused, name.Name)
		if !r.runs() || !e.verified.holds(fence, r) {
			due = append(due, r)
		}
	}
	if len(due) == 0 && len(unused) == 0 && len(names) > 0 {
		return nil
	}
	if err := e.admitNames(ctx, fence); err != nil {
		return err
	}
	for _, c := range unused {
		if err := e.removeRelay(ctx, c.ID); err != nil {
			return err
		}
	}
	if len(names) == 0 {
		return e.removeServiceNetwork(ctx, s)
	}
	if err := e.placeRelays(ctx, v, due); err != nil {
		return err
	}
	errs := make([]error, len(due))
	var all sync.WaitGroup
	for n, r := range due {
		all.Go(func() { errs[n] = e.provideRelay(ctx, fence, r) })
	}
	all.Wait()
	if slices.ContainsFunc(due, func(r relay) bool { return !r.runs() }) {
		e.extendTable(ctx, fence)
	}
	return cmp.Or(errs...)
}

// admitNames checks the fence of a call that changes names, and records it if it is that of a new leader. All
// namespaces of a cluster share one ledger.
func (e *engine) admitNames(ctx context.Context, fence providers.Fence) error {
	key := "names-" + shortHash(fence.Cluster)
	next := entry{instance: key, cluster: fence.Cluster, incarnation: fence.Incarnation, epoch: fence.Epoch}
	for { // each round that is lost adds an entry to the ledger
		ledger, err := e.ledger(ctx, key)
		if err != nil {
			return err
		}
		h := holding{ledger: ledger}
		if err := h.check(fence, key); err != nil || h.last() == next {
			return err
		}
		won, err := e.write(ctx, key, len(ledger), next)
		if isDiskFault(err) { // as for a removal, the fence is accepted
			return nil
		}
		if won || err != nil {
			return err
		}
	}
}

func (e *engine) namespacesWithNames(ctx context.Context, cluster string) ([]string, error) {
	networks, err := e.serviceNetworks(ctx, cluster)
	if err != nil && providers.ClassOf(err) != providers.Unauthorized { // a proxy for the socket may hide networks
		return nil, err
	}
	filters := client.Filters{}.Add("label", labelCluster+"="+cluster, labelNamespace)
	containers, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return nil, e.failed(err, "list relays")
	}
	var namespaces []string
	for _, n := range networks {
		namespaces = append(namespaces, n.Labels[labelNamespace])
	}
	for _, c := range containers.Items {
		if slices.ContainsFunc(c.Names, func(name string) bool { return isRelay(name, c.Labels) }) {
			namespaces = append(namespaces, c.Labels[labelNamespace])
		}
	}
	slices.Sort(namespaces)
	return slices.Compact(namespaces), nil
}

// nameConnections counts the sockets of the relay, which include those of workers from before a reload.
func (e *engine) nameConnections(ctx context.Context, s scope, name providers.ServiceName) ([]int, error) {
	counts := make([]int, len(name.Targets))
	v, err := e.viewNames(ctx, s, name)
	if err != nil {
		return nil, err
	}
	c := v.relay(name.Name)
	if c == nil || c.State != container.StateRunning {
		return counts, nil
	}
	table, err := e.relaySockets(ctx, c.ID)
	if err != nil {
		return nil, err
	}
	open := connectionsByPeer(table)
	for n, t := range name.Targets {
		address, _ := v.addressOf(t)
		counts[n] = open[address]
	}
	return counts, nil
}

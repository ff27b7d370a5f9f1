package docker

import (
	"context"
	"errors"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// labelPrivate is "true" on a container that was created for private ports.
const labelPrivate = "as.private"

// tableTrust is how long a table that has not changed is not loaded again. A deposed leader's call may arrive late.
const tableTrust = time.Minute

var _ providers.PortCloser = (*Provider)(nil)

// privatePorts is what an engine remembers of its private ports.
type privatePorts struct {
	wanted  atomic.Pointer[wantedTable] // nil: the host is to have no table
	bridges atomic.Pointer[[]string]    // in the table that was loaded last; nil: none was
	status  atomic.Pointer[providers.PortStatus]

	turn     providers.Semaphore // one change at a time; it guards the rest
	loaded   loadedTable
	resolved resolvedNames
}

// wantedTable is the part of a table that follows from a leader's rules.
type wantedTable struct {
	portTable
	fence providers.Fence
}

type loadedTable struct {
	fence providers.Fence
	text  string
	time  time.Time
}

// HasPrivatePorts implements providers.PortCloser.
func (p *Provider) HasPrivatePorts() bool { return p.added.settings.PrivatePorts != nil }

// HostAddresses implements providers.PortCloser. A host without an address has that of its endpoint, or else is a node.
func (p *Provider) HostAddresses() map[string]string {
	addresses := map[string]string{}
	for host, e := range p.allEngines() {
		if e.address.IsValid() {
			addresses[host] = e.address.String()
		} else if endpoint, err := url.Parse(e.settings.Endpoint); err == nil && endpoint.Scheme == "tcp" {
			addresses[host] = endpoint.Hostname()
		}
	}
	return addresses
}

// ClosePorts implements providers.PortCloser.
func (p *Provider) ClosePorts(ctx context.Context, fence providers.Fence, host string, rules providers.PortRules) error {
	return p.change(host, func(e *engine) error {
		return e.ports.turn.Do(ctx, host, func() error { return e.notePorts(e.closePorts(ctx, fence, rules)) })
	})
}

// OpenPorts implements providers.PortCloser.
func (p *Provider) OpenPorts(ctx context.Context, fence providers.Fence, host string) error {
	return p.change(host, func(e *engine) error {
		return e.ports.turn.Do(ctx, host, func() error {
			e.ports.status.Store(nil)
			err := e.removeTable(ctx, fence)
			if err != nil || e.private == nil {
				return err
			}
			e.networkUses.Clear() // the host leaves the cluster
			return e.removeIdleNetworks(ctx, fence.Cluster, nil)
		})
	})
}

// PortStatuses implements providers.PortCloser.
func (p *Provider) PortStatuses() map[string]providers.PortStatus {
	statuses := map[string]providers.PortStatus{}
	for host, e := range p.allEngines() {
		if last := e.ports.status.Load(); last != nil {
			statuses[host] = providers.PortStatus{Problem: last.Problem, Advice: last.Advice, Unprotected: e.unprotected()}
		}
	}
	return statuses
}

func (e *engine) listedContainers() []ownedContainer {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.last.owned
}

func (e *engine) unprotected() (instances []string) {
	for _, c := range e.listedContainers() {
		if c.Labels[labelPrivate] != "true" {
			instances = append(instances, c.owner.instance)
		}
	}
	return instances
}

// notePorts records and returns the result of an attempt to close the ports.
func (e *engine) notePorts(err error) error {
	var status providers.PortStatus
	if err != nil {
		open, _ := errors.AsType[openPorts](err)
		status = providers.PortStatus{Problem: err.Error(), Advice: open.advice}
	}
	e.ports.status.Store(&status)
	return err
}

// closePorts removes the table if it could refuse the cluster's own connections.
func (e *engine) closePorts(ctx context.Context, fence providers.Fence, rules providers.PortRules) error {
	table, err := e.tableFor(ctx, rules)
	if errors.As(err, new(openPorts)) {
		return errors.Join(err, e.removeTable(ctx, fence))
	}
	if err != nil {
		return err
	}
	e.ports.wanted.Store(&wantedTable{table, fence})
	_ = e.removeIdleNetworks(ctx, fence.Cluster, e.listedContainers()) // the next call tries again
	return e.updateTable(ctx, fence, table)
}

// extendTable adds new relays and bridges to the table. If that fails, the next call of ClosePorts repairs it.
func (e *engine) extendTable(ctx context.Context, fence providers.Fence) {
	if e.ports.wanted.Load() == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, relayTimeout)
	defer cancel()
	_ = e.ports.turn.Do(ctx, e.host, func() error {
		wanted := e.ports.wanted.Load()
		if wanted == nil || wanted.fence != fence {
			return nil
		}
		return e.notePorts(e.updateTable(ctx, fence, wanted.portTable))
	})
}

// updateTable completes the table with the host's relays and bridges, and loads it unless the host has it.
func (e *engine) updateTable(ctx context.Context, fence providers.Fence, table portTable) error {
	loader, relays, err := e.listHelpers(ctx, fence.Cluster)
	if err != nil {
		return err
	}
	table.relays = relays
	if err := e.addBridges(ctx, fence.Cluster, &table); err != nil {
		return err
	}
	text := table.text()
	last := e.ports.loaded
	isCurrent := last.fence == fence && last.text == text && time.Since(last.time) < tableTrust
	if !isCurrent || loader == nil || loader.State != container.StateRunning {
		if err := e.execute(ctx, fence, loader, text); err != nil {
			return err
		}
		e.ports.loaded = loadedTable{fence, text, time.Now()}
		e.ports.bridges.Store(&table.bridges)
	}
	if table.isShared {
		return openPorts{
			"the containers of all namespaces share its network " + e.network,
			"use Docker's default network, with masquerading and without IPv6, and drain the host once",
		}
	}
	return nil
}

// execute runs commands of nft on the host, if the fence allows it.
func (e *engine) execute(ctx context.Context, fence providers.Fence, loader *container.Summary, text string) error {
	e.ports.loaded = loadedTable{}
	if err := e.admitNames(ctx, fence); err != nil {
		return err
	}
	if err := e.runLoader(ctx, fence, loader); err != nil {
		return err
	}
	return e.loadTable(ctx, text)
}

// removeTable removes the table, and then the loader, which is the only sign that there may be one.
func (e *engine) removeTable(ctx context.Context, fence providers.Fence) error {
	e.ports.wanted.Store(nil)
	e.ports.bridges.Store(nil)
	loader, _, err := e.listHelpers(ctx, fence.Cluster)
	if loader == nil || !e.ownsLoader(fence.Cluster, loader.Labels) {
		return err
	}
	if err := e.execute(ctx, fence, loader, tableRemoval); err != nil && !errors.Is(err, errNoNft) {
		return err
	}
	return e.removeLoader(ctx, loaderOfTable)
}

// listHelpers returns the loader, or nil, and the relays of the cluster, also those that do not run.
func (e *engine) listHelpers(ctx context.Context, cluster string) (loader *container.Summary, relays []relaySource, _ error) {
	filters := client.Filters{}.Add("name", "^/?"+loaderOfTable+"$", "^/?"+relayPrefix)
	listed, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return nil, nil, e.failed(err, "list relays")
	}
	for _, c := range listed.Items {
		if nameOf(c) == loaderOfTable {
			loader = &c
		}
		if source, ok := relaySourceOf(c, cluster); ok {
			relays = append(relays, source)
		}
	}
	return loader, relays, nil
}

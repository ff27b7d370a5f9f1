package docker

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/sshtunnel"
)

// tunnelEndpoint stands for the engine behind a tunnel. No local socket has this path, and no proxy applies to it.
const tunnelEndpoint = "unix:///dev/null/ssh"

// addedEngines are the engines of the hosts in the replicated state. Each call reads the state, so that every node
// follows it without being told.
type addedEngines struct {
	providers.Dependencies
	settings *Settings

	mu      sync.Mutex
	hosts   []providers.Host
	engines map[string]*engine // of hosts; replaced, never changed
}

// engine returns the engine of a host, or nil. The state wins over the settings: it is the same on all nodes.
func (p *Provider) engine(host string) *engine {
	return cmp.Or(p.added.current()[host], p.engines[host])
}

func (p *Provider) allEngines() map[string]*engine {
	all := maps.Clone(p.engines)
	maps.Copy(all, p.added.current())
	return all
}

// Close ends the logins to added hosts.
func (p *Provider) Close() error {
	p.added.mu.Lock()
	engines := p.added.engines
	p.added.mu.Unlock()
	for _, e := range engines {
		e.tunnel.Close()
	}
	return nil
}

// current returns the engines by host. The tunnels of those that it drops close by themselves.
func (a *addedEngines) current() map[string]*engine {
	if a.AddedHosts == nil {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if hosts := a.AddedHosts(a.Name); !slices.Equal(hosts, a.hosts) {
		engines := map[string]*engine{}
		for _, h := range hosts {
			e := a.engines[h.ID]
			if !slices.Contains(a.hosts, h) {
				e = a.open(h, func() bool { return a.current()[h.ID] == e })
			}
			engines[h.ID] = e
		}
		a.hosts, a.engines = hosts, engines
	}
	return a.engines
}

// open returns an engine without connecting to it.
func (a *addedEngines) open(h providers.Host, isWanted func() bool) *engine {
	e, err := newEngine(h.ID, Host{Zone: h.Zone, Endpoint: tunnelEndpoint, Address: h.Added.Address}, a.settings)
	e.node = a.Dependencies
	e.added, e.tunnel = true, &sshtunnel.Tunnel{Host: h.Added, Key: a.SSHKey, IsWanted: isWanted}
	if err := cmp.Or(err, e.renewClient()); err != nil {
		panic("docker: a client with constant options: " + err.Error())
	}
	return e
}

// dialSSH gives its errors a class. Any other broken connection of a tunnel may have carried a request.
func (c *connection) dialSSH(ctx context.Context, _, _ string) (net.Conn, error) {
	conn, err := c.tunnel.Dial(ctx)
	if err != nil {
		h := c.tunnel.Host
		return nil, providers.Errorf(providers.Unavailable, "ssh %s@%s: %w", h.User, h.SSHAddress, err)
	}
	return conn, nil
}

// ProbeHost implements providers.HostProber.
func (p *Provider) ProbeHost(ctx context.Context, h providers.Host, dryRun bool) (found providers.Listing, _ error) {
	for id, other := range p.engines {
		if id == h.ID || other.address.String() == h.Added.Address {
			return found, fmt.Errorf("host %s of the node's file has the same name or address", id)
		}
	}
	e := p.added.open(h, func() bool { return true })
	defer e.tunnel.Close()
	records, err := e.records(ctx, labelStore)
	if err != nil {
		return found, err
	}
	if found.Capacity, err = e.measure(ctx); err != nil {
		return found, err
	}
	found.Store = cmp.Or(records.store, rand.Text())
	if records.store == "" && !dryRun {
		found.Store, err = e.newStore(ctx)
	}
	return found, err
}

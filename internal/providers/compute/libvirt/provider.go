// Package libvirt is the compute provider whose machines are virtual machines of libvirt. Each libvirt daemon is a
// host.
//
// The hosts are the only source of truth: the metadata of a domain, as libvirt calls its machines, say whose it is; see
// DESIGN.md. The provider changes no domain that does not belong to an instance.
package libvirt

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Provider makes machines out of domains. It is safe for concurrent use. Several providers, in one or many processes,
// may use the same hosts.
type Provider struct {
	hosts map[string]*host
}

var (
	_ providers.Compute       = (*Provider)(nil)
	_ providers.HostLister    = (*Provider)(nil)
	_ providers.FieldUser     = (*Provider)(nil)
	_ providers.Adopter       = (*Provider)(nil)
	_ providers.UsageReporter = (*Provider)(nil)
	_ providers.LogReader     = (*Provider)(nil)
	_ providers.Preparer      = (*Provider)(nil)
	_ providers.Parker        = (*Provider)(nil)
	_ providers.Watcher       = (*Provider)(nil)
)

// Hosts returns the hosts of the settings.
func (p *Provider) Hosts(context.Context) ([]providers.Host, error) {
	var hosts []providers.Host
	for _, id := range slices.Sorted(maps.Keys(p.hosts)) {
		h := p.hosts[id]
		hosts = append(hosts, providers.Host{ID: id, Zone: h.Zone, LostAfter: h.settings.HostLostAfter})
	}
	return hosts, nil
}

// Close closes the connections. The machines run on.
func (p *Provider) Close() error {
	for _, h := range p.hosts {
		h.closeIdle()
	}
	return nil
}

// call runs fn with a connection to the host, which no other call uses meanwhile.
func call[T any](ctx context.Context, p *Provider, host string, fn func(*session) (T, error)) (T, error) {
	if h := p.hosts[host]; h != nil {
		return connected(ctx, h, fn)
	}
	var none T
	return none, providers.Errorf(providers.Unavailable, "host %q is not in the settings", host)
}

// change is call for functions without a result.
func (p *Provider) change(ctx context.Context, host string, fn func(*session) error) error {
	_, err := call(ctx, p, host, func(s *session) (none struct{}, err error) { return none, fn(s) })
	return err
}

// Ensure implements providers.Compute.
func (p *Provider) Ensure(ctx context.Context, fence providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	if p.hosts[spec.Host] == nil { // OutOfCapacity lets the service choose another host
		return providers.Machine{}, providers.Errorf(providers.OutOfCapacity, "host %q is not in the settings", spec.Host)
	}
	return call(ctx, p, spec.Host, func(s *session) (providers.Machine, error) { return s.ensure(ctx, fence, spec) })
}

// Prepare implements providers.Preparer. The provider fetches no images, so it only reports what is missing.
func (p *Provider) Prepare(ctx context.Context, host string, spec providers.MachineSpec) error {
	return p.change(ctx, host, func(s *session) error { return s.checkParts(spec) })
}

// Start implements providers.Compute.
func (p *Provider) Start(ctx context.Context, fence providers.Fence, host, instance string) (providers.Machine, error) {
	return call(ctx, p, host, func(s *session) (providers.Machine, error) { return s.start(ctx, fence, instance) })
}

// Stop implements providers.Compute.
func (p *Provider) Stop(ctx context.Context, fence providers.Fence, host, instance string, timeout time.Duration) error {
	_, err := p.StopOrKill(ctx, fence, host, instance, timeout)
	return err
}

// StopOrKill implements providers.KillReporter.
func (p *Provider) StopOrKill(ctx context.Context, fence providers.Fence, host, instance string, timeout time.Duration) (bool, error) {
	if host == "" {
		return false, nil // no machine was ever made
	}
	return call(ctx, p, host, func(s *session) (bool, error) { return s.stop(ctx, fence, instance, timeout) })
}

// Remove implements providers.Compute.
func (p *Provider) Remove(ctx context.Context, fence providers.Fence, host, instance string) error {
	if host == "" {
		return nil // no machine was ever made
	}
	return p.change(ctx, host, func(s *session) error { return s.giveUp(ctx, fence, instance, removed) })
}

// List implements providers.Compute.
func (p *Provider) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	return call(ctx, p, host, func(s *session) (providers.Listing, error) { return s.list(cluster) })
}

// Inspect implements providers.Adopter.
func (p *Provider) Inspect(ctx context.Context, host, machineID string) (providers.Machine, error) {
	inspect := func(host string) (providers.Machine, error) {
		return call(ctx, p, host, func(s *session) (providers.Machine, error) { return s.lookAt(machineID) })
	}
	if host != "" {
		return inspect(host)
	}
	return providers.InspectAny(slices.Sorted(maps.Keys(p.hosts)), machineID, inspect)
}

// Adopt implements providers.Adopter.
func (p *Provider) Adopt(ctx context.Context, fence providers.Fence, spec providers.AdoptSpec) (providers.Machine, error) {
	return call(ctx, p, spec.Host, func(s *session) (providers.Machine, error) { return s.adopt(fence, spec) })
}

// Release implements providers.Adopter.
func (p *Provider) Release(ctx context.Context, fence providers.Fence, host, instance string) error {
	return p.change(ctx, host, func(s *session) error { return s.giveUp(ctx, fence, instance, released) })
}

// Usage implements providers.UsageReporter.
func (p *Provider) Usage(ctx context.Context, host, cluster string) ([]providers.Usage, error) {
	return call(ctx, p, host, func(s *session) ([]providers.Usage, error) { return s.usage(cluster) })
}

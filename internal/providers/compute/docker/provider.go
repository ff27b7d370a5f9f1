// Package docker is the compute provider whose machines are containers of Docker Engines. Each engine is a host.
//
// The engines are the only source of truth: a container belongs to the instance that its name and labels say, and what
// was decided about it later is in ledgers on the same engine; see DESIGN.md. The provider changes no container that
// does not belong to an instance.
package docker

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/containerd/errdefs"

	"github.com/asctl/as/internal/providers"
)

// Provider makes machines out of containers. It is safe for concurrent use. Several providers, in one or many
// processes, may use the same engines.
type Provider struct {
	engines   map[string]*engine // by host, those of the settings
	added     addedEngines
	lostAfter time.Duration

	hubDigests answers[string]
}

var (
	_ providers.Compute       = (*Provider)(nil)
	_ providers.HostProber    = (*Provider)(nil)
	_ providers.FieldUser     = (*Provider)(nil)
	_ providers.Adopter       = (*Provider)(nil)
	_ providers.UsageReporter = (*Provider)(nil)
	_ providers.LogReader     = (*Provider)(nil)
	_ providers.Parker        = (*Provider)(nil)
	_ providers.KillReporter  = (*Provider)(nil)
	_ providers.Watcher       = (*Provider)(nil)
	_ providers.HostKeeper    = (*Provider)(nil)
	_ providers.Preparer      = (*Provider)(nil)
	_ providers.VolumeLister  = (*Provider)(nil)
	_ providers.VolumeMover   = (*Provider)(nil)
	_ providers.VolumeKeeper  = (*Provider)(nil)
	_ providers.ImageProvider = (*Provider)(nil)
	_ providers.ImageResolver = (*Provider)(nil)
	_ providers.Advisor       = (*Provider)(nil)

	_ providers.RestartAdvisor   = (*Provider)(nil)
	_ providers.EndpointReporter = (*Provider)(nil)
)

// Hosts returns the hosts of the settings, and the added ones.
func (p *Provider) Hosts(context.Context) ([]providers.Host, error) {
	var hosts []providers.Host
	engines := p.allEngines()
	for _, id := range slices.Sorted(maps.Keys(engines)) {
		h := providers.Host{ID: id, Zone: engines[id].zone, LostAfter: p.lostAfter}
		if tunnel := engines[id].tunnel; tunnel != nil {
			h.Added = tunnel.Host
		}
		hosts = append(hosts, h)
	}
	return hosts, nil
}

// call runs fn with the engine of the host.
func call[T any](p *Provider, host string, fn func(*engine) (T, error)) (T, error) {
	if e := p.engine(host); e != nil {
		return fn(e)
	}
	var none T
	return none, providers.Errorf(providers.Unavailable, "host %q is not in the settings", host)
}

// change is call for functions without a result.
func (p *Provider) change(host string, fn func(*engine) error) error {
	_, err := call(p, host, func(e *engine) (none struct{}, err error) { return none, fn(e) })
	return err
}

// Ensure implements providers.Compute.
func (p *Provider) Ensure(ctx context.Context, fence providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	e := p.engine(spec.Host)
	if e == nil { // OutOfCapacity lets the service choose another host
		return providers.Machine{}, providers.Errorf(providers.OutOfCapacity, "host %q is not in the settings", spec.Host)
	}
	return e.ensure(ctx, fence, spec)
}

// Start implements providers.Compute.
func (p *Provider) Start(ctx context.Context, fence providers.Fence, host, instance string) (providers.Machine, error) {
	return call(p, host, func(e *engine) (providers.Machine, error) { return e.start(ctx, fence, instance) })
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
	return call(p, host, func(e *engine) (bool, error) { return e.stop(ctx, fence, instance, timeout) })
}

// Remove implements providers.Compute.
func (p *Provider) Remove(ctx context.Context, fence providers.Fence, host, instance string) error {
	if host == "" {
		return nil // no machine was ever made
	}
	return p.change(host, func(e *engine) error { return e.discard(ctx, fence, instance) })
}

// ParkModes implements providers.Parker.
func (p *Provider) ParkModes() []providers.ParkMode {
	return []providers.ParkMode{providers.ParkStopped, providers.ParkPaused}
}

// Park implements providers.Parker.
func (p *Provider) Park(
	ctx context.Context, fence providers.Fence, host, instance string, mode providers.ParkMode, timeout time.Duration,
) (providers.Machine, error) {
	return call(p, host, func(e *engine) (providers.Machine, error) { return e.park(ctx, fence, instance, mode, timeout) })
}

// Resume implements providers.Parker.
func (p *Provider) Resume(ctx context.Context, fence providers.Fence, host, instance string) (providers.Machine, error) {
	return call(p, host, func(e *engine) (providers.Machine, error) { return e.resume(ctx, fence, instance) })
}

// Watch implements providers.Watcher.
func (p *Provider) Watch(ctx context.Context, host string, changed func()) error {
	return p.change(host, func(e *engine) error { return e.watch(ctx, changed) })
}

// Prepare implements providers.Preparer.
func (p *Provider) Prepare(ctx context.Context, host string, spec providers.MachineSpec) error {
	return p.change(host, func(e *engine) error {
		_, _ = e.corrections(ctx) // so that no launch waits for the probe; the launch reports an error
		err := e.prepare(ctx, spec)
		if err != nil || spec.Names == nil {
			return err
		}
		return e.prepareRelayImage(ctx)
	})
}

// List implements providers.Compute.
func (p *Provider) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	return call(p, host, func(e *engine) (providers.Listing, error) {
		l, err := e.list(ctx, cluster)
		if errdefs.IsInvalidArgument(err) { // the engine's response to an API version that it does not support
			err = errors.Join(err, e.renewClient())
		}
		return l, err
	})
}

// Inspect implements providers.Adopter.
func (p *Provider) Inspect(ctx context.Context, host, machineID string) (providers.Machine, error) {
	inspect := func(host string) (providers.Machine, error) {
		return call(p, host, func(e *engine) (providers.Machine, error) { return e.lookAt(ctx, machineID) })
	}
	if host != "" {
		return inspect(host)
	}
	return providers.InspectAny(slices.Sorted(maps.Keys(p.allEngines())), machineID, inspect)
}

// Adopt implements providers.Adopter.
func (p *Provider) Adopt(ctx context.Context, fence providers.Fence, spec providers.AdoptSpec) (providers.Machine, error) {
	return call(p, spec.Host, func(e *engine) (providers.Machine, error) { return e.adopt(ctx, fence, spec) })
}

// Release implements providers.Adopter.
func (p *Provider) Release(ctx context.Context, fence providers.Fence, host, instance string) error {
	return p.change(host, func(e *engine) error { return e.release(ctx, fence, instance) })
}

// ReadLog implements providers.LogReader.
func (p *Provider) ReadLog(ctx context.Context, host, instance string, options providers.LogOptions) (providers.Log, error) {
	return call(p, host, func(e *engine) (providers.Log, error) { return e.readLog(ctx, instance, options) })
}

// Usage implements providers.UsageReporter.
func (p *Provider) Usage(ctx context.Context, host, cluster string) ([]providers.Usage, error) {
	return call(p, host, func(e *engine) ([]providers.Usage, error) { return e.usage(ctx, cluster) })
}

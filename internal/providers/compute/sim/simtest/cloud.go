// Package simtest is the simulated cloud for tests, which can make its calls fail.
package simtest

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
)

// Op is a call of the provider.
type Op string

const (
	OpEnsure  Op = "ensure"
	OpStart   Op = "start"
	OpStop    Op = "stop"
	OpSignal  Op = "signal"
	OpKill    Op = "kill"
	OpRemove  Op = "remove"
	OpList    Op = "list"
	OpUsage   Op = "usage"
	OpInspect Op = "inspect"
	OpAdopt   Op = "adopt"
	OpRelease Op = "release"
	OpPark    Op = "park"
	OpResume  Op = "resume"
)

// Fault returns the error of a call, or nil to let it succeed. Instance and zone are empty where the call has none. A
// fault may be called from many goroutines.
type Fault func(op Op, instance, zone string) error

// Cloud is a simulated cloud with its console and with faults. The faults are those of this value alone.
type Cloud struct {
	*sim.Cloud
	sim.Console

	before, after atomic.Pointer[Fault]
	outage        atomic.Bool
	off           sync.Map // hosts that do not respond
	zones         sync.Map // by instance, for the faults
}

var (
	_ providers.Compute       = (*Cloud)(nil)
	_ providers.Launcher      = (*Cloud)(nil)
	_ providers.Adopter       = (*Cloud)(nil)
	_ providers.HostLister    = (*Cloud)(nil)
	_ providers.UsageReporter = (*Cloud)(nil)
)

// New opens a cloud.
func New(settings sim.Settings) (*Cloud, error) {
	cloud, err := sim.NewCloud(settings)
	if err != nil {
		return nil, err
	}
	return &Cloud{Cloud: cloud, Console: cloud.Console()}, nil
}

// SetFault makes each call return the error of f, if there is one, and do nothing. Nil removes the fault.
func (c *Cloud) SetFault(f Fault) { set(&c.before, f) }

// SetLostAnswer makes each call that has succeeded return the error of f, if there is one. Nil removes the fault.
func (c *Cloud) SetLostAnswer(f Fault) { set(&c.after, f) }

func set(p *atomic.Pointer[Fault], f Fault) {
	if f == nil {
		p.Store(nil)
		return
	}
	p.Store(&f)
}

// Outage makes every call return Unavailable while it is on. The machines go on.
func (c *Cloud) Outage(on bool) { c.outage.Store(on) }

// SwitchOff makes every call about the host return Unavailable while off is true. Its machines go on.
func (c *Cloud) SwitchOff(host string, off bool) {
	if off {
		c.off.Store(host, true)
	} else {
		c.off.Delete(host)
	}
}

// call makes a call about a machine on the host with the faults around it.
func call[T any](c *Cloud, op Op, host, instance string, act func() (T, error)) (result T, err error) {
	zone := ""
	if known, ok := c.zones.Load(instance); ok {
		zone = known.(string)
	}
	if c.outage.Load() {
		return result, providers.Errorf(providers.Unavailable, "sim: outage")
	}
	if _, off := c.off.Load(host); off {
		return result, providers.Errorf(providers.Unavailable, "sim: host %s does not respond", host)
	}
	if f := c.before.Load(); f != nil {
		if err := (*f)(op, instance, zone); err != nil {
			return result, err
		}
	}
	done, err := act()
	if err != nil {
		return done, err
	}
	if f := c.after.Load(); f != nil {
		if err := (*f)(op, instance, zone); err != nil {
			return result, err
		}
	}
	return done, nil
}

// run is call for a call without a result.
func run(c *Cloud, op Op, host, instance string, act func() error) error {
	_, err := call(c, op, host, instance, func() (struct{}, error) { return struct{}{}, act() })
	return err
}

func (c *Cloud) Ensure(ctx context.Context, fence providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	c.zones.Store(spec.Instance, spec.Zone)
	return call(c, OpEnsure, spec.Host, spec.Instance, func() (providers.Machine, error) { return c.Cloud.Ensure(ctx, fence, spec) })
}

func (c *Cloud) Start(ctx context.Context, fence providers.Fence, host, instance string) (providers.Machine, error) {
	return call(c, OpStart, host, instance, func() (providers.Machine, error) { return c.Cloud.Start(ctx, fence, host, instance) })
}

// EnsureAll makes the machines one by one, so that each call has its faults.
func (c *Cloud) EnsureAll(ctx context.Context, fence providers.Fence, specs []providers.MachineSpec) []providers.Result {
	results := make([]providers.Result, len(specs))
	for n, spec := range specs {
		results[n].Machine, results[n].Err = c.Ensure(ctx, fence, spec)
	}
	return results
}

// StartAll starts all machines at the same time; see EnsureAll.
func (c *Cloud) StartAll(ctx context.Context, fence providers.Fence, host string, instances []string) []providers.Result {
	results := make([]providers.Result, len(instances))
	var starts sync.WaitGroup
	for n, instance := range instances {
		starts.Go(func() { results[n].Machine, results[n].Err = c.Start(ctx, fence, host, instance) })
	}
	starts.Wait()
	return results
}

func (c *Cloud) Stop(ctx context.Context, fence providers.Fence, host, instance string, timeout time.Duration) error {
	return run(c, OpStop, host, instance, func() error { return c.Cloud.Stop(ctx, fence, host, instance, timeout) })
}

func (c *Cloud) Remove(ctx context.Context, fence providers.Fence, host, instance string) error {
	return run(c, OpRemove, host, instance, func() error { return c.Cloud.Remove(ctx, fence, host, instance) })
}

func (c *Cloud) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	return call(c, OpList, host, "", func() (providers.Listing, error) { return c.Cloud.List(ctx, host, cluster) })
}

func (c *Cloud) Usage(ctx context.Context, host, cluster string) ([]providers.Usage, error) {
	return call(c, OpUsage, host, "", func() ([]providers.Usage, error) { return c.Cloud.Usage(ctx, host, cluster) })
}

func (c *Cloud) Inspect(ctx context.Context, host, machineID string) (providers.Machine, error) {
	return call(c, OpInspect, host, "", func() (providers.Machine, error) { return c.Cloud.Inspect(ctx, host, machineID) })
}

func (c *Cloud) Adopt(ctx context.Context, fence providers.Fence, spec providers.AdoptSpec) (providers.Machine, error) {
	return call(c, OpAdopt, spec.Host, spec.Instance, func() (providers.Machine, error) {
		m, err := c.Cloud.Adopt(ctx, fence, spec)
		c.zones.Store(spec.Instance, m.Zone)
		return m, err
	})
}

func (c *Cloud) Release(ctx context.Context, fence providers.Fence, host, instance string) error {
	return run(c, OpRelease, host, instance, func() error { return c.Cloud.Release(ctx, fence, host, instance) })
}

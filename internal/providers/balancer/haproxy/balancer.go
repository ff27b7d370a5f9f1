package haproxy

import (
	"context"
	"slices"
	"sync"

	"github.com/asctl/as/internal/providers"
)

// Balancer implements providers.Balancer. It is safe for concurrent use.
type Balancer struct {
	processes []*process
	pools     map[string]*pool // never changes
}

var (
	_ providers.Balancer        = (*Balancer)(nil)
	_ providers.TrafficReporter = (*Balancer)(nil)
	_ providers.BusyReporter    = (*Balancer)(nil)
)

func (b *Balancer) find(ctx context.Context, name string) (*pool, error) {
	if ctx.Err() != nil {
		return nil, providers.Errorf(providers.Unavailable, "pool %s: %w", name, context.Cause(ctx))
	}
	if p := b.pools[name]; p != nil {
		return p, nil
	}
	return nil, providers.MissingPool(name, b.pools)
}

// each runs a function for all processes at once. Processes that do not respond are left out if another one does: Status
// converges them when they are back.
func (b *Balancer) each(ctx context.Context, do func(n int, p *process) error) error {
	errs := make([]error, len(b.processes))
	var running sync.WaitGroup
	for n, p := range b.processes {
		running.Go(func() { errs[n] = do(n, p) })
	}
	running.Wait()
	var lost error
	reached := false
	for _, err := range errs {
		switch {
		case err == nil:
			reached = true
		case isSilence(err):
			lost = err
		default:
			return err
		}
	}
	if reached && ctx.Err() == nil {
		return nil
	}
	return lost
}

// CheckPool returns the pool if the processes have its backend and added servers work in it. A process that did not
// respond when the pool became empty loses its servers now.
func (b *Balancer) CheckPool(ctx context.Context, name string) (providers.Pool, error) {
	p, err := b.find(ctx, name)
	if err != nil {
		return providers.Pool{}, err
	}
	err = b.each(ctx, func(n int, process *process) error { return p.check(ctx, n, process) })
	return providers.Pool{HasHealthCheck: true}, err
}

// SetTargets returns when all processes that respond serve the set.
func (b *Balancer) SetTargets(ctx context.Context, fence providers.Fence, name string, set providers.TargetSet) error {
	p, err := b.find(ctx, name)
	if err != nil {
		return err
	}
	var partial providers.Partial
	if set.Targets, err = partial.ValidTargets(set, p.Port); err != nil {
		return err
	}
	if err := p.keep(fence, set); err != nil {
		return err
	}
	if err := b.each(ctx, func(n int, process *process) error { return p.settle(ctx, n, process) }); err != nil {
		return err
	}
	return partial.Err()
}

// Status returns the instances as the processes have them. A process that has lost its servers first gets them again.
func (b *Balancer) Status(ctx context.Context, name string) ([]providers.TargetStatus, error) {
	p, err := b.find(ctx, name)
	if err != nil {
		return nil, err
	}
	all := make([][]targetStatus, len(b.processes))
	err = b.each(ctx, func(n int, process *process) (err error) {
		all[n], err = p.status(ctx, n, process)
		return err
	})
	for _, statuses := range all {
		for n, s := range statuses {
			if s.failsByTimeout && b.IsBusy(name, s.Instance) {
				statuses[n].Health = providers.TargetUnknown
			}
		}
	}
	return merge(all), err
}

// Traffic returns the counts of the processes. One that cannot be read, or not before ctx ends, is silent. It is an error
// if all are.
func (b *Balancer) Traffic(ctx context.Context, name string) ([]providers.Traffic, error) {
	p, err := b.find(ctx, name)
	if err != nil {
		return nil, err
	}
	all := make([]providers.Traffic, len(b.processes))
	err = b.each(ctx, func(n int, process *process) error {
		r, err := p.read(ctx, process)
		if err != nil {
			all[n] = providers.Traffic{Process: process.socket, Silent: true}
			return err
		}
		outcomes := p.copies[n].tallies.add(r)
		all[n] = r.traffic(p.readLeftover(ctx, process, r))
		all[n].Process = process.socket
		all[n].Outcomes = outcomes
		all[n].IsSticky = r.bindsRequests(p.copies[n].section.Load())
		return nil
	})
	if slices.ContainsFunc(all, func(t providers.Traffic) bool { return !t.Silent }) {
		return all, nil
	}
	return nil, err
}

func (p *pool) status(ctx context.Context, n int, process *process) ([]targetStatus, error) {
	r, err := p.read(ctx, process)
	if err == nil && p.outdated(n, r) {
		r, err = p.converge(ctx, n, process)
	}
	if err != nil {
		return nil, err
	}
	return r.statuses(p.lastSet(), p.readLeftover(ctx, process, r)), nil
}

// DefaultPort implements providers.PortNamer.
func (b *Balancer) DefaultPort(name string) int32 {
	if p := b.pools[name]; p != nil {
		return p.Port
	}
	return 0
}

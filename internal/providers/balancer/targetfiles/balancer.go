// Package targetfiles writes the targets of pools to files that other programs read, such as nginx and Prometheus. It
// does not know what those programs do with them: it reports neither health nor open requests.
package targetfiles

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"sync"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/leaderfile"
)

// Balancer implements providers.Balancer. It is safe for concurrent use, and nodes of one host may share the directory.
type Balancer struct {
	pools  map[string]Pool
	format format
	files  *leaderfile.Store

	mu   sync.Mutex
	sets map[string][]providers.Target // written last by this node
}

var _ providers.Balancer = (*Balancer)(nil)

func (b *Balancer) find(ctx context.Context, name string) (Pool, error) {
	if ctx.Err() != nil {
		return Pool{}, providers.Errorf(providers.Unavailable, "pool %s: %w", name, context.Cause(ctx))
	}
	p, ok := b.pools[name]
	if !ok {
		return Pool{}, providers.MissingPool(name, b.pools)
	}
	return p, nil
}

// CheckPool returns an error if the file of the pool cannot be written.
func (b *Balancer) CheckPool(ctx context.Context, name string) (providers.Pool, error) {
	if _, err := b.find(ctx, name); err != nil {
		return providers.Pool{}, err
	}
	return providers.Pool{}, b.files.Check(ctx, name)
}

// SetTargets replaces the file of the pool if it differs, and then runs the reload command.
func (b *Balancer) SetTargets(ctx context.Context, fence providers.Fence, name string, set providers.TargetSet) error {
	pool, err := b.find(ctx, name)
	if err != nil {
		return err
	}
	var partial providers.Partial
	if set.Targets, err = partial.ValidTargets(set, pool.Port); err != nil {
		return err
	}
	targets, err := pool.serving(set.Targets, b.format.monitors)
	if err != nil {
		return err
	}
	if err := b.files.Set(ctx, fence, name, []byte(b.format.write(name, targets))); err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sets[name] = set.Targets
	return partial.Err()
}

// instanceName is the syntax of instances in the files, where their names are comments.
var instanceName = regexp.MustCompile(`^[A-Za-z0-9_.:-]+$`)

// serving returns the targets that get new traffic, in the order of their instances and addresses. Unhealthy ones are left
// out while another one has a weight, unless they are asked for.
func (p Pool) serving(all []providers.Target, withUnhealthy bool) ([]target, error) {
	withUnhealthy = withUnhealthy || !slices.ContainsFunc(all, func(t providers.Target) bool {
		return !t.Drain && !t.Unhealthy && t.Weight > 0
	})
	targets := []target{}
	for _, t := range all {
		address, err := t.AddrPort(p.Port)
		if err != nil {
			return nil, err
		}
		if !instanceName.MatchString(t.Instance) {
			return nil, providers.Errorf(providers.InvalidConfiguration, "target %q cannot be named in a file", t.Instance)
		}
		if !t.Drain && (withUnhealthy || !t.Unhealthy) {
			targets = append(targets, target{t.Instance, address, t.Weight})
		}
	}
	slices.SortFunc(targets, func(a, b target) int {
		return cmp.Or(cmp.Compare(a.Instance, b.Instance), a.Address.Compare(b.Address))
	})
	return slices.Compact(targets), nil // one may state the pool's port and another leave it out
}

// Status returns the instances of the last set. Their health is unknown.
func (b *Balancer) Status(ctx context.Context, name string) ([]providers.TargetStatus, error) {
	if _, err := b.find(ctx, name); err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	var statuses []providers.TargetStatus
	for _, t := range b.sets[name] {
		statuses = append(statuses, providers.TargetStatus{Instance: t.Instance, Health: providers.TargetUnknown})
	}
	return providers.StatusOfInstances(statuses), nil
}

// DefaultPort implements providers.PortNamer.
func (b *Balancer) DefaultPort(name string) int32 { return b.pools[name].Port }

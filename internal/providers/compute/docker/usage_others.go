package docker

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"golang.org/x/sync/errgroup"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/process/cgroup"
)

// To know how much memory a host has left, AS must also count its "other" containers: all that are not the cluster's machines,
// such as the owner's own and the helpers of AS. This file adds up their anonymous and shared memory, without cached files.
// Measuring each container is work for the engine, so the sum is cached, and for longer on a host with many of them.

// othersPause is the least time between two measurements of the other containers.
const othersPause = 10 * time.Second

var _ providers.MemoryReporter = (*Provider)(nil)

// otherUse is a cached measurement of the memory of a host's other containers.
type otherUse struct {
	bytes int64
	until time.Time // when the next one is due
}

// HostMemory implements providers.MemoryReporter. hostKill, the last kill for lack of host memory, is by the host's clock,
// and is converted to this node's.
func (p *Provider) HostMemory(ctx context.Context, host, cluster string) (providers.HostMemory, error) {
	return call(p, host, func(e *engine) (memory providers.HostMemory, err error) {
		if mark := e.hostKill.Load(); mark != 0 {
			memory.KillTime = time.Unix(0, mark-e.clockAhead.Load())
		}
		memory.OtherBytes, err = e.otherBytes(ctx, cluster)
		return memory, err
	})
}

func (e *engine) otherBytes(ctx context.Context, cluster string) (int64, error) {
	if last := e.others.Load(); last != nil && time.Now().Before(last.until) {
		return last.bytes, nil
	}
	others, err := e.listOthers(ctx, cluster)
	if err != nil {
		return 0, err
	}
	var sum atomic.Int64
	var measuring errgroup.Group
	measuring.SetLimit(statsCalls)
	for _, c := range others {
		measuring.Go(func() error {
			bytes, err := e.anonymousOf(ctx, c.ID)
			sum.Add(int64(bytes))
			return err
		})
	}
	if err := measuring.Wait(); err != nil {
		return 0, err
	}
	e.others.Store(&otherUse{bytes: sum.Load(), until: time.Now().Add(max(othersPause, time.Duration(len(others))*statsPause))})
	return sum.Load(), nil
}

// listOthers returns the other containers that run. The cached list of machines (owned) may lack a new one, so a container
// with an instance's labels also counts as a machine if it was created within twice ownedMemory.
func (e *engine) listOthers(ctx context.Context, cluster string) ([]container.Summary, error) {
	owned, err := e.lastOwned(ctx, cluster)
	if err != nil {
		return nil, err
	}
	all, err := e.client().ContainerList(ctx, client.ContainerListOptions{})
	if err != nil {
		return nil, e.failed(err, "list containers")
	}
	listed := time.Now().Add(time.Duration(e.clockAhead.Load()) - 2*ownedMemory)
	return slices.DeleteFunc(all.Items, func(c container.Summary) bool {
		isNewMachine := c.Labels[labelInstance] != "" && c.Labels[labelCluster] == cluster && c.Created >= listed.Unix()
		return isNewMachine || slices.ContainsFunc(owned, func(o ownedContainer) bool { return o.ID == c.ID })
	}), nil
}

// anonymousOf returns the anonymous and shared memory of a container, or 0 if it has ended.
func (e *engine) anonymousOf(ctx context.Context, id string) (uint64, error) {
	if group := cgroup.OfContainer(e.cgroups, id); group != nil {
		if used, err := group.Usage(); err == nil {
			return used.Anonymous, nil
		}
	}
	stats, err := e.stats(ctx, id)
	if stats == nil {
		return 0, err
	}
	return cgroup.Anonymous(stats.MemoryStats.Stats), nil
}

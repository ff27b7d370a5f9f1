package days

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/providers"
)

var hosts = []providers.Host{{ID: "h1", Zone: "a"}, {ID: "h2", Zone: "a"}}

// cloud is the compute provider. Each of its machines runs a worker, like a container on a host without limits.
type cloud struct{ d *days }

var _ interface {
	providers.Parker
	providers.Watcher
	providers.KillReporter
	providers.UsageReporter
} = cloud{}

func (cloud) ValidateSpec(providers.MachineSpec) error        { return nil }
func (cloud) Hosts(context.Context) ([]providers.Host, error) { return hosts, nil }
func (cloud) ParkModes() []providers.ParkMode {
	return []providers.ParkMode{providers.ParkPaused, providers.ParkStopped}
}

func (c cloud) Ensure(_ context.Context, fence providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	c.d.mu.Lock()
	defer c.d.mu.Unlock()
	if c.d.refusal != nil {
		return providers.Machine{}, c.d.refusal
	}
	if w := c.d.workers[spec.Instance]; w != nil {
		return w.machine, nil
	}
	version, err := strconv.Atoi(spec.Env["VERSION"])
	if err != nil {
		return providers.Machine{}, err
	}
	c.d.checkLaunch(spec.Warm)
	n := len(c.d.workers) + 1
	w := &worker{id: spec.Instance, token: spec.Token, version: version, isWarm: spec.Warm, exited: make(chan struct{})}
	w.machine = providers.Machine{
		ID: spec.Instance, Instance: spec.Instance, Cluster: fence.Cluster, Incarnation: fence.Incarnation,
		Group: spec.Group, Zone: spec.Zone, Host: spec.Host, State: providers.MachineCreated, CreateTime: time.Now(),
		Addresses: []string{fmt.Sprintf("127.1.%d.%d", n/256, n%256)},
	}
	c.d.workers[w.id] = w
	c.d.existing = append(c.d.existing, w)
	slices.SortFunc(c.d.existing, func(a, b *worker) int { return cmp.Compare(a.id, b.id) })
	return w.machine, nil
}

// change applies an action to the machine of an instance, if there is one, and returns the machine.
func (c cloud) change(instance string, action func(*worker)) (providers.Machine, error) {
	c.d.mu.Lock()
	defer c.d.mu.Unlock()
	if c.d.refusal != nil {
		return providers.Machine{}, c.d.refusal
	}
	w := c.d.workers[instance]
	if w == nil {
		return providers.Machine{}, nil
	}
	action(w)
	return w.machine, nil
}

func (c cloud) Start(ctx context.Context, _ providers.Fence, _, instance string) (providers.Machine, error) {
	if err := providers.Pause(ctx, time.Second); err != nil {
		return providers.Machine{}, err
	}
	return c.change(instance, c.d.startWorker)
}

func (c cloud) Stop(ctx context.Context, fence providers.Fence, host, instance string, timeout time.Duration) error {
	_, err := c.StopOrKill(ctx, fence, host, instance, timeout)
	return err
}

func (c cloud) StopOrKill(ctx context.Context, _ providers.Fence, _, instance string, timeout time.Duration) (bool, error) {
	var exited chan struct{}
	_, err := c.change(instance, func(w *worker) {
		exited = w.exited
		c.d.signal(w)
	})
	if exited == nil {
		return false, err
	}
	select {
	case <-exited:
		return false, nil
	case <-ctx.Done():
		return false, ctx.Err()
	case <-time.After(timeout):
		_, err = c.change(instance, func(w *worker) { c.d.exit(w, exitKilled) })
		return err == nil, err
	}
}

func (c cloud) Remove(_ context.Context, _ providers.Fence, _, instance string) error {
	_, err := c.change(instance, func(w *worker) {
		c.d.signal(w)
		c.d.exit(w, exitKilled)
		c.d.existing = slices.DeleteFunc(c.d.existing, func(other *worker) bool { return other == w })
	})
	return err
}

func (c cloud) Park(
	_ context.Context, _ providers.Fence, _, instance string, _ providers.ParkMode, _ time.Duration,
) (providers.Machine, error) {
	return c.change(instance, func(w *worker) {
		if w.runs() {
			c.d.checkPark(w)
			c.d.cutTask(w)
			w.machine.State = providers.MachineParked
		}
	})
}

func (c cloud) Resume(_ context.Context, _ providers.Fence, _, instance string) (providers.Machine, error) {
	return c.change(instance, func(w *worker) {
		if w.machine.State == providers.MachineParked {
			w.machine.State = providers.MachineRunning
			w.isWarm = false
		}
	})
}

func (c cloud) List(_ context.Context, host, _ string) (providers.Listing, error) {
	c.d.mu.Lock()
	defer c.d.mu.Unlock()
	if c.d.refusal != nil {
		return providers.Listing{}, c.d.refusal
	}
	listing := providers.Listing{Store: host}
	for _, w := range c.d.existing {
		if w.machine.Host == host {
			listing.Machines = append(listing.Machines, w.machine)
		}
	}
	return listing, nil
}

func (c cloud) Watch(ctx context.Context, host string, changed func()) error {
	c.d.mu.Lock()
	c.d.watchers[host] = changed
	c.d.mu.Unlock()
	changed()
	<-ctx.Done()
	return ctx.Err()
}

// Usage reports a full CPU for each worker with a task.
func (c cloud) Usage(_ context.Context, host, _ string) (all []providers.Usage, _ error) {
	c.d.mu.Lock()
	defer c.d.mu.Unlock()
	if c.d.refusal != nil {
		return nil, c.d.refusal
	}
	for _, w := range c.d.existing {
		if w.machine.Host != host || !w.runs() {
			continue
		}
		usage := providers.Usage{Instance: w.id, CPUPercent: 1, MemoryPercent: -1, NetworkIn: -1, NetworkOut: -1, Time: time.Now()}
		if w.isBusy() {
			usage.CPUPercent = 100
		}
		all = append(all, usage)
	}
	return all, nil
}

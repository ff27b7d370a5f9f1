package days

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/scheduler"
)

// equipForDays has slow polls.
func (f *fleet) equipForDays(c *scheduler.Config) {
	f.equip(c)
	c.Limits = intervals
}

// equip keeps the real interval of measurements, on which the rules of room rely.
func (f *fleet) equip(c *scheduler.Config) {
	c.Limits = scheduler.Limits{
		ObserveInterval: 10 * time.Second, AlarmInterval: 10 * time.Second, PoolInterval: 10 * time.Second,
		WaitInterval: time.Second, RewriteEvery: time.Hour,
	}
	if f.rented == nil {
		var err error
		f.rented, err = new(sim.Settings).Open(providers.Dependencies{Name: "machines"})
		f.must(err)
	}
	c.Operations.Platform = fleetPlatform{platform{c.Samples}}
	c.Compute = map[string]providers.Compute{"cloud": engines{f}, "machines": f.rented}
	c.Balancers = map[string]providers.Balancer{"edge": edge{f}}
	c.MetricSources = map[string]providers.MetricSource{}
	for _, s := range f.services {
		c.MetricSources[s.source()] = backlogSource{f, s}
	}
}

// state returns the records, which all nodes share.
func (f *fleet) state() fsm.View { return f.nodes[0].View() }

type fleetPlatform struct{ platform }

func (fleetPlatform) HasCompute(string) bool { return true }

func (fleetPlatform) MetricSource(string) assess.MetricSource {
	return assess.MetricSource{Exists: true}
}

func (fleetPlatform) Pool(_, _ string) assess.PoolStatus {
	return assess.PoolStatus{HasHealthCheck: true}
}

type backlogSource struct {
	f *fleet
	s *service
}

func (backlogSource) TakesQueries() bool { return false }

func (b backlogSource) Query(context.Context, string) (float64, error) {
	b.f.mu.Lock()
	defer b.f.mu.Unlock()
	return float64(b.s.backlog), nil
}

// edge is a balancer that holds requests. Each site has a pool of its name.
type edge struct{ f *fleet }

func (edge) CheckPool(context.Context, string) (providers.Pool, error) {
	return providers.Pool{HasHealthCheck: true}, nil
}

func (e edge) SetTargets(_ context.Context, _ providers.Fence, pool string, set providers.TargetSet) error {
	e.f.mu.Lock()
	defer e.f.mu.Unlock()
	e.f.pools[pool] = slices.Clone(set.Targets)
	return nil
}

func (e edge) Status(_ context.Context, pool string) (all []providers.TargetStatus, _ error) {
	e.f.mu.Lock()
	defer e.f.mu.Unlock()
	for _, target := range e.f.pools[pool] {
		status := providers.TargetStatus{Instance: target.Instance, Health: providers.TargetUnhealthy, Drain: target.Drain}
		if c := e.f.container(target.Instance); c != nil && c.runs() {
			status.Health = providers.TargetHealthy
		}
		all = append(all, status)
	}
	return all, nil
}

func (e edge) Demand(string, time.Duration) (map[string]providers.Demand, bool) {
	e.f.mu.Lock()
	defer e.f.mu.Unlock()
	all := map[string]providers.Demand{}
	for _, s := range e.f.services {
		if !s.sleeps || s.requests == 0 {
			continue
		}
		demand := providers.Demand{Requests: s.requests}
		if isAhead(s.visitEnd) {
			demand.Open = 1
			demand.Held = int32(1 - min(1, len(e.f.pools[s.name])))
		}
		all[string(e.f.groupOf(s).UID)] = demand
	}
	return all, true
}

// engines is the compute provider of the containers.
type engines struct{ f *fleet }

var _ interface {
	providers.HostProber
	providers.HostJoiner
	providers.JobRunner
	providers.Signaller
	providers.Executor
	providers.Watcher
	providers.UsageReporter
	providers.MemoryReporter
} = engines{}

func (engines) ValidateSpec(providers.MachineSpec) error                     { return nil }
func (engines) RunsJobs()                                                    {}
func (engines) HostUserData(context.Context, string, string) (string, error) { return "", nil }

func (e engines) ProbeHost(ctx context.Context, h providers.Host, _ bool) (providers.Listing, error) {
	return e.List(ctx, h.ID, "")
}

func (e engines) JoinHost(ctx context.Context, h *providers.Host, _ string) (providers.Listing, error) {
	h.Added.SSHAddress = "simulated:22"
	e.f.mu.Lock()
	if e.f.host(h.ID) == nil {
		e.f.logf("host %s is rented", h.ID)
		e.f.noteReturn(rentedHosts)
		e.f.hosts = append(e.f.hosts, &smallHost{id: h.ID, memoryMiB: e.f.rental.engineMiB, isRented: true})
	}
	e.f.mu.Unlock()
	return e.List(ctx, h.ID, "")
}

func (e engines) Hosts(context.Context) (all []providers.Host, _ error) {
	e.f.mu.Lock()
	defer e.f.mu.Unlock()
	for _, h := range e.f.hosts {
		if !h.isRented {
			all = append(all, providers.Host{ID: h.id, Zone: "default", LostAfter: time.Minute})
		}
	}
	for h := range e.f.state().Hosts("cloud") {
		if h.IsAdded() {
			all = append(all, providers.Host{ID: h.ID, Zone: h.Zone, LostAfter: time.Minute, Added: h.Added})
		}
	}
	return all, nil
}

func (f *fleet) host(id string) *smallHost {
	for _, h := range f.hosts {
		if h.id == id {
			return h
		}
	}
	return nil
}

func (f *fleet) container(instance string) *container {
	for _, h := range f.hosts {
		for _, c := range h.containers {
			if c.machine.Instance == instance {
				return c
			}
		}
	}
	return nil
}

// on runs an action if the host responds.
func (e engines) on(host string, action func(*smallHost)) error {
	e.f.mu.Lock()
	defer e.f.mu.Unlock()
	h := e.f.host(host)
	if h == nil || h.isOff {
		return providers.Errorf(providers.Unavailable, "host %s does not respond", host)
	}
	action(h)
	return nil
}

// change applies an action to a container, if there is one, and returns its machine.
func (e engines) change(host, instance string, action func(*container)) (m providers.Machine, _ error) {
	err := e.on(host, func(*smallHost) {
		if c := e.f.container(instance); c != nil {
			action(c)
			m = c.machine
		}
	})
	return m, err
}

func (e engines) Ensure(_ context.Context, fence providers.Fence, spec providers.MachineSpec) (m providers.Machine, _ error) {
	number, err := strconv.Atoi(spec.Env["RELEASE"])
	if err != nil {
		return m, err
	}
	err = e.on(spec.Host, func(h *smallHost) {
		if c := e.f.container(spec.Instance); c != nil {
			m = c.machine
			return
		}
		e.f.created++
		m = providers.Machine{
			ID: spec.Instance, Instance: spec.Instance, Cluster: fence.Cluster, Incarnation: fence.Incarnation,
			Group: spec.Group, Zone: spec.Zone, Host: spec.Host, State: providers.MachineCreated, CreateTime: time.Now(),
			Addresses: []string{fmt.Sprintf("127.1.%d.%d", e.f.created/256, e.f.created%256)},
		}
		s := e.f.services[slices.IndexFunc(e.f.services, func(s *service) bool { return s.String() == spec.Env["SERVICE"] })]
		c := &container{machine: m, host: h, service: s, release: s.releases[number], exited: make(chan struct{})}
		if spec.Job != nil {
			c.jobMiB = s.jobMiB
		}
		e.f.logf("%s is created", c)
		e.f.checkStart(c)
		h.containers = append(h.containers, c)
	})
	return m, err
}

func (e engines) Start(ctx context.Context, _ providers.Fence, host, instance string) (providers.Machine, error) {
	if err := providers.Pause(ctx, time.Second); err != nil {
		return providers.Machine{}, err
	}
	return e.change(host, instance, func(c *container) {
		if c.machine.State != providers.MachineCreated {
			return
		}
		c.machine.State = providers.MachineRunning
		c.started = time.Now()
		c.useMiB = startMiB
		if c.isJob() {
			c.taskEnd = c.started.Add(pick(e.f.workDice, 10*time.Second, longestWork))
		}
	})
}

func (f *fleet) sendSignal(c *container) {
	if c.stays() {
		f.noteDeparture(c)
	}
	c.isSignaled = true
	if !c.isBusy() || c.isJob() {
		f.end(c, 0)
	}
}

func (f *fleet) sendKill(c *container) {
	f.sendSignal(c)
	if c.isBusy() {
		f.breakf("AS cuts the task of %s", c)
	}
	f.end(c, exitKilled)
}

func (e engines) Signal(_ context.Context, _ providers.Fence, host, instance string) error {
	_, err := e.change(host, instance, e.f.sendSignal)
	return err
}

func (e engines) Kill(_ context.Context, _ providers.Fence, host, instance string) (killed bool, _ error) {
	_, err := e.change(host, instance, func(c *container) {
		killed = c.runs()
		e.f.sendKill(c)
	})
	return killed, err
}

func (e engines) Stop(ctx context.Context, _ providers.Fence, host, instance string, timeout time.Duration) error {
	var exited chan struct{}
	_, err := e.change(host, instance, func(c *container) {
		exited = c.exited
		e.f.sendSignal(c)
	})
	if exited == nil {
		return err
	}
	select {
	case <-exited:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(timeout):
		_, err = e.change(host, instance, e.f.sendKill)
		return err
	}
}

func (e engines) Remove(_ context.Context, _ providers.Fence, host, instance string) error {
	_, err := e.change(host, instance, func(c *container) {
		e.f.sendKill(c)
		c.host.containers = slices.DeleteFunc(c.host.containers, func(other *container) bool { return other == c })
	})
	return err
}

// Exec is the busy check.
func (e engines) Exec(_ context.Context, host, instance string, _ providers.ExecOptions) (int32, error) {
	var code int32
	m, err := e.change(host, instance, func(c *container) {
		if !c.isBusy() {
			code = 1
		}
	})
	if err == nil && m.State != providers.MachineRunning {
		return 0, providers.Errorf(providers.Conflict, "the machine does not run")
	}
	return code, err
}

func (e engines) List(_ context.Context, host, _ string) (providers.Listing, error) {
	listing := providers.Listing{Store: host}
	err := e.on(host, func(h *smallHost) {
		listing.Capacity = providers.Capacity{CPUMillis: hostCPUMillis, MemoryMiB: int64(h.memoryMiB)}
		for _, c := range h.containers {
			listing.Machines = append(listing.Machines, c.machine)
		}
	})
	return listing, err
}

func (e engines) Watch(ctx context.Context, host string, changed func()) error {
	if err := e.on(host, func(h *smallHost) { h.changed = changed }); err != nil {
		return err
	}
	changed()
	<-ctx.Done()
	return ctx.Err()
}

func (e engines) Usage(_ context.Context, host, _ string) (all []providers.Usage, _ error) {
	err := e.on(host, func(h *smallHost) {
		for _, c := range h.containers {
			if !c.runs() {
				continue
			}
			if !c.isJob() {
				c.release.noteShown(c.useMiB)
			}
			all = append(all, providers.Usage{
				Instance: c.machine.Instance, CPUPercent: 1, MemoryPercent: -1, NetworkIn: -1, NetworkOut: -1, Time: time.Now(),
				MemoryBytes: int64(c.useMiB) << 20,
			})
		}
	})
	return all, err
}

func (e engines) HostMemory(_ context.Context, host, _ string) (memory providers.HostMemory, _ error) {
	err := e.on(host, func(h *smallHost) {
		memory = providers.HostMemory{OtherBytes: int64(h.ownerMiB) << 20, KillTime: h.killTime}
	})
	return memory, err
}

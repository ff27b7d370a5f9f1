package docker

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"golang.org/x/sync/errgroup"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/process/cgroup"
)

// meter measures one running container.
type meter struct {
	group  *cgroup.Group // nil: the container runs on another machine than this node
	pid    int           // with a group: a process in the container's own network, or 0
	cores  float64       // allotment, or 1
	memory uint64        // limit in bytes, or the host's
	last   sample

	limitMiB int32 // of memory; 0: none
	own      ownUse
	// isVisible says that /proc shows the container's processes. The unit of the packages hides them, and only the engine
	// then knows their traffic.
	isVisible bool
}

// sample is what a container used at a time, and the CPU time and the traffic until then.
type sample struct {
	time    time.Time
	cpu     time.Duration
	memory  uint64
	network *providers.NetworkBytes // nil: unknown
	waits   *cgroup.Waits           // nil: unknown
}

const (
	// statsPause bounds what the engine spends on statistics: for each container it needs some milliseconds, a twentieth
	// of this.
	statsPause = 100 * time.Millisecond
	// statsCalls is the number of containers whose statistics are read at a time. The engine lets each call wait until it
	// measures all of them, once a second.
	statsCalls = 64
)

// usage measures each running container since the last call. It reads the cgroups of containers that the node
// can see, for less than a tenth of the cost, and asks the engine about others, but not at each call.
func (e *engine) usage(ctx context.Context, cluster string) ([]providers.Usage, error) {
	containers, err := e.lastOwned(ctx, cluster)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	ask := !began.Before(e.statsDue())
	results := make([]*providers.Usage, len(containers))
	var measuring errgroup.Group
	measuring.SetLimit(statsCalls)
	asked := 0
	for n, c := range containers {
		if c.State != container.StateRunning {
			continue
		}
		m, err := e.meter(ctx, c.ID)
		switch {
		case err != nil:
			return nil, err
		case m == nil, !m.isVisible && !ask:
			continue
		case !m.isVisible:
			asked++
		}
		measuring.Go(func() (err error) {
			results[n], err = e.read(ctx, c, m)
			return err
		})
	}
	err = measuring.Wait()
	if asked > 0 {
		e.mu.Lock()
		e.nextStats = statsAfter(e.nextStats, began, time.Duration(asked)*statsPause)
		e.mu.Unlock()
	}
	var usages []providers.Usage
	for _, u := range results {
		if u != nil {
			usages = append(usages, *u)
		}
	}
	return usages, err
}

// statsAfter returns when statistics are due after a round that began at now and needs the pause. Unused time is saved
// up for one more round, since a new leader needs two for its first rate.
func statsAfter(due, now time.Time, pause time.Duration) time.Time {
	if now.Sub(due) >= pause {
		return now
	}
	return due.Add(pause)
}

// ownedMemory is how long usage is measured without asking the engine for its containers. It lists them in longer
// intervals while none changes.
const ownedMemory = 10 * time.Second

// lastOwned returns the containers of the last listing. Some may have ended since then.
func (e *engine) lastOwned(ctx context.Context, cluster string) ([]ownedContainer, error) {
	e.mu.Lock()
	last := e.last
	e.mu.Unlock()
	if last.cluster == cluster && time.Since(last.time) < ownedMemory {
		return last.owned, nil
	}
	records, err := e.records(ctx, labelOwnership)
	if err != nil {
		return nil, err
	}
	return e.owned(ctx, cluster, records)
}

func (e *engine) statsDue() time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.nextStats
}

// meter returns the container's meter, or nil if the container is gone.
func (e *engine) meter(ctx context.Context, id string) (*meter, error) {
	e.mu.Lock()
	m := e.meters[id]
	e.mu.Unlock()
	if m != nil {
		return m, nil
	}
	c, err := e.inspect(ctx, id)
	if c == nil || err != nil {
		return nil, err
	}
	capacity, err := e.measure(ctx)
	if err != nil {
		return nil, err
	}
	m = &meter{cores: float64(c.HostConfig.NanoCPUs) / 1e9, memory: uint64(c.HostConfig.Memory)}
	m.limitMiB = int32(m.memory >> 20)
	if m.cores == 0 {
		m.cores = 1
	}
	if m.memory == 0 {
		m.memory = uint64(capacity.MemoryMiB) << 20
	}
	if group, err := cgroup.OfProcess(e.cgroups, c.State.Pid, id); err == nil {
		m.group = group
		m.isVisible = true
		if !c.HostConfig.NetworkMode.IsHost() {
			m.pid = c.State.Pid
		}
	} else {
		m.group = cgroup.OfContainer(e.cgroups, id)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.meters == nil {
		e.meters = map[string]*meter{}
	}
	e.meters[id] = m
	return m, nil
}

// read returns nil if the container has just ended.
func (e *engine) read(ctx context.Context, c ownedContainer, m *meter) (*providers.Usage, error) {
	var now sample
	var anonymous uint64
	if m.isVisible {
		used, err := m.group.Usage()
		if err != nil {
			return nil, nil
		}
		now = sample{time.Now(), used.CPU, used.Memory, networkOf(m.pid), m.group.Waits()}
		anonymous = used.Anonymous
	} else if stats, err := e.stats(ctx, c.ID); stats == nil || err != nil {
		return nil, err
	} else {
		now = sample{
			stats.Read, time.Duration(stats.CPUStats.CPUUsage.TotalUsage), memoryOf(stats.MemoryStats), sumOf(stats.Networks),
			m.waits(stats.CPUStats.ThrottlingData),
		}
		anonymous = m.anonymous(stats.MemoryStats)
	}
	inSession := m.own.hasRisenInSession(anonymous, now.time, func() bool { return e.hasSession(ctx, c.ID) })
	e.mu.Lock()
	defer e.mu.Unlock()
	u := m.next(now)
	u.Instance = c.owner.instance
	u.MemoryBytes = int64(anonymous)
	u.InSession = inSession
	return &u, nil
}

// next returns the usage. That of the CPU and the network is an average since the last sample, and unknown for the first
// one.
func (m *meter) next(now sample) providers.Usage {
	last := m.last
	m.last = now
	elapsed := now.time.Sub(last.time)
	memory := float64(now.memory) / float64(m.memory) * 100
	u := providers.Usage{CPUPercent: -1, MemoryPercent: memory, Time: now.time.UTC()}
	if !last.time.IsZero() && elapsed > 0 {
		u.CPUPercent, u.Interval = (now.cpu-last.cpu).Seconds()/elapsed.Seconds()/m.cores*100, elapsed
		if total, throttled, ok := now.waits.Since(last.waits); ok {
			u.CPUWait = providers.NewCPUWait(total, throttled, elapsed)
		}
	}
	u.NetworkIn, u.NetworkOut = now.network.Since(last.network, elapsed)
	return u
}

// stats asks the engine. It returns nil if the container has ended.
func (e *engine) stats(ctx context.Context, id string) (*container.StatsResponse, error) {
	response, err := e.client().ContainerStats(ctx, id, client.ContainerStatsOptions{})
	if errdefs.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, e.failed(err, "measure container %s", id)
	}
	defer func() { _ = response.Body.Close() }() // only read
	var stats container.StatsResponse
	if err := json.NewDecoder(response.Body).Decode(&stats); err != nil {
		return nil, e.failed(err, "measure container %s", id)
	}
	if stats.Read.IsZero() {
		return nil, nil
	}
	return &stats, nil
}

// waits prefers the cgroup's count to the engine's, which has only throttling.
func (m *meter) waits(t container.ThrottlingData) *cgroup.Waits {
	if m.group == nil {
		return waitsOf(t)
	}
	return cmp.Or(m.group.Waits(), waitsOf(t))
}

// anonymous prefers the cgroup's count to the engine's, since Podman reports only a total with cached files.
func (m *meter) anonymous(stats container.MemoryStats) uint64 {
	if m.group != nil {
		if used, err := m.group.Usage(); err == nil {
			return used.Anonymous
		}
	}
	return cgroup.Anonymous(stats.Stats)
}

// waitsOf returns nil for a container without a CPU limit: the engine does not tell how long one waits for a busy host.
func waitsOf(t container.ThrottlingData) *cgroup.Waits {
	if t.Periods == 0 {
		return nil
	}
	return cgroup.Throttled(time.Duration(t.ThrottledTime))
}

// memoryOf leaves out cached files, which the kernel drops when it needs the memory.
func memoryOf(m container.MemoryStats) uint64 {
	for _, prefix := range []string{"total_", ""} { // control groups of version 1 and 2
		if inactive, ok := m.Stats[prefix+"inactive_file"]; ok {
			return m.Usage - min(m.Usage, inactive+m.Stats[prefix+"active_file"])
		}
	}
	return m.Usage
}

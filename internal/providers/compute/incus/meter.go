package incus

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// Scaling rules need rates, but Incus reports only totals since a machine's start: CPU time and network bytes. So a reading is
// the difference between two calls of Measure. There is none on the first call, across a restart of the machine, or if the calls
// are more than maxInterval apart. CPU is a percentage of the machine's CPU limit.

// maxInterval is the longest time over which an average still counts as current. The lowest requests-per-hour allows a call
// of Measure that includes memory only every 3 minutes.
const maxInterval = 4 * time.Minute

// counters are what a machine has used since it was started.
type counters struct {
	cpu           time.Duration
	network       *providers.NetworkBytes
	started, time time.Time
}

// Metrics implements cloud.Meter.
func (*platform) Metrics() []string {
	return []string{autoscaling.MetricCPU, autoscaling.MetricMemory, autoscaling.MetricNetworkIn, autoscaling.MetricNetworkOut}
}

// Measure implements cloud.Meter. One request has the counters of all machines.
func (p *platform) Measure(ctx context.Context, _ cloud.Server, wanted []string) (map[string]providers.Readings, error) {
	var all []instance
	if err := p.call(ctx, http.MethodGet, "/instances?recursion=2", nil, &all); err != nil {
		return nil, err
	}
	readings := p.rates(all)
	if slices.Contains(wanted, autoscaling.MetricMemory) {
		p.addMemory(ctx, all, readings)
	}
	return readings, nil
}

// rates returns the averages since the last call.
func (p *platform) rates(all []instance) map[string]providers.Readings {
	now := time.Now()
	readings := map[string]providers.Readings{}
	counts := map[string]counters{}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, i := range all {
		counts[i.Name] = counters{cpu: i.State.CPU.Usage, network: i.traffic(), started: i.Started, time: now}
		readings[i.Name] = counts[i.Name].since(p.counts[i.Name], i.cores())
	}
	p.counts = counts
	return readings
}

func (c counters) since(earlier counters, cores float64) providers.Readings {
	readings := providers.Readings{}
	elapsed := c.time.Sub(earlier.time)
	isRecent := elapsed > 0 && elapsed <= maxInterval
	if !isRecent || !c.started.Equal(earlier.started) {
		return readings
	}
	isCounted := earlier.cpu > 0 // the server says 0 or -1 if it cannot tell, as for a VM without an agent
	if isCounted && c.cpu >= earlier.cpu {
		busy := (c.cpu - earlier.cpu).Seconds() / elapsed.Seconds()
		readings[autoscaling.MetricCPU] = providers.Reading{Value: 100 * busy / cores, Since: earlier.time}
	}
	readings.AddNetwork(c.network, earlier.network, elapsed, earlier.time)
	return readings
}

// traffic returns the bytes of the machine's NICs, or nil if none is shown. It skips other interfaces, such as bridges
// inside the machine, which would count the same traffic twice.
func (i instance) traffic() (sum *providers.NetworkBytes) {
	for name, n := range i.State.Network {
		if !i.isNIC(name) {
			continue
		}
		if sum == nil {
			sum = &providers.NetworkBytes{}
		}
		sum.In += uint64(max(0, n.Counters.Received))
		sum.Out += uint64(max(0, n.Counters.Sent))
	}
	return sum
}

// cores returns the CPU limit that AS has set from cpu_millis, in cores, or else 1. Limits in Incus profiles do not count.
func (i instance) cores() float64 {
	var percent int
	_, err := fmt.Sscanf(i.Config["limits.cpu.allowance"], allowanceFormat, &percent)
	if err == nil && percent > 0 {
		return float64(percent) / 100
	}
	whole, _ := strconv.Atoi(i.Config["limits.cpu"]) // 0 without a limit
	return float64(max(1, whole))
}

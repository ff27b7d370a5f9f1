package incus

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// maxCPUInterval is the longest average that stands for the present. The smallest budget allows a read every 90 s.
const maxCPUInterval = 2 * time.Minute

// cpuCount is the CPU time that a machine has used since it was started.
type cpuCount struct {
	used          time.Duration
	started, time time.Time
}

// CPU implements cloud.Meter. One request has the counters of all machines.
func (p *platform) CPU(ctx context.Context, _ cloud.Server) (map[string]providers.CPUUsage, error) {
	var all []instance
	if err := p.call(ctx, http.MethodGet, "/instances?recursion=2", nil, &all); err != nil {
		return nil, err
	}
	now := time.Now()
	usages := map[string]providers.CPUUsage{}
	counts := map[string]cpuCount{}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, i := range all {
		counts[i.Name] = cpuCount{used: i.State.CPU.Usage, started: i.Started, time: now}
		usages[i.Name] = counts[i.Name].since(p.counts[i.Name], i.cores())
	}
	p.counts = counts
	return usages, nil
}

func (c cpuCount) since(earlier cpuCount, cores float64) providers.CPUUsage {
	elapsed := c.time.Sub(earlier.time)
	isCounted := earlier.used > 0 // the server says 0 or -1 if it cannot tell, as for a VM without an agent
	isSameBoot := c.started.Equal(earlier.started) && c.used >= earlier.used
	isRecent := elapsed > 0 && elapsed <= maxCPUInterval
	if !isCounted || !isSameBoot || !isRecent {
		return providers.CPUUsage{}
	}
	busy := (c.used - earlier.used).Seconds() / elapsed.Seconds()
	return providers.CPUUsage{Percent: 100 * busy / cores, Since: earlier.time}
}

// cores returns the cpu_millis that configOf has written, or one core. The limits of profiles do not count.
func (i instance) cores() float64 {
	var percent int
	_, err := fmt.Sscanf(i.Config["limits.cpu.allowance"], allowanceFormat, &percent)
	if err == nil && percent > 0 {
		return float64(percent) / 100
	}
	whole, _ := strconv.Atoi(i.Config["limits.cpu"]) // 0 without a limit
	return float64(max(1, whole))
}

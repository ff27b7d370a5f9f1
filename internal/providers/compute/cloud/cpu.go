package cloud

import (
	"context"
	"time"

	"github.com/asctl/as/internal/providers"
)

// minCPUPause allows six reads a minute.
const minCPUPause = 10 * time.Second

// Meter is implemented by platforms that tell a tenant the CPU of its servers.
type Meter interface {
	// CPU returns the usage of the server, and of others that the same request tells, by id.
	CPU(ctx context.Context, s Server) (map[string]providers.CPUUsage, error)
}

// metered is the provider of a platform that is a Meter.
type metered struct {
	*Provider
	meter Meter
}

// CPUPause implements providers.CPUReader. Like listings, reads take at most a third of the budget.
func (p metered) CPUPause() time.Duration { return max(minCPUPause, p.budget.ListPause()) }

// ReadCPU implements providers.CPUReader.
func (p metered) ReadCPU(ctx context.Context, machineID string) (map[string]providers.CPUUsage, error) {
	p.last.mu.Lock()
	s, isListed := p.last.servers[machineID]
	p.last.mu.Unlock()
	if !isListed {
		return nil, providers.Errorf(providers.NotFound, "server %s is not listed", machineID)
	}
	return p.meter.CPU(withPriority(ctx, providers.PriorityMeasure), s)
}

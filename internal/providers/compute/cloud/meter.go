package cloud

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Scaling rules need metrics of a cloud's servers, such as their CPU use, and some clouds report those through their API. Each
// read (a call of Sample) spends from the provider's budget, the setting requests-per-hour, which launches and deletions need
// too. So reads are paced to a third of the budget, and have the lowest priority when it runs low.

// minSamplePause allows six reads a minute.
const minSamplePause = 10 * time.Second

// Meter is implemented by platforms that tell a tenant what its servers use.
type Meter interface {
	providers.MetricLister
	// Measure returns the readings of the server, and of others that the same requests tell, by id. It sends no further
	// request for a metric that is not wanted.
	Measure(ctx context.Context, s Server, wanted []string) (map[string]providers.Readings, error)
}

// Metrics implements providers.MetricLister.
func (p *Provider) Metrics() []string {
	if meter, ok := p.platform.(Meter); ok {
		return meter.Metrics()
	}
	return nil
}

// metered is the provider of a platform that is a Meter.
type metered struct {
	*Provider
	meter    Meter
	requests *atomic.Int64 // how many the last read took
}

func newMetered(p *Provider, meter Meter) metered { return metered{p, meter, new(atomic.Int64)} }

// SamplePause implements providers.Sampler. ListPause is the pause at which single requests take a third of the budget.
func (p metered) SamplePause() time.Duration {
	return max(minSamplePause, p.budget.ListPause()*time.Duration(max(1, p.requests.Load())))
}

// Sample implements providers.Sampler.
func (p metered) Sample(ctx context.Context, machineID string, wanted []string) (map[string]providers.Readings, error) {
	p.last.mu.Lock()
	s, isListed := p.last.servers[machineID]
	p.last.mu.Unlock()
	if !isListed {
		return nil, providers.Errorf(providers.NotFound, "server %s is not listed", machineID)
	}
	ctx = withPriority(ctx, providers.PriorityMeasure)
	readings, err := p.meter.Measure(ctx, s, wanted)
	p.requests.Store(accountOf(ctx).requests.Load())
	return readings, err
}

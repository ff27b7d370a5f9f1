package server

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers/probe"
)

// portTimeout bounds one try of a port.
const portTimeout = time.Second

// portChecker tries the ports of machines that may have been restarted since those were last open. It remembers its
// successes, because some servers block a client whose connections keep ending before the handshake.
type portChecker struct {
	mu       sync.Mutex
	openTime map[openPort]time.Time
}

type openPort struct{ machine, address string }

// closedPorts returns the ports of the recheck that refuse connections. It needs the glances.
func (p *portChecker) closedPorts(ctx context.Context, c *explain.Recheck) (closed []explain.ServedPort) {
	now := time.Now()
	doubted := p.doubtedPorts(c, now)
	errs := make([]error, len(doubted))
	var tries sync.WaitGroup
	for n, port := range doubted {
		tries.Go(func() { errs[n] = probe.Accepts(ctx, port.Address, portTimeout) })
	}
	tries.Wait()

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.openTime == nil {
		p.openTime = map[openPort]time.Time{}
	}
	maps.DeleteFunc(p.openTime, func(_ openPort, t time.Time) bool { return now.Sub(t) > autoscaling.MaxGlancedUptime })
	for n, port := range doubted {
		if errs[n] != nil {
			closed = append(closed, port)
			continue
		}
		p.openTime[openPort{port.Machine, port.Address}] = now
	}
	return closed
}

func (p *portChecker) doubtedPorts(c *explain.Recheck, now time.Time) []explain.ServedPort {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.Ports), func(port explain.ServedPort) bool {
		sinceOpen := min(port.ServedFor, now.Sub(p.openTime[openPort{port.Machine, port.Address}]))
		return !c.Glances[port.Machine].MayHaveStartedWithin(sinceOpen)
	})
}

package builtin

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// concurrencyOf returns the setting of a target's gate, or 0 if only the pool's max-requests-per-target applies.
func (p *pool) concurrencyOf(given providers.Target) autoscaling.Concurrency {
	switch {
	case p.config.Mode == ModeTCP:
		return 0
	case given.Concurrency == 0 && p.config.MaxRequestsPerTarget == 0:
		return autoscaling.ConcurrencyAuto
	}
	return given.Concurrency
}

// assignConcurrency gives gates and queues their groups' settings. Groups that share a host name share its queue, which
// has the longest of their timeouts. p.mu is held.
func (p *pool) assignConcurrency(table *routeTable, serving []providers.Target) {
	timeouts := map[*route]time.Duration{} // of the routes that have a concurrency
	for _, given := range serving {
		t := p.targets[keyOf(given)]
		concurrency := p.concurrencyOf(given)
		t.gate.configure(concurrency)
		if concurrency == 0 {
			continue
		}
		for _, r := range *t.routes.Load() {
			longest, seen := timeouts[r]
			hasNone := seen && longest == 0
			if hasNone || given.QueueTimeout == 0 {
				timeouts[r] = 0
			} else {
				timeouts[r] = max(longest, given.QueueTimeout)
			}
		}
	}
	for _, r := range table.all {
		timeout, hasConcurrency := timeouts[r]
		r.queue.timeout.Store(int64(timeout))
		r.hasConcurrency.Store(hasConcurrency)
	}
}

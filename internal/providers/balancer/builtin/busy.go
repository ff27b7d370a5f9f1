package builtin

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
)

// A check that times out may have waited behind requests. This file decides when that excuses it: on a node, which
// routes by its own checks, and on the leader, which replaces instances.

// excusesTimeout reports whether this node is to ignore a check that times out. That admits a target for which requests
// are held, once the leader has it in service: the requests that other nodes have released may hold all its workers.
func (p *pool) excusesTimeout(key targetKey) bool {
	t := p.find(key)
	if t == nil {
		return false
	}
	isInService := t.slow.since.Load() != 0
	isAwaited := !t.admitted.Load() && isInService && p.awaitedAmong(key) > 0
	return isAwaited || t.isBusy(time.Now())
}

// hasWork reports whether the target has a request. One that sends its body has no place, and an orphan is not open.
func (t *target) hasWork() bool {
	hasRequests := t.open.Load() > 0 || t.gate.places.Load() > 0
	return hasRequests && t.admitted.Load()
}

// instancesWith returns the sorted instances of the targets that meet the condition. A connection in mode tcp excuses
// no check, since it shows no responses. p.mu is held.
func (p *pool) instancesWith(condition func(*target) bool) (instances []string) {
	if p.config.Mode == ModeTCP {
		return nil
	}
	for key, t := range p.targets {
		if condition(t) {
			instances = append(instances, key.instance)
		}
	}
	slices.Sort(instances)
	return slices.Compact(instances)
}

// IsBusy implements providers.BusyReporter.
func (b *Balancer) IsBusy(pool, instance string) bool {
	set := b.sets[pool]
	if set == nil {
		return false
	}
	var hasWork bool
	good := providers.GoodResponses{}
	for _, r := range b.reports.Reports(pool) {
		if r.Reachable {
			hasWork = hasWork || slices.Contains(r.Working, instance) || slices.Contains(r.Busy, instance)
			for _, q := range r.Queues {
				good[r.Node] += q.Good[instance]
			}
		}
	}
	return hasWork && set.clock.Excuses(instance, good, time.Now())
}

package builtin

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

// routeCounts has what a route has counted since it was last added to the queues of its groups, see providers.Queue.
type routeCounts struct {
	arrivals  atomic.Int64 // may be negative for a while, since pinned requests are taken out again
	longWaits atomic.Uint64
	waits     [providers.LatencyBuckets]atomic.Uint64

	shares map[string]float64 // of each group, by the weights of its targets; guarded by pool.mu
}

// addWait counts a request that has got a target, or is unserved.
func (c *routeCounts) addWait(showsDemand bool, wait time.Duration, isLong bool) {
	if !showsDemand {
		return
	}
	c.waits[providers.LatencyBucket(wait)].Add(1)
	if isLong {
		c.longWaits.Add(1)
	}
}

// groupShares returns the share of each group in a route with these targets.
func groupShares(targets []*target, weights []int32) map[string]float64 {
	shares := map[string]float64{}
	var sum float64
	for n, t := range targets {
		weight := float64(max(weights[n], 1))
		shares[t.group] += weight
		sum += weight
	}
	for group := range shares {
		shares[group] /= sum
	}
	return shares
}

// queueOf returns the counts of a group since the process began. p.mu is held.
func (p *pool) queueOf(group string) *providers.Queue {
	if p.queues[group] == nil {
		p.queues[group] = &providers.Queue{Waits: make([]uint64, providers.LatencyBuckets)}
	}
	return p.queues[group]
}

// collectCounts moves the counts of routes and targets to their groups. It precedes each change of either. p.mu is held.
func (p *pool) collectCounts() {
	if p.config.Mode == ModeTCP {
		return
	}
	for _, r := range p.table.Load().all {
		arrivals := max(r.counts.arrivals.Load(), 0)
		r.counts.arrivals.Add(-arrivals)
		longWaits := float64(r.counts.longWaits.Swap(0))
		var waits [providers.LatencyBuckets]uint64
		for n := range waits {
			waits[n] = r.counts.waits[n].Swap(0)
		}
		for group, share := range r.counts.shares {
			q := p.queueOf(group)
			q.Arrivals += share * float64(arrivals)
			q.LongWaits += share * longWaits
			for n, count := range waits {
				q.Waits[n] += count
			}
		}
	}
	for _, t := range p.targets {
		if completed := t.gate.takeCompleted(); completed > 0 {
			p.queueOf(t.group).Completed += float64(completed)
		}
	}
}

// forgetQueues drops the counts of groups that have left the pool. p.mu is held.
func (p *pool) forgetQueues() {
	present := make(map[string]bool, len(p.groups))
	for _, g := range p.groups {
		present[g.UID] = true
	}
	for _, t := range p.targets {
		present[t.group] = true
	}
	for group := range p.queues {
		if !present[group] {
			delete(p.queues, group)
		}
	}
}

// reportQueues returns the queues of all groups. p.mu is held.
func (p *pool) reportQueues() map[string]providers.Queue {
	p.collectCounts()
	p.forgetQueues()
	if len(p.queues) == 0 {
		return nil
	}
	queues := make(map[string]providers.Queue, len(p.queues))
	for group, counts := range p.queues {
		q := *counts
		q.Waits = slices.Clone(q.Waits)
		q.Good = map[string]uint64{}
		q.Errors = map[string]uint64{}
		q.Broken = map[string]uint64{}
		queues[group] = q
	}
	now := time.Now()
	for _, r := range p.table.Load().all {
		state := r.queue.state(now, r.hasSpareInstance())
		for group, share := range r.counts.shares {
			q := queues[group]
			q.Queued += share * state.Queued
			q.Pinned += share * state.Pinned
			q.Oldest = max(q.Oldest, state.Oldest)
			q.GivingUp = q.GivingUp || state.GivingUp
			queues[group] = q
		}
	}
	for _, t := range p.targets {
		q, isCounted := queues[t.group]
		if !isCounted {
			continue
		}
		t.addResponsesTo(q)
		hidden, parallel := t.gate.hiddenQueue(now, q)
		if hidden > q.Hidden {
			q.Hidden = hidden
			q.Parallel = parallel
			q.GivingUp = true
			queues[t.group] = q
		}
	}
	return queues
}

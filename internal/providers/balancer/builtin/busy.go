package builtin

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
)

// A check that times out may have waited behind requests. This file decides when that excuses it: on a node, which
// routes by its own checks, and on the leader, which replaces instances.

// longestWork is how long an instance with open requests may go without a good response, and still count as busy.
const longestWork = time.Minute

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
	good := responseCounts{}
	for _, r := range b.reports.Reports(pool) {
		if r.Reachable {
			hasWork = hasWork || slices.Contains(r.Working, instance) || slices.Contains(r.Busy, instance)
			good.add(r, instance)
		}
	}
	return hasWork && set.progress.silentFor(instance, good, time.Now()) < longestWork
}

// responseCounts are the good responses of an instance, by node. They are kept apart, because their sum would also
// change when a node comes or goes.
type responseCounts map[string]uint64

func (c responseCounts) add(r providers.NodeReport, instance string) {
	for _, q := range r.Queues {
		c[r.Node] += q.Good[instance]
	}
}

// exceed reports whether a count has risen.
func (c responseCounts) exceed(before responseCounts) bool {
	for node, count := range c {
		if count > 0 && count != before[node] { // it starts from 0 when its node restarts
			return true
		}
	}
	return false
}

// progress follows the good responses of the instances whose checks time out, over all nodes.
type progress struct {
	mu   sync.Mutex
	last map[string]progressMark
}

type progressMark struct {
	good           responseCounts
	changed, asked time.Time
}

// silentFor returns for how long no count has risen. That begins with the first question, since an instance that
// was idle has no recent response.
func (p *progress) silentFor(instance string, good responseCounts, now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.last == nil {
		p.last = map[string]progressMark{}
	}
	maps.DeleteFunc(p.last, func(_ string, m progressMark) bool { return now.Sub(m.asked) > 5*longestWork })
	mark, isKnown := p.last[instance]
	if !isKnown {
		mark.good = responseCounts{}
	}
	if !isKnown || good.exceed(mark.good) {
		mark.changed = now
	}
	maps.Copy(mark.good, good) // the counts of an unreachable node stay
	mark.asked = now
	p.last[instance] = mark
	return now.Sub(mark.changed)
}

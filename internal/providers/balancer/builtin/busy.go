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

// responseCounts are the counts that rise when an instance gives a good response. They are kept apart, because their
// sum would also change when a node or another group comes or goes.
type responseCounts map[responseCounter]uint64

type responseCounter struct {
	node  string
	group string // "": it counts the instance's own responses
}

func (c responseCounts) add(r providers.NodeReport, instance string) {
	for group, q := range r.Queues {
		c[responseCounter{node: r.Node}] += q.Good[instance]
		if len(q.Good) == 0 { // a node of an earlier release counts only by group
			c[responseCounter{node: r.Node, group: group}] = uint64(q.Completed)
		}
	}
}

// exceed reports whether a count has risen. That of a group also appears when the group has lost its instances, so its
// first value shows nothing.
func (c responseCounts) exceed(before responseCounts) bool {
	for counter, count := range c {
		was, isKnown := before[counter]
		hasRisen := isKnown && count > was
		if counter.group == "" {
			hasRisen = count > 0 && count != was // it starts from 0 when its node restarts
		}
		if hasRisen {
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

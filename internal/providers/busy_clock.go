package providers

import (
	"maps"
	"sync"
	"time"
)

// LongestWork is how long an instance with open requests may go without a good response, and still count as busy.
const LongestWork = time.Minute

// GoodResponses counts the successful responses of one instance, by balancer process. The counts are kept apart, because
// their sum would also change when a process comes or goes.
type GoodResponses map[string]uint64

// exceed reports whether a count has risen.
func (c GoodResponses) exceed(before GoodResponses) bool {
	for process, count := range c {
		if count > 0 && count != before[process] { // it starts from 0 when its process restarts
			return true
		}
	}
	return false
}

// BusyClock limits how long an instance whose health checks time out counts as busy rather than unhealthy: it must keep
// producing successful responses. One clock serves one pool. It is safe for concurrent use.
type BusyClock struct {
	mu   sync.Mutex
	last map[string]progressMark
}

type progressMark struct {
	good           GoodResponses
	changed, asked time.Time
}

// Excuses reports whether one of the instance's counts has risen within LongestWork. The first call for an instance starts
// that time, since one that was idle has no recent response. An instance is forgotten after 5*LongestWork without a call.
func (c *BusyClock) Excuses(instance string, good GoodResponses, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil {
		c.last = map[string]progressMark{}
	}
	maps.DeleteFunc(c.last, func(_ string, m progressMark) bool { return now.Sub(m.asked) > 5*LongestWork })
	mark, isKnown := c.last[instance]
	if !isKnown {
		mark.good = GoodResponses{}
	}
	if !isKnown || good.exceed(mark.good) {
		mark.changed = now
	}
	maps.Copy(mark.good, good) // the counts of a silent process stay
	mark.asked = now
	c.last[instance] = mark
	return now.Sub(mark.changed) < LongestWork
}

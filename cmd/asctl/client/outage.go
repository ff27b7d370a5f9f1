package client

import (
	"cmp"
	"time"
)

// lateCallTimeout is the time of a call after an outage has used up Options.Timeout. It suffices to find the cluster back.
const lateCallTimeout = time.Second

// timeLimit returns how long the next call may take. A command goes on after the failure of many calls, such as those for a
// hint, so each gets only what the outage has left.
func (c *Cluster) timeLimit(method string) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	timeout := c.options.Timeout
	if timeout == 0 || c.outage.IsZero() {
		return cmp.Or(timeout, longCalls[method], callPatience)
	}
	return max(timeout-time.Since(c.outage), min(timeout, lateCallTimeout))
}

func (c *Cluster) startOutage(start time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.outage = cmp.Or(c.outage, start)
}

func (c *Cluster) endOutage() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.outage = time.Time{}
}

package client

import (
	"cmp"
	"time"
)

// lateCallTimeout is how long a call may take after an outage has used up Options.Timeout: enough to notice a recovery.
const lateCallTimeout = time.Second

// timeLimit returns how long the next call may take. An outage lasts from the first call that the cluster fails to serve until it
// serves one. All calls in an outage share one Options.Timeout. Otherwise a command that goes on after failed calls, such as
// those for a hint, would wait the whole timeout for each.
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

package proxmox

import "time"

// A call is a series of requests, and its next attempt repeats the reads among them. Within a fixed time, it would
// never get to its change on a server that is slow. So the time limits grow with the latency of the last overview.
// A node that hangs does not add to that, since any node serves an overview.
const (
	// requestsPerCall is about the length of the longest series, which is that of a deletion.
	requestsPerCall = 20
	maxLatency      = 10 * time.Second
)

// ExtraTime implements cloud.Lagger.
func (p *platform) ExtraTime() time.Duration { return requestsPerCall * p.latency() }

func (p *platform) latency() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return min(p.latest.latency, maxLatency)
}

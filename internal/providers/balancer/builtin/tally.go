package builtin

import (
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

// tally counts the requests for the host names of one group, or for those of all groups without names.
type tally struct {
	requests, errors, rejected atomic.Uint64
	unanswered                 atomic.Uint64
	onTargets                  atomic.Int64
	latency                    [providers.LatencyBuckets]atomic.Uint64
	demand                     demandCount
}

// traffic returns the counts of all tallies, or nil if the pool has no host names.
func (t *routeTable) traffic() map[string]providers.GroupTraffic {
	if len(t.tallies) == 0 {
		return nil
	}
	all := make(map[string]providers.GroupTraffic, len(t.tallies))
	for scope, c := range t.tallies {
		counts := providers.GroupTraffic{
			Errors: c.errors.Load(), Rejected: c.rejected.Load(), Open: c.onTargets.Load(), Latencies: make(providers.Latencies, len(c.latency)),
		}
		counts.Unanswered = c.unanswered.Load()
		counts.Requests = c.requests.Load() // after the errors, so that it includes them
		for n := range c.latency {
			counts.Latencies[n] = c.latency[n].Load()
		}
		all[scope] = counts
	}
	return all
}

func (x *exchange) countError() {
	x.pool.errors.Add(1)
	for _, c := range x.tallies {
		c.errors.Add(1)
	}
}

func (x *exchange) countRejected() {
	x.pool.rejected.Add(1)
	for _, c := range x.tallies {
		c.rejected.Add(1)
	}
}

func (x *exchange) countLatency(latency time.Duration) {
	bucket := providers.LatencyBucket(latency)
	x.pool.latency[bucket].Add(1)
	for _, c := range x.tallies {
		c.latency[bucket].Add(1)
	}
}

// countUnanswered counts a request whose client left before the response, unless it hardly waited.
func (x *exchange) countUnanswered() {
	badUpload := x.upload != nil && x.upload.broken.Load()
	if badUpload || time.Since(x.begin) < hangTime {
		return
	}
	x.pool.unanswered.Add(1)
	for _, c := range x.tallies {
		c.unanswered.Add(1)
	}
}

package providers

import "time"

// LongWait is the wait in a balancer's queue from which a group counts as too small.
const LongWait = 3 * time.Second

// Queue is what one process of the built-in balancer has counted for one group, in mode http. A request waits in the
// queue only while the targets that may take it are at their concurrency limit. Requests for a host name
// that groups share are split by the weights of their targets, which is why these counts have fractions.
type Queue struct {
	// These count since the process began, and may start from 0 again.

	Arrivals  float64  // requests that came; a Pinned one counts only once it is served
	Completed float64  // responses of the group's targets with a status below 500, also if their clients had left
	LongWaits float64  // requests that left the queue after LongWait, because their clients gave up, or with status 503
	Waits     []uint64 // the Latencies of all waits that have ended; a request that did not wait is in the first bucket
	// Good and Errors are the responses of each instance that has had one, by whether their status is below 500.
	Good, Errors map[string]uint64
	// Broken are the requests that each instance took and did not respond to, while their clients waited.
	Broken map[string]uint64

	// These describe the moment of the report.

	Queued float64       // requests that wait
	Oldest time.Duration // how long the first of them has waited
	// Pinned are those of Queued that wait for one instance while nothing waits for another. A new instance would not
	// help them, so they count neither for Oldest nor for LongWaits.
	Pinned float64
	// GivingUp is set if clients have recently given up waiting, in the queue or on a target.
	GivingUp bool
	// Hidden is the number of requests that a target has at a time while clients give up and most of those requests
	// wait inside the instance, where no wait test sees them. It is 0 otherwise.
	Hidden int32
	// Parallel estimates how many of this process's requests that target works on at a time. 0: Hidden is 0.
	Parallel int32
}

// BusyReporter is implemented by balancers that know the open requests of a target.
type BusyReporter interface {
	// IsBusy reports whether the instance works on requests, and has not been without a good response for
	// long. A check that times out has then waited behind requests.
	IsBusy(pool, instance string) bool
}

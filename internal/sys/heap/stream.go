package heap

import (
	"runtime"
	"sync/atomic"
)

// streamGrowth replaces minGrowth while a stream passes through the process.
const streamGrowth = 40 << 20

var streams atomic.Int32

// StartStream keeps a small heap small while gigabytes pass through the process, until stop is called. SSH and gRPC allocate
// each message that they receive, which would fill any allowed growth within a second.
func StartStream() (stop func()) {
	if streams.Add(1) == 1 {
		runtime.GC() // the growth is set at the end of a collection
	}
	return func() { streams.Add(-1) }
}

func leastGrowth() uint64 {
	if streams.Load() > 0 {
		return streamGrowth
	}
	return minGrowth
}

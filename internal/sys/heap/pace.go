package heap

import (
	"runtime/metrics"
	"time"
)

const (
	interval = 5 * time.Second
	// window is the number of intervals over which allocations are added up. A node at rest allocates
	// in bursts, too: it measures its instances and serves its metrics.
	window = 6
	// leastReleased is the least free memory that is worth a collection. A small state never has so much.
	leastReleased = 2 * minGrowth
)

// usage is the state of the heap, in bytes.
type usage struct {
	allocated uint64 // since the process began
	live      uint64 // at the last collection
	held      uint64 // not returned to the system
}

func readUsage() usage {
	samples := []metrics.Sample{
		{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(samples)
	value := func(n int) uint64 { return samples[n].Value.Uint64() }
	return usage{allocated: value(0), live: value(1), held: value(2) - value(3)}
}

// action is what is done about the heap at the end of an interval.
type action uint8

const (
	none    action = iota
	spend          // the node has become busy
	rest           // it has come to rest
	release        // it has come to rest, and holds much free memory
)

// pace follows how fast the node allocates.
type pace struct {
	allocated [window]uint64 // at the ends of the last intervals, the oldest first
	busy      bool
}

// next returns what to do after an interval. A node is busy if it has allocated more than half of
// its live data in the window. Go returns free memory by itself, but takes many minutes for a
// gigabyte.
func (p *pace) next(u usage) action {
	wasBusy := p.busy
	p.busy = u.allocated-p.allocated[0] > max(u.live/2, minGrowth)
	copy(p.allocated[:], p.allocated[1:])
	p.allocated[window-1] = u.allocated
	switch {
	case p.busy && !wasBusy:
		return spend
	case wasBusy && !p.busy && u.held > u.live+leastReleased:
		return release
	case wasBusy && !p.busy:
		return rest
	}
	return none
}

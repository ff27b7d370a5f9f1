package heap

import (
	"os"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/asctl/as/internal/sys/intake"
)

const (
	// minGrowth is how much the heap may grow at least before a collection. By default Go lets the heap double. While
	// the state is small, as in most clusters, that is a collection every few thousand requests, and a tenth of the
	// leader's CPU time.
	minGrowth = 128 << 20
	// calmCollections is the time between collections that needs no more room. A large state takes a second of CPU
	// time for each, so they take at most a twentieth of the time.
	calmCollections = 20 * time.Second
)

// tuneGrowth sets the collector's percentage after each collection to what growthSince returns. The variable GOGC turns
// this off.
func tuneGrowth() {
	if os.Getenv("GOGC") == "" {
		retune(&collection{memory: uint64(intake.MemoryLimit())})
	}
}

// collection has what is known at the end of a garbage collection.
type collection struct {
	time      time.Time
	allocated uint64 // since the process began
	live      uint64
	memory    uint64 // that the process may use
}

// growthSince returns how much the heap may grow before the next collection: as much as the node allocates in
// calmCollections, but at most to twice the live data. So a node at rest takes little more memory than its state, and Go
// returns the rest to the system. While a snapshot is restored, most of what is allocated stays, the live data grows
// fast, and collections are in vain: the heap may then grow to four times the live data.
func (c *collection) growthSince(last *collection) uint64 {
	allocated, since := float64(c.allocated-last.allocated), c.time.Sub(last.time).Seconds()
	if added := float64(c.live) - float64(last.live); added > allocated/2 && added > float64(last.live)/4 {
		return max(leastGrowth(), 3*c.live)
	}
	return max(leastGrowth(), uint64(min(allocated/max(since, 1e-3)*calmCollections.Seconds(), float64(c.live))))
}

// headroom returns the growth that keeps the heap within two thirds of the memory. The rest is for stacks and sockets.
// A heap that is that large may still grow by a quarter, or the node would do nothing but collect.
func (c *collection) headroom() uint64 { return max(c.memory/3*2, c.live+c.live/4) - c.live }

// retune is the finalizer of the last collection, an unreachable object, and so runs after the next one.
func retune(last *collection) {
	heap := readUsage()
	now := &collection{time: time.Now(), live: max(heap.live, 1<<20), allocated: heap.allocated, memory: last.memory}
	debug.SetGCPercent(int(min(now.growthSince(last), now.headroom()) * 100 / now.live))
	runtime.SetFinalizer(now, retune)
}

package builtin

import (
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/overload"
)

// gate bounds the requests that this node gives one target at a time. A request has a place from the pick until the head
// of its response, so upgrades and streams take none.
type gate struct {
	places    atomic.Int32
	limit     atomic.Int32 // of places; 0: none
	failing   atomic.Int32 // responses with a status 5xx in the last failureWeight
	isBroken  atomic.Bool  // see failsMost
	setting   atomic.Int32 // the group's autoscaling.Concurrency; 0 only where max-requests-per-target decides
	wanted    atomic.Bool  // a request has found the gate full, and no wait test has begun since
	overdueAt atomic.Int64 // Unix nanoseconds, see isOverdue; 0: it owes no response
	startTest func()       // runs a wait test in the background; called without mu

	mu        sync.Mutex
	measured  overload.Limit
	inherited int32 // the limit while there is no measured one, see pool.inheritLimits
	sent      int   // requests that the target has, and has not responded to
	test      waitTest
	history   history
}

// failureWeight is how long a response with a status 5xx counts as a request for the pick. A target that fails fast would
// otherwise attract all requests.
const failureWeight = time.Second

// ticket is what a request that was sent shows when it leaves the gate.
type ticket struct {
	sent time.Time // zero: it was not sent
	test uint64    // the number of the last wait test before it
}

// enter takes a place, unless the gate is full.
func (g *gate) enter() bool {
	limit := g.limit.Load()
	if limit == 0 {
		g.places.Add(1)
		return true
	}
	places := g.places.Load()
	return places < limit && g.places.CompareAndSwap(places, places+1)
}

func (g *gate) isFull() bool {
	limit := g.limit.Load()
	return limit > 0 && g.places.Load() >= limit
}

// isClosed reports whether a request that would take the target has to wait.
func (g *gate) isClosed() bool { return g.isFull() || g.isOverdue() }

// hasPlace is for a request that would take the target. If the gate is full, a wait test finds out whether it has to be.
func (g *gate) hasPlace() bool {
	if !g.isClosed() {
		return true
	}
	if !g.wanted.Load() {
		g.askForTest()
	}
	return false
}

// askForTest starts a wait test as soon as the requests that have a place were sent. It would overtake them otherwise.
func (g *gate) askForTest() {
	g.mu.Lock()
	g.wanted.Store(true)
	g.history.fullAt = time.Now()
	starts := g.sent >= int(g.places.Load()) && g.claimTest()
	g.mu.Unlock()
	if starts {
		g.startTest()
	}
}

// send records that the target has a request.
func (g *gate) send(now time.Time) ticket {
	g.mu.Lock()
	g.sent++
	if g.overdueAt.Load() == 0 {
		g.restartDeadline(now)
	}
	g.history.sent.Add(now, 1)
	t := ticket{sent: now, test: g.test.number}
	starts := g.wanted.Load() && g.claimTest()
	g.mu.Unlock()
	if starts {
		g.startTest()
	}
	return t
}

// leave records how a request ended: with the status of its response, or with 0.
func (g *gate) leave(t ticket, status int) {
	if t.sent.IsZero() {
		return
	}
	if status >= http.StatusInternalServerError {
		g.failing.Add(1)
		time.AfterFunc(failureWeight, func() { g.failing.Add(-1) })
	}
	now := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sent--
	g.test.requestEnded(t, status != 0)
	g.history.add(now, status, now.Sub(t.sent))
	if status != 0 {
		g.restartDeadline(now)
	}
	if status >= http.StatusInternalServerError || g.isBroken.Load() {
		g.isBroken.Store(g.history.failsMost(now))
	}
}

// free gives a place back. The caller wakes the queues, whose requests ask for a test again if they need one.
func (g *gate) free() {
	g.places.Add(-1)
	if g.wanted.Load() {
		g.wanted.Store(false)
	}
}

// failsMost reports whether most of the target's last responses had a status 5xx. That holds until it responds
// better, which its own turns let it do.
func (g *gate) failsMost() bool { return g.isBroken.Load() }

// configure follows the group's setting.
func (g *gate) configure(setting autoscaling.Concurrency) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.setting.Store(int32(setting))
	g.publishLimit()
}

func (g *gate) isAuto() bool { return g.setting.Load() == int32(autoscaling.ConcurrencyAuto) }

// publishLimit follows a change of the setting or of a measurement. g.mu is held.
func (g *gate) publishLimit() {
	switch {
	case !g.isAuto():
		g.limit.Store(max(g.setting.Load(), 0))
	case g.measured.Requests > 0:
		g.limit.Store(int32(g.measured.Requests))
	default:
		g.limit.Store(g.inherited)
	}
}

func (g *gate) measuredLimit() int32 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return int32(g.measured.Requests)
}

func (g *gate) inherit(limit int32) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inherited = limit
	g.publishLimit()
}

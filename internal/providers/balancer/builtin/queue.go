package builtin

import (
	"container/list"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling/overload"
	"github.com/asctl/as/internal/providers"
)

var errQueueTimeout = errors.New("the request has waited for the group's queue timeout")

// queue has the requests of a route that wait because all targets are full. overload.Order says which goes next: the
// oldest, until it is told that clients give up. There are two policies for how long a request waits: as long as its
// client does, see waitWithClient, or as fixedQueue allows.
type queue struct {
	route *route

	length  atomic.Int32 // of waiting; read without mu, so that a request that need not wait takes no lock
	timeout atomic.Int64 // nanoseconds; 0: none

	mu      sync.Mutex
	waiting list.List // of *queued, oldest first
	homes   homes
	order   overload.Order
	served  int // requests that have got a target
	wanted  int // waiting requests that show demand and have a client
	sticky  int // those of them that stay with an instance
}

// queued is a request in a queue.
type queued struct {
	pref        preference
	since       time.Time
	showsDemand bool  // it waits for its first target
	isBeacon    bool  // its client has left without waiting, so it is still delivered
	memory      claim // released by the queue
	place       *list.Element
	done        chan struct{} // closed when place is nil and the result is set

	target *target
	err    error
}

// enter adds a request. Without memory it takes that of the oldest request, which has to go: with status 503 if clients
// give up, and otherwise to a target, beyond the limit.
func (q *queue) enter(r *queued, hasMemory bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.push(r)
	if !hasMemory {
		oldest := q.waiting.Front().Value.(*queued)
		r.memory = oldest.memory
		oldest.memory = claim{}
		q.evict(oldest)
	}
	q.serve()
}

func (q *queue) push(r *queued) {
	r.place = q.waiting.PushBack(r)
	q.length.Add(1)
	q.homes.add(r.pref, 1)
	q.countWanted(r, 1)
}

func (q *queue) evict(r *queued) {
	if q.order.ClientsGiveUp(time.Now()) {
		q.remove(r, nil, errNoMemory)
		return
	}
	q.sendBeyondLimit(r)
}

// sendOn gives all waiting requests to the targets, whatever their limits.
func (q *queue) sendOn() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.waiting.Len() > 0 {
		q.sendBeyondLimit(q.waiting.Front().Value.(*queued))
	}
}

func (q *queue) sendBeyondLimit(r *queued) {
	t := q.route.takeBeyondLimit(r.pref)
	if t == nil {
		q.remove(r, nil, errNoTarget)
		return
	}
	q.remove(r, t, nil)
}

// leave ends the wait with err, unless it has just ended.
func (q *queue) leave(r *queued, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if r.place != nil {
		q.remove(r, nil, err)
	}
}

// keepAsBeacon lets a request wait on without its client.
func (q *queue) keepAsBeacon(r *queued) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if r.place != nil {
		q.countWanted(r, -1)
	}
	r.isBeacon = true
}

// clientLeft records that a request has lost its client, after this wait in the queue.
func (q *queue) clientLeft(wait time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.order.Left(time.Now(), wait)
}

// wake is called when a target may have become available.
func (q *queue) wake() {
	if q.length.Load() == 0 {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.serve()
}

// serve gives targets to requests until all are full. The loop ends, because each round but the last removes a request.
func (q *queue) serve() {
	for q.waiting.Len() > 0 && q.serveNext() {
	}
}

// serveNext reports whether a request has left the queue. Those that wait for a target that they have not tried, or for
// a lane that is full, are passed over.
func (q *queue) serveNext() bool {
	now := time.Now()
	next := q.waiting.Front()
	step := (*list.Element).Next
	if q.order.NewestIsNext(now, now.Sub(next.Value.(*queued).since)) {
		next = q.waiting.Back()
		step = (*list.Element).Prev
	}
	full := make(fullLanes, 0, 4)
	for ; next != nil && !full.areAll(q.homes); next = step(next) {
		r := next.Value.(*queued)
		if full.has(r.pref) {
			continue
		}
		t, busy := q.route.take(r.pref)
		switch {
		case t != nil:
			q.served++
			q.order.Served()
			q.remove(r, t, nil)
			return true
		case !busy:
			q.remove(r, nil, errNoTarget)
			return true
		}
		full = full.with(r.pref)
	}
	return false
}

func (q *queue) remove(r *queued, t *target, err error) {
	q.waiting.Remove(r.place)
	q.length.Add(-1)
	q.homes.add(r.pref, -1)
	q.countWanted(r, -1)
	now := time.Now()
	q.order.Waited(now, now.Sub(r.since))
	r.memory.release()
	r.place = nil
	r.target = t
	r.err = err
	close(r.done)
}

func (q *queue) countWanted(r *queued, n int) {
	if !r.showsDemand || r.isBeacon {
		return
	}
	q.wanted += n
	if r.pref.stickiness == stickyFirm {
		q.sticky += n
	}
}

// waitsFor reports whether a request waits for the lane.
func (q *queue) waitsFor(home tag) bool {
	if q.length.Load() == 0 {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.homes[home] > 0
}

// state returns the fields that describe the moment. With a spare instance, requests that stay with theirs are pinned.
func (q *queue) state(now time.Time, hasSpare bool) providers.Queue {
	q.mu.Lock()
	defer q.mu.Unlock()
	state := providers.Queue{Queued: float64(q.wanted), GivingUp: q.order.ClientsGiveUp(now)}
	if hasSpare {
		state.Pinned = float64(q.sticky)
	}
	for e := q.waiting.Front(); e != nil; e = e.Next() {
		r := e.Value.(*queued)
		isPinned := hasSpare && r.pref.stickiness == stickyFirm
		if r.showsDemand && !isPinned {
			state.Oldest = now.Sub(r.since)
			break
		}
	}
	return state
}

// hasSpareInstance reports whether clients wait for their own instances, while no request waits for another healthy one.
// That one has a place, or will with its next response.
func (r *route) hasSpareInstance() bool {
	q := &r.queue
	a := r.affinities.Load()
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.sticky > 0 && slices.ContainsFunc(*r.live.Load(), func(t *target) bool {
		return t.rank() == rankHealthy && q.homes[a.membershipOf(t).instance] == 0
	})
}

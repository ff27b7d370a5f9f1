package builtin

import (
	"container/list"
	"context"
	"errors"
	"sync"
	"time"
)

// queueTime is the longest wait for a target that is below its limit of requests.
const queueTime = time.Second

var errBusy = errors.New("all targets are at their limit of requests")

// queue gives targets to the requests of a pool with a limit, in the order of arrival. A request that times out shows
// how many are served in queueTime. While the overload lasts, requests beyond that depth are rejected immediately.
type queue struct {
	take func(wish) (t *target, busy bool) // called under mu, which makes the limit exact

	mu       sync.Mutex
	waiting  list.List // of *waiter
	homes    homes
	served   int
	depth    int       // 0: unbounded
	rejected time.Time // when the last request was
}

type waiter struct {
	wish   wish
	since  time.Time // zero: it did not have to wait
	served int       // the queue's count at that time
	place  *list.Element
	done   chan struct{} // closed when place is nil and the result is set

	target *target
	err    error
}

// wait returns a target that counts the request as open, or errBusy, errNoTarget or the error of ctx.
func (q *queue) wait(ctx context.Context, wanted wish) (*target, error) {
	w := &waiter{wish: wanted, done: make(chan struct{})}
	if q.enter(w) {
		timer := time.NewTimer(queueTime)
		defer timer.Stop()
		select {
		case <-w.done:
		case <-timer.C:
			q.leave(w, errBusy)
		case <-ctx.Done():
			q.leave(w, ctx.Err())
		}
	}
	return w.target, w.err
}

// enter reports whether the request has to wait.
func (q *queue) enter(w *waiter) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	w.place = q.waiting.PushBack(w)
	q.homes.add(w.wish, 1)
	if q.serve(); w.place == nil {
		return false
	}
	w.since, w.served = time.Now(), q.served
	if w.since.Sub(q.rejected) > queueTime {
		q.depth = 0
	}
	if q.depth > 0 && q.waiting.Len() > q.depth {
		q.rejected = w.since
		q.remove(w, nil, errBusy)
		return false
	}
	return true
}

// leave ends the wait with err, unless it has just ended.
func (q *queue) leave(w *waiter, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if w.place == nil {
		return
	}
	if errors.Is(err, errBusy) {
		q.depth, q.rejected = max(q.served-w.served, 1), time.Now()
	}
	q.remove(w, nil, err)
}

// wake is called when a target may have become available.
func (q *queue) wake() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.serve()
}

func (q *queue) serve() {
	full := make(fullLanes, 0, 4)
	for next := q.waiting.Front(); next != nil && !full.areAll(q.homes); {
		w := next.Value.(*waiter)
		next = next.Next()
		if full.has(w.wish) {
			continue
		}
		switch t, busy := q.take(w.wish); {
		case t != nil:
			q.served++
			if q.depth > 0 && !w.since.IsZero() && time.Since(w.since) < queueTime/2 {
				q.depth++ // the targets have become faster, or more
			}
			q.remove(w, t, nil)
		case !busy:
			q.remove(w, nil, errNoTarget)
		default:
			full = full.with(w.wish)
		}
	}
}

func (q *queue) remove(w *waiter, t *target, err error) {
	q.waiting.Remove(w.place)
	q.homes.add(w.wish, -1)
	w.place, w.target, w.err = nil, t, err
	close(w.done)
}

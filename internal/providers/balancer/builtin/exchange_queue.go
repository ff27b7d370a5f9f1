package builtin

import (
	"context"
	"errors"
	"time"

	"github.com/asctl/as/internal/autoscaling/overload"
	"github.com/asctl/as/internal/providers"
)

// takeTurn is route.acquire, but waits in the queue only if the budget allows it.
func (x *exchange) takeTurn(ctx context.Context, pref preference) (*target, error) {
	if x.route.hasConcurrency.Load() {
		return x.waitWithClient(ctx, pref)
	}
	if pref.stickiness == stickyOnly { // its first try still counts against the limit, so two of them could wait for each other
		if t := x.route.takeBeyondLimit(pref); t != nil {
			return t, nil
		}
		return nil, errNoTarget
	}
	if x.route.fixedQueue == nil {
		return x.route.acquire(ctx, pref)
	}
	if memory, ok := x.pool.node.waiting.take(x.route.payer(), x.cost); ok {
		defer memory.release()
		return x.route.acquire(ctx, pref)
	}
	ended, cancel := context.WithCancel(ctx)
	cancel()
	t, err := x.route.acquire(ended, pref)
	if errors.Is(err, context.Canceled) {
		return nil, errNoMemory
	}
	return t, err
}

// waitWithClient returns a target that counts the request as open. While all are full, the request waits until its client
// leaves or the group's queue timeout ends.
func (x *exchange) waitWithClient(ctx context.Context, pref preference) (*target, error) {
	q := &x.route.queue
	showsDemand := len(pref.tried) == 0 && pref.stickiness != stickyOnly
	if q.length.Load() == 0 {
		t, busy := x.route.takeImmediately(pref)
		if t != nil {
			x.route.counts.addWait(showsDemand, 0, false)
			return t, nil
		}
		if !busy {
			return nil, errNoTarget
		}
	}
	r := &queued{pref: pref, since: time.Now(), showsDemand: showsDemand, done: make(chan struct{})}
	var hasMemory bool
	r.memory, hasMemory = x.pool.node.waiting.take(x.route.payer(), x.cost)
	q.enter(r, hasMemory)
	isPinned := showsDemand && pref.stickiness == stickyFirm && x.route.hasSpareInstance()
	if isPinned {
		x.route.counts.arrivals.Add(-1)
	}
	x.awaitTurn(ctx, r)
	if isPinned && r.target != nil {
		x.route.counts.arrivals.Add(1)
	}
	wait := time.Since(r.since)
	x.queuedFor += wait
	isUnserved := r.err != nil && !errors.Is(r.err, errNoTarget)
	isLong := isUnserved || wait >= providers.LongWait
	x.route.counts.addWait(showsDemand, wait, isLong && !isPinned)
	if isUnserved && pref.stickiness != stickyOnly {
		x.route.countUnserved(pref, r.since)
	}
	return r.target, r.err
}

// awaitTurn returns when the request has left the queue.
func (x *exchange) awaitTurn(ctx context.Context, r *queued) {
	select {
	case <-r.done:
		return
	default:
	}
	q := &x.route.queue
	if timeout, hasLimit := x.queueTimeout(r.pref); hasLimit {
		timer := time.AfterFunc(timeout, func() { q.leave(r, errQueueTimeout) })
		defer timer.Stop()
	}
	if !x.awaitHangUp(ctx, r) {
		return
	}
	if x.leftAt.IsZero() { // a beacon may wait a second time
		x.leftAt = time.Now()
	}
	if !x.wasBeacon() {
		q.leave(r, context.Canceled)
		return
	}
	q.keepAsBeacon(r)
	select {
	case <-r.done:
	case <-x.aborted:
		q.leave(r, context.Canceled)
	}
}

// queueTimeout returns how much longer the request may wait in the queue.
func (x *exchange) queueTimeout(pref preference) (_ time.Duration, hasLimit bool) {
	if pref.stickiness == stickyOnly {
		return secondTryTimeout, true
	}
	timeout := time.Duration(x.route.queue.timeout.Load())
	return timeout - x.queuedFor, timeout > 0
}

// awaitHangUp reports whether the client has left before the request's turn. Until then the request counts as open.
func (x *exchange) awaitHangUp(ctx context.Context, r *queued) bool {
	x.countOpen(1)
	defer x.countOpen(-1)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer watchHangUp(x.watched, ModeHTTP, cancel)()
	select {
	case <-r.done:
		return false
	case <-ctx.Done():
		return true
	}
}

// wasBeacon reports whether the client left the queue without waiting for a response.
func (x *exchange) wasBeacon() bool {
	return !x.leftAt.IsZero() && x.leftAt.Sub(x.begin) <= overload.BeaconTime
}

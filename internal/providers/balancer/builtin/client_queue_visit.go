package builtin

import (
	"context"
	"errors"
	"time"

	"github.com/asctl/as/internal/autoscaling/overload"
	"github.com/asctl/as/internal/providers"
)

// waitWithClient returns a target that counts the request as open. While all are full, the request waits until its client
// leaves or the group's queue timeout ends.
func (v *visit) waitWithClient(ctx context.Context, w wish) (*target, error) {
	q := &v.route.clients
	showsDemand := len(w.tried) == 0 && w.bond != bondOnly
	if q.length.Load() == 0 {
		t, busy := v.route.takeImmediately(w)
		if t != nil {
			v.route.counts.addWait(showsDemand, 0, false)
			return t, nil
		}
		if !busy {
			return nil, errNoTarget
		}
	}
	r := &queued{wish: w, since: time.Now(), showsDemand: showsDemand, done: make(chan struct{})}
	var hasMemory bool
	r.memory, hasMemory = v.pool.node.waiting.take(v.route.payer(), v.cost)
	q.enter(r, hasMemory)
	isPinned := showsDemand && w.bond == bondFirm && v.route.hasSpareInstance()
	if isPinned {
		v.route.counts.arrivals.Add(-1)
	}
	v.awaitTurn(ctx, r)
	if isPinned && r.target != nil {
		v.route.counts.arrivals.Add(1)
	}
	wait := time.Since(r.since)
	v.queuedFor += wait
	isUnserved := r.err != nil && !errors.Is(r.err, errNoTarget)
	isLong := isUnserved || wait >= providers.LongWait
	v.route.counts.addWait(showsDemand, wait, isLong && !isPinned)
	if isUnserved && w.bond != bondOnly {
		v.route.countUnserved(w, r.since)
	}
	return r.target, r.err
}

// awaitTurn returns when the request has left the queue.
func (v *visit) awaitTurn(ctx context.Context, r *queued) {
	select {
	case <-r.done:
		return
	default:
	}
	q := &v.route.clients
	if timeout, hasLimit := v.queueTimeout(r.wish); hasLimit {
		timer := time.AfterFunc(timeout, func() { q.leave(r, errQueueTimeout) })
		defer timer.Stop()
	}
	if !v.awaitHangUp(ctx, r) {
		return
	}
	if v.leftAt.IsZero() { // a beacon may wait a second time
		v.leftAt = time.Now()
	}
	if !v.wasBeacon() {
		q.leave(r, context.Canceled)
		return
	}
	q.keepAsBeacon(r)
	select {
	case <-r.done:
	case <-v.aborted:
		q.leave(r, context.Canceled)
	}
}

// queueTimeout returns how much longer the request may wait in the queue.
func (v *visit) queueTimeout(w wish) (_ time.Duration, hasLimit bool) {
	if w.bond == bondOnly {
		return secondTryTimeout, true
	}
	timeout := time.Duration(v.route.clients.timeout.Load())
	return timeout - v.queuedFor, timeout > 0
}

// awaitHangUp reports whether the client has left before the request's turn. Until then the request counts as open.
func (v *visit) awaitHangUp(ctx context.Context, r *queued) bool {
	v.countOpen(1)
	defer v.countOpen(-1)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer watchHangUp(v.client, ModeHTTP, cancel)()
	select {
	case <-r.done:
		return false
	case <-ctx.Done():
		return true
	}
}

// wasBeacon reports whether the client left the queue without waiting for a response.
func (v *visit) wasBeacon() bool {
	return !v.leftAt.IsZero() && v.leftAt.Sub(v.arrived) <= overload.BeaconTime
}

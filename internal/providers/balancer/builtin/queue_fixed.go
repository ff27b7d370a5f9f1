package builtin

import (
	"context"
	"errors"
	"time"
)

// queueTime is the longest wait for a target that is below its limit of requests.
const queueTime = time.Second

var errBusy = errors.New("all targets are at their limit of requests")

// fixedQueue is the policy of a pool with a limit. A request that times out shows how many are served in queueTime. While
// the overload lasts, requests beyond that depth are rejected immediately.
type fixedQueue struct {
	queue // its lock guards these, too

	depth    int       // 0: unbounded
	rejected time.Time // when the last request was
}

// wait returns a target that counts the request as open, or errBusy, errNoTarget or the error of ctx.
func (q *fixedQueue) wait(ctx context.Context, pref preference) (*target, error) {
	r := &queued{pref: pref, since: time.Now(), done: make(chan struct{})}
	servedBefore, hasToWait := q.admit(r)
	if !hasToWait {
		return r.target, r.err
	}
	timer := time.NewTimer(queueTime)
	defer timer.Stop()
	select {
	case <-r.done:
	case <-timer.C:
		q.leave(r, errBusy)
	case <-ctx.Done():
		q.leave(r, ctx.Err())
	}
	q.adjustDepth(r, servedBefore)
	return r.target, r.err
}

// admit adds a request, and rejects it if it would wait beyond the depth.
func (q *fixedQueue) admit(r *queued) (served int, hasToWait bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.push(r)
	q.serve()
	if r.place == nil {
		return 0, false
	}
	if r.since.Sub(q.rejected) > queueTime {
		q.depth = 0
	}
	if q.depth > 0 && q.waiting.Len() > q.depth {
		q.rejected = r.since
		q.remove(r, nil, errBusy)
		return 0, false
	}
	return q.served, true
}

// adjustDepth learns from a request that has waited.
func (q *fixedQueue) adjustDepth(r *queued, servedBefore int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	waitedLittle := r.target != nil && time.Since(r.since) < queueTime/2
	switch {
	case errors.Is(r.err, errBusy):
		q.depth = max(q.served-servedBefore, 1)
		q.rejected = time.Now()
	case waitedLittle && q.depth > 0:
		q.depth++ // the targets have become faster, or more
	}
}

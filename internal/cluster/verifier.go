package cluster

import (
	"context"
	"runtime"
	"sync"
)

// verifier verifies that this node still leads. All callers that arrive during a
// round share the next one, because a round proves nothing about the time before
// it started.
type verifier struct {
	verify func() error
	wake   chan struct{}

	mu     sync.Mutex
	next   *round
	closed bool
}

// round is one verification with the followers. err is valid once done is closed.
type round struct {
	done    chan struct{}
	err     error
	callers int // guarded by the verifier's mu
}

func newVerifier(verify func() error) *verifier {
	return &verifier{verify: verify, wake: make(chan struct{}, 1)}
}

// join returns a round that has not started yet.
func (v *verifier) join() *round {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.next == nil {
		v.next = &round{done: make(chan struct{})}
		if v.closed {
			v.next.end(errStopped)
		}
		select {
		case v.wake <- struct{}{}:
		default:
		}
	}
	v.next.callers++
	return v.next
}

// run verifies until ctx ends. After that every round fails at once.
func (v *verifier) run(ctx context.Context) {
	v.mu.Lock()
	if v.closed { // an earlier run has ended
		v.closed, v.next = false, nil
	}
	v.mu.Unlock()
	for {
		select {
		case <-v.wake:
			v.gather()
			if r := v.take(); r != nil {
				r.end(v.verify())
			}
		case <-ctx.Done():
			v.mu.Lock()
			defer v.mu.Unlock()
			v.closed = true
			if v.next != nil {
				v.next.end(errStopped)
			}
			return
		}
	}
}

// gather yields while further callers join the next round. A round costs as much CPU time as
// several reads, so a busy node lets those that are ready share it.
func (v *verifier) gather() {
	for range gatherRounds {
		waiting := v.waiting()
		if runtime.Gosched(); v.waiting() == waiting {
			return
		}
	}
}

// waiting returns the number of callers that have joined the next round.
func (v *verifier) waiting() int {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.next == nil {
		return 0
	}
	return v.next.callers
}

func (v *verifier) take() *round {
	v.mu.Lock()
	defer v.mu.Unlock()
	r := v.next
	v.next = nil
	return r
}

func (r *round) end(err error) {
	r.err = err
	close(r.done)
}

// wait waits for the round to end, until ctx ends or over is closed.
func (r *round) wait(ctx context.Context, over <-chan struct{}) error {
	select {
	case <-r.done:
		return r.err
	case <-over:
		return errStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

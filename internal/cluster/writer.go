package cluster

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"
	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

const (
	maxCalls = 512 // functions in one entry
	// longestEntry is how long functions run before the batch takes no further one: what they
	// wrote should not wait for others for long.
	longestEntry = 20 * time.Millisecond
	// fullEntry is the size in bytes at which a batch takes no further function. The
	// last function may take the entry beyond it; entries are meant to stay below 1
	// MiB.
	fullEntry = 768 << 10
	maxEntry  = 16 << 20
	// maxInFlight is how many entries may be proposed but not applied: one is
	// written to disk while the next is prepared.
	maxInFlight = 2
)

// writer is the only way to change the state, for one term of leadership. It
// takes all waiting functions, runs them one after another on the newest state,
// and proposes what they wrote as one entry. Each caller gets its result when the
// state that the result depends on is applied.
//
// With one client, a function's changes are proposed the moment it arrives. Under
// load, the functions that arrive while two entries are in flight form the next
// one.
type writer struct {
	term    uint64
	machine *fsm.Machine
	ids     fsm.IDs
	now     func() autoscaling.Time
	propose func(entry []byte) raft.ApplyFuture
	tell    func()          // sends the followers a message with what is committed; any goroutine may call it
	join    func() *round   // a round of leader verification that has not started
	muted   <-chan struct{} // closed when the node mutes: the outcome of entries in flight is then unknown
	metrics *metrics
	log     hclog.Logger

	checkEvery time.Duration       // how often watch checks for progress
	abandoned  func(stuckFunction) // called by watch

	queue   *queue
	batched *semaphore.Weighted // of maxBatched
	slots   chan struct{}       // one in it for each entry in flight
	// broken reports that an entry was not applied. Everything prepared on top of it
	// is void.
	broken     atomic.Bool
	threadTime time.Duration // CPU time of the thread when it was last read
	// running is held while functions run. A caller that gives up while its function
	// runs waits for it, because the function may still write to the caller's
	// variables.
	running chan struct{} // capacity 1
	// current is the call whose function runs. Whoever takes it out owns open, running and
	// a slot: the goroutine of the function when that returns, or else watch.
	current atomic.Pointer[call]
	open    *entry // of the functions that have run in this batch
}

// entry is a batch in progress: proposed or, if nothing was written, waiting for
// a verification.
type entry struct {
	calls    []*call
	future   raft.ApplyFuture
	round    *round
	err      error // it could not be proposed
	proposed time.Time
	barrier  bool // see fsm.Batch.IsBarrier
}

// do runs fn and returns its result when that is final. fn waits in the given line.
func (w *writer) do(ctx context.Context, in line, fn func(*fsm.Tx) error) error {
	c := &call{fn: fn, done: make(chan error, 1)}
	if err := w.admit(in, c); err != nil {
		return err
	}
	return w.result(ctx, c)
}

// doEach implements Node.DoEach. All functions are in the queue before the first result
// is awaited, so they share entries.
func (w *writer) doEach(ctx context.Context, fns []func(*fsm.Tx) error) []error {
	size := int64(min(len(fns), maxBatched))
	if w.batched.Acquire(ctx, size) != nil {
		return slices.Repeat([]error{gaveUp(ctx)}, len(fns))
	}
	defer w.batched.Release(size)
	calls, errs := make([]call, len(fns)), make([]error, len(fns))
	for i, fn := range fns {
		calls[i].fn, calls[i].done = fn, make(chan error, 1)
		errs[i] = w.admit(batches, &calls[i])
	}
	for i := range calls {
		if errs[i] == nil {
			errs[i] = w.result(ctx, &calls[i])
		}
	}
	return errs
}

func (w *writer) admit(in line, c *call) error {
	err := w.queue.put(in, c)
	if err != nil {
		w.metrics.refused.Inc()
	}
	return err
}

// result waits for the result of a call in the queue. If ctx ends first, the function has
// ended, was abandoned, or never runs.
func (w *writer) result(ctx context.Context, c *call) error {
	select {
	case err := <-c.done:
		return err
	case <-ctx.Done():
	}
	if c.taken.CompareAndSwap(false, true) {
		return gaveUp(ctx)
	}
	w.running <- struct{}{} // only to wait: the function runs under it
	<-w.running
	select {
	case err := <-c.done:
		return err
	default:
		return outcomeUnknown()
	}
}

// gaveUp is the error of a caller whose function never runs, since ctx has ended.
func gaveUp(ctx context.Context) error {
	return fmt.Errorf("wait for the writer: %w", context.Cause(ctx))
}

// run writes until stop is closed. When it returns, the callers of everything
// that it proposed have their results. Functions that still wait stay in the
// queue, for another run or for close.
func (w *writer) run(stop <-chan struct{}) {
	proposed := make(chan *entry, maxInFlight)
	answered := make(chan struct{})
	go func() {
		defer close(answered)
		for e := range proposed {
			w.conclude(e)
		}
	}()
	defer func() {
		close(proposed)
		<-answered
		w.machine.Discard()
		w.broken.Store(false)
	}()
	for again := true; again; { // ends with stop
		again = w.watch(func() { w.loop(stop, proposed) })
	}
}

// loop prepares entries until stop is closed, or until watch has abandoned it.
func (w *writer) loop(stop <-chan struct{}, proposed chan<- *entry) {
	quiet := newReminder(w.tell)
	defer quiet.Stop()
	for {
		select {
		case w.slots <- struct{}{}: // taken first, so that functions gather while no slot is free
		case <-quiet.C:
			quiet.tell(len(w.slots))
			continue
		case <-stop:
			return
		}
		var first *call
		select {
		case first = <-w.queue.lines[requests]:
		case first = <-w.queue.lines[batches]:
		case first = <-w.queue.lines[background]:
		case <-quiet.C:
			<-w.slots
			quiet.tell(len(w.slots))
			continue
		case <-stop:
			<-w.slots
			return
		}
		w.queue.gather()
		if w.broken.Load() {
			w.recover()
		}
		w.running <- struct{}{}
		e := w.prepare(first)
		if e == nil {
			return
		}
		<-w.running
		proposed <- e
		if e.future != nil {
			quiet.proposed()
		}
		if e.barrier {
			w.drain()
		}
	}
}

// recover waits until nothing is in flight and returns to the applied state. The
// caller holds one slot.
func (w *writer) recover() {
	for range maxInFlight - 1 {
		w.slots <- struct{}{}
	}
	w.machine.Discard()
	w.broken.Store(false)
	for range maxInFlight - 1 {
		<-w.slots
	}
}

// drain waits until nothing is in flight. What is written after time was set must
// take its time from the state that has the setting, and after the state was replaced
// it must be based on the new one.
func (w *writer) drain() {
	for range maxInFlight {
		w.slots <- struct{}{}
	}
	for range maxInFlight {
		<-w.slots
	}
}

// prepare runs the waiting functions and proposes what they wrote. It returns nil if one of
// them was abandoned.
func (w *writer) prepare(first *call) *entry {
	runtime.LockOSThread() // its CPU time is that of the functions
	defer runtime.UnlockOSThread()
	w.threadTime = threadTime()
	e := &entry{}
	w.open = e
	b, began := w.machine.Begin(w.term, w.now(), w.ids), time.Now()
	for c := first; c != nil; c = w.another(len(e.calls), b.Size(), began) {
		if !c.taken.CompareAndSwap(false, true) {
			continue // its caller gave up
		}
		w.current.Store(c)
		called := time.Now()
		c.err = w.call(b, c.fn)
		if !w.current.CompareAndSwap(c, nil) {
			return nil
		}
		took := time.Since(called)
		w.metrics.function.Observe(took.Seconds())
		w.metrics.functionCPU.Observe(w.worked(took).Seconds())
		e.calls = append(e.calls, c)
		if b.IsBarrier() {
			break // later functions need the state that this entry makes
		}
	}
	e.proposed, e.barrier = time.Now(), b.IsBarrier()
	if b.Empty() {
		e.round = w.join()
		return e
	}
	data, err := b.Seal()
	if err != nil {
		e.err = fmt.Errorf("encode an entry: %w", err)
		return e
	}
	w.metrics.entrySize.Observe(float64(len(data)))
	w.metrics.entryCalls.Observe(float64(len(e.calls)))
	e.future = w.propose(data)
	return e
}

// another returns the next waiting function if the batch has room for it, else
// nil.
func (w *writer) another(calls, size int, began time.Time) *call {
	if calls >= maxCalls || size >= fullEntry || time.Since(began) >= longestEntry {
		return nil
	}
	return w.queue.next()
}

// call runs one function. A function that panics has no effect, like one that
// returns an error, and the batch continues.
func (w *writer) call(b *fsm.Batch, fn func(*fsm.Tx) error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			w.log.Error("a writer function panicked", "error", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	before := b.Size()
	return b.Run(func(tx *fsm.Tx) error {
		if err := fn(tx); err != nil {
			return err
		}
		if size := b.Size() - before; size > maxEntry {
			return autoscaling.Errorf(autoscaling.LimitExceeded, "the change is too large: %d bytes", size)
		}
		return nil
	})
}

// longFunction is the time from which the CPU time of a function is measured. To read it costs a
// tenth of what most functions take.
const longFunction = 100 * time.Microsecond

// worked returns the CPU time of a function that took this long, or a little more than it.
func (w *writer) worked(took time.Duration) time.Duration {
	if took < longFunction {
		return took
	}
	before := w.threadTime
	w.threadTime = threadTime()
	return min(took, w.threadTime-before)
}

// threadTime returns the CPU time that this thread has used.
func threadTime() time.Duration {
	var used unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &used) // fails only without such a clock
	return time.Duration(used.Nano())
}

// conclude waits until an entry is done and sends its callers their results.
func (w *writer) conclude(e *entry) {
	err := w.await(e)
	if err == nil {
		w.metrics.commit.Observe(time.Since(e.proposed).Seconds())
	} else if e.round == nil || !errors.Is(err, raft.ErrNotLeader) {
		w.log.Warn("an entry was not applied", "error", err, "functions", len(e.calls))
	}
	for _, c := range e.calls {
		c.done <- c.outcome(err)
	}
	<-w.slots
}

func (w *writer) await(e *entry) error {
	err := e.err
	switch {
	case err != nil:
	case e.round != nil:
		select {
		case <-e.round.done:
		case <-w.muted:
			return errStopped
		}
		if err = e.round.err; err == nil && w.broken.Load() {
			err = errSkipped // the state that it depends on was not applied
		}
		return err
	default:
		if err = await(e.future, w.muted); err == nil {
			err = applied(e.future.Response())
		} else if err == errStopped {
			err = errMuted
		}
	}
	if err != nil {
		w.broken.Store(true)
	}
	return err
}

// applied returns the error in the state machine's response, if there is one.
func applied(response any) error {
	switch r := response.(type) {
	case fsm.Result:
		if r.Skipped {
			return errSkipped
		}
		return r.Err
	case error:
		return r
	default:
		return fmt.Errorf("the state machine answered %T", response)
	}
}

// outcome returns the caller's result, given the error of the entry.
func (c *call) outcome(err error) error {
	switch {
	case err == nil:
		return c.err
	case c.err != nil || nothingWritten(err):
		return notLeading()
	default:
		return outcomeUnknown()
	}
}

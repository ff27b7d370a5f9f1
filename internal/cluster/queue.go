package cluster

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

const (
	// maxQueue is how many functions may wait in a line. Further ones are refused.
	maxQueue = 8192
	// maxBatched is how many functions of batches may wait. Further batches wait for room.
	maxBatched = maxQueue / 2
)

// call is one function with the channel on which its caller waits.
type call struct {
	fn    func(*fsm.Tx) error
	taken atomic.Bool // by the writer, to run it, or by its caller, to give up
	done  chan error  // capacity 1
	err   error       // the function's own
}

// line is a line of the queue.
type line int

const (
	requests   line = iota // single changes
	batches                // the changes of batches
	background             // what the leader does by itself
	lineCount
)

// queue has the functions that wait for the writer. Its lines take turns: a request waits
// neither for a batch nor for what the resize of a large group leads to.
type queue struct {
	lines   [lineCount]chan *call
	last    line // had the last turn; used by the writer's goroutine
	crowded int  // for how many more entries gather expects several requests; likewise

	admission sync.RWMutex
	closed    bool
}

func newQueue() *queue {
	q := &queue{}
	for n := range q.lines {
		q.lines[n] = make(chan *call, maxQueue)
	}
	return q
}

func (q *queue) put(in line, c *call) error {
	q.admission.RLock()
	defer q.admission.RUnlock()
	if q.closed {
		return notLeading()
	}
	select {
	case q.lines[in] <- c:
		return nil
	default:
		err := autoscaling.Errorf(autoscaling.LimitExceeded, "busy: %d changes are waiting to be written", maxQueue)
		err.RetryAfter = retrySoon
		return err
	}
}

const (
	enoughGathered = 32 // requests: an entry costs as much CPU time as about ten of them
	gatherRounds   = 4
	crowdedEntries = 4
)

// gather yields, so that ready goroutines can queue their requests. The first request of a
// burst wakes the writer, and would otherwise get an entry of its own. gather waits for no timer,
// and does nothing for a single client.
func (q *queue) gather() {
	line := q.lines[requests]
	for round := 0; q.crowded > 0 && round < gatherRounds && len(line) < enoughGathered; round++ {
		waiting := len(line)
		if runtime.Gosched(); len(line) == waiting {
			break
		}
	}
	if q.crowded = max(0, q.crowded-1); len(line) > 0 {
		q.crowded = crowdedEntries
	}
}

// next returns the first function of the next line that has one, or nil if none waits.
func (q *queue) next() *call {
	for range q.lines {
		q.last = (q.last + 1) % lineCount
		select {
		case c := <-q.lines[q.last]:
			return c
		default:
		}
	}
	return nil
}

// close refuses the functions that wait and all later ones.
func (q *queue) close() {
	q.admission.Lock()
	q.closed = true
	q.admission.Unlock()
	for c := q.next(); c != nil; c = q.next() {
		if c.taken.CompareAndSwap(false, true) {
			c.done <- notLeading()
		}
	}
}

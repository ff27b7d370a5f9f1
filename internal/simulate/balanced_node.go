package simulate

import (
	"time"

	"github.com/asctl/as/internal/autoscaling/overload"
)

const (
	// roundTrip is the time of a wait test at a free worker.
	roundTrip = 200 * time.Microsecond
	// maxWaiting stands for a node's budget of memory. Beyond it, the oldest request fails.
	maxWaiting = 100_000
	// longWait is providers.LongWait.
	longWait = 3 * time.Second
)

// balancer is the built-in balancer of one node. It decides with package overload, and knows only its own requests.
type balancer struct {
	queue          *balancedQueue
	sendsToWitness bool
	targets        []*target
	turn           int
	waiting        []time.Duration // when each request arrived, the oldest first
	order          overload.Order
}

// target is what a balancer knows about an instance.
type target struct {
	balancer *balancer
	instance *instance
	open     int
	limit    overload.Limit
	// silentSince is the time of its last response or wait test, or of the first request after that.
	silentSince time.Duration

	isTested  bool
	test      overload.WaitTest
	testBegan time.Duration
	nextTest  time.Duration
}

// request is one that a target has.
type request struct {
	arrived, sent time.Duration
	isAlone       bool // on the witness
}

func (b *balancer) admit(i *instance) {
	limit := overload.Limit{}.After(overload.WaitTest{Took: roundTrip})
	b.targets = append(b.targets, &target{balancer: b, instance: i, limit: limit})
}

func (b *balancer) clock() time.Time { return time.Unix(0, 0).Add(b.queue.now) }

// receive takes a request that arrives now.
func (b *balancer) receive() {
	if len(b.waiting) == 0 {
		if t := b.pick(); t != nil {
			b.send(t, b.queue.now)
			return
		}
	}
	b.waiting = append(b.waiting, b.queue.now)
	b.dispatch()
}

// dispatch sends waiting requests until all targets are full.
func (b *balancer) dispatch() {
	b.dropAbandoned()
	for len(b.waiting) > 0 {
		t := b.pick()
		if t == nil {
			return
		}
		b.send(t, b.takeNext())
	}
}

// takeNext removes the request whose turn it is from the queue, and returns when it arrived.
func (b *balancer) takeNext() (arrived time.Duration) {
	q := b.queue
	arrived = b.waiting[0]
	if b.order.NewestIsNext(b.clock(), q.now-arrived) {
		arrived = b.waiting[len(b.waiting)-1]
		b.waiting = b.waiting[:len(b.waiting)-1]
	} else {
		b.waiting = b.waiting[1:]
	}
	b.order.Served()
	b.order.Waited(b.clock(), q.now-arrived)
	if q.now-arrived >= longWait {
		q.traffic.LongWaits++
	}
	return arrived
}

// dropAbandoned removes the requests whose clients have given up, and those that nothing could serve or hold.
func (b *balancer) dropAbandoned() {
	q := b.queue
	for len(b.waiting) > 0 {
		wait := min(q.now-b.waiting[0], q.clientTimeout)
		switch {
		case len(b.targets) == 0:
		case wait == q.clientTimeout:
			b.order.Waited(b.clock(), wait)
			b.order.Left(b.clock(), wait)
			q.traffic.LongWaits++
		case len(b.waiting) > maxWaiting:
			q.traffic.LongWaits++
		default:
			return
		}
		b.waiting = b.waiting[1:]
		q.score.addUnsent()
	}
}

// pick returns the target with the fewest open requests, or nil if all are full. The next target in turn wins a tie. It
// tests the full targets that it would have preferred.
func (b *balancer) pick() (best *target) {
	n := b.turn
	for range b.targets {
		n++
		if n >= len(b.targets) {
			n = 0
		}
		t := b.targets[n]
		takesOwnTurn := b.sendsToWitness && t.open == 0 && best == nil
		switch {
		case b.isWitness(t) && !takesOwnTurn:
		case best != nil && t.load() >= best.load():
		case t.open >= t.limit.Requests, t.isOverdue():
			b.beginTest(t)
		default:
			if best == nil {
				b.turn = n
			}
			best = t
			if t.open == 0 {
				return best
			}
		}
	}
	return best
}

func (t *target) load() float64 { return overload.Load(int32(t.open), 1) }

func (t *target) isOverdue() bool {
	q := t.balancer.queue
	return t.open > 0 && q.now-t.silentSince > overload.OverdueAfter(q.options.ServiceTime)
}

// isWitness reports whether the target gets one request at a time, from one balancer.
func (b *balancer) isWitness(t *target) bool {
	return b.queue.hasWitness && t.instance.index == 0 && len(b.targets) > 1
}

func (b *balancer) send(t *target, arrived time.Duration) {
	q := b.queue
	if q.lacksConnection(t.instance) {
		t.instance.errors++
		q.score.addResponse(t.instance.index, request{arrived: arrived, sent: q.now}, q.now, false)
		return
	}
	if t.open == 0 {
		t.silentSince = q.now
	}
	t.open++
	r := request{arrived: arrived, sent: q.now, isAlone: b.isWitness(t)}
	q.events.push(event{at: q.work(t.instance), kind: responded, target: t, request: r})
}

// respond ends a request. One whose client has left has kept its place until now.
func (b *balancer) respond(t *target, r request) {
	q := b.queue
	t.open--
	if r.sent <= t.testBegan {
		t.test.StillOpen--
	}
	t.silentSince = q.now
	t.instance.good++
	q.traffic.Completed++
	isServed := q.now-r.arrived <= q.clientTimeout
	if !isServed {
		b.order.Left(b.clock(), r.sent-r.arrived)
	}
	q.score.addResponse(t.instance.index, r, q.now, isServed)
}

// beginTest starts a wait test, which ends when a worker has finished what came before it.
func (b *balancer) beginTest(t *target) {
	q := b.queue
	if t.isTested || q.now < t.nextTest {
		return
	}
	took := max(t.instance.free[0]-q.now, 0) + roundTrip
	t.isTested = true
	t.testBegan = q.now
	t.test = overload.WaitTest{Open: t.open, StillOpen: t.open, Took: took}
	if took > overload.SlowTest {
		q.events.push(event{at: q.now + overload.SlowTest, kind: testStalled, target: t})
	}
	q.events.push(event{at: q.now + took, kind: testEnded, target: t})
}

func (t *target) endTest(now time.Duration) {
	before := t.limit.Requests
	t.isTested = false
	t.silentSince = now
	t.limit = t.limit.After(t.test)
	if t.limit.Requests <= before {
		t.nextTest = now + overload.TestPause
	}
}

package overload

import "time"

const (
	// BeaconTime is how soon a client closes that does not want a response. Its request is still delivered. Programs
	// that use libcurl, as WordPress does for its cron, close just after one second.
	BeaconTime = 1250 * time.Millisecond

	// staleWait is the wait of the oldest request from which the newest goes first.
	staleWait = time.Second
	// Requests that have waited for starvedWait get one of starvedTurns turns.
	starvedWait  = 30 * time.Second
	starvedTurns = 4
	// Clients give up if at least fewestLeft have left, and at least one in leftOneIn of those that waited long.
	fewestLeft = 5
	leftOneIn  = 10
)

// Order decides which request of a queue goes next. That is the oldest, unless clients give up: then the oldest would be
// answered just as its client leaves, and the newest is the one that can still be served.
type Order struct {
	waited Recent // requests that left the queue after more than BeaconTime
	left   Recent // those of them that lost their clients
	turns  int
}

// Waited records that a request has left the queue, for whatever reason.
func (o *Order) Waited(now time.Time, wait time.Duration) {
	if wait > BeaconTime {
		o.waited.Add(now, 1)
	}
}

// Left records that the client of a request has left, in the queue or before the target's response. wait is the
// request's time in the queue.
func (o *Order) Left(now time.Time, wait time.Duration) {
	if wait > BeaconTime {
		o.left.Add(now, 1)
	}
}

// ClientsGiveUp reports whether the wait is longer than clients accept.
func (o *Order) ClientsGiveUp(now time.Time) bool {
	left := o.left.Sum(now, Memory)
	return left >= fewestLeft && left*leftOneIn >= o.waited.Sum(now, Memory)
}

// NewestIsNext reports whether the next turn is the newest request's. oldest is the wait of the oldest one.
func (o *Order) NewestIsNext(now time.Time, oldest time.Duration) bool {
	isTurnOfStarved := oldest >= starvedWait && o.turns%starvedTurns == 0
	return oldest >= staleWait && !isTurnOfStarved && o.ClientsGiveUp(now)
}

// Served records that a request of the queue has got a target.
func (o *Order) Served() { o.turns++ }

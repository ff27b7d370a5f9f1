package simulate

import (
	"math/rand/v2"
	"time"

	"github.com/asctl/as/internal/autoscaling/scaling"
)

// balancerCount is the number of nodes of a usual cluster.
const balancerCount = 3

// balancedQueue serves single requests. They arrive at random, each at any of the balancers, and need a worker of
// an instance for an exponentially distributed time. All times count from the start of the run.
type balancedQueue struct {
	options QueueOptions
	random  *rand.Rand
	now     time.Duration
	events  events

	balancers    [balancerCount]balancer
	hasWitness   bool          // it is the first instance
	databaseFree time.Duration // when a saturated database has answered all that it was asked

	clientTimeout time.Duration
	traffic       scaling.Traffic           // the counts since the last sample
	instances     []scaling.InstanceTraffic // of the last sample
	score         requestScore
}

func newBalancedQueue(w *Workload, c Candidate) *balancedQueue {
	o := w.options.Queue
	q := &balancedQueue{options: o, random: rand.New(rand.NewPCG(1, 1))}
	q.score.latency = o.Latency
	q.score.minutes.allowance = 1 - o.Percentile/100
	for _, r := range c.latencyRules() {
		q.score.objective = r.Latency().Objective
	}
	q.clientTimeout = o.clientTimeout(q.score.objective)
	for n := range q.balancers {
		q.balancers[n] = balancer{queue: q, sendsToWitness: n == 0}
	}
	return q
}

func (q *balancedQueue) size() int { return len(q.balancers[0].targets) }

// resize adds instances, or removes the newest. Those finish the requests that they have.
func (q *balancedQueue) resize(serving int) {
	for q.size() < serving {
		added := &instance{index: q.size(), since: q.now, free: make([]time.Duration, q.options.Workers)}
		for n := range q.balancers {
			q.balancers[n].admit(added)
		}
	}
	for n := range q.balancers {
		b := &q.balancers[n]
		b.targets = b.targets[:serving]
		b.dispatch()
	}
}

// serveUntil lets requests arrive at the rate of the load until the end, and returns how many did.
func (q *balancedQueue) serveUntil(end time.Duration, load float64) (arrivals float64) {
	meanGap := float64(time.Second) / (load * q.options.Throughput())
	for isKnown(load) && load > 0 { // ends, since the gaps add up
		gap := q.draw(meanGap)
		if gap >= float64(end-q.now) {
			break
		}
		q.advance(q.now + time.Duration(gap+0.5))
		q.balancers[q.random.Uint64()%balancerCount].receive()
		arrivals++
	}
	q.advance(end)
	for n := range q.balancers {
		q.balancers[n].dropAbandoned()
	}
	q.traffic.Arrivals += arrivals
	return arrivals
}

// draw returns an exponentially distributed number. The conversion forbids a fused multiply-add.
func (q *balancedQueue) draw(mean float64) float64 { return float64(mean * q.random.ExpFloat64()) }

// advance carries out the events up to a time.
func (q *balancedQueue) advance(to time.Duration) {
	for len(q.events) > 0 && q.events[0].at <= to {
		e := q.events.pop()
		q.now = e.at
		b := e.target.balancer
		switch e.kind {
		case responded:
			b.respond(e.target, e.request)
		case testStalled:
			e.target.limit = e.target.limit.Stalled()
		case testEnded:
			e.target.endTest(q.now)
		}
		b.dispatch()
	}
	q.now = to
}

// instance is a server whose workers take connections in order, and do not notice that a client has left.
type instance struct {
	index int
	free  []time.Duration // when its workers have finished all that it was sent, in ascending order

	since        time.Duration // when it entered service
	good, errors float64       // its responses since the last sample
}

// lacksConnection reports whether the next request of an instance meets a worker that the database has refused.
func (q *balancedQueue) lacksConnection(i *instance) bool {
	o := &q.options
	connected := o.MaxConnections - i.index*o.Workers
	return o.MaxConnections > 0 && connected < o.Workers && q.random.IntN(o.Workers) >= connected
}

// work sends a request to an instance, and returns when it responds.
func (q *balancedQueue) work(i *instance) (done time.Duration) {
	begin := max(q.now, i.free[0])
	done = begin + time.Duration(q.draw(float64(q.options.ServiceTime)))
	if s := &q.options.Slowdown; s.lastsAt(begin) {
		done += s.Delay
		if s.Throughput > 0 {
			q.databaseFree = max(q.databaseFree, q.now) + time.Duration(float64(time.Second)/s.Throughput)
			done = max(done, q.databaseFree)
		}
	}
	n := 1
	for ; n < len(i.free) && i.free[n] < done; n++ {
		i.free[n-1] = i.free[n]
	}
	i.free[n-1] = done
	return done
}

// takeTraffic returns what the balancers have counted in the span that ends now.
func (q *balancedQueue) takeTraffic(span time.Duration) scaling.Traffic {
	t := q.traffic
	q.traffic = scaling.Traffic{}
	t.Span = span
	t.Serving = float64(q.size())
	t.CountsInstances = true
	q.instances = q.instances[:0]
	for _, target := range q.balancers[0].targets {
		i := target.instance
		q.instances = append(q.instances, scaling.InstanceTraffic{Age: q.now - i.since, Capacity: 1, Good: i.good, Errors: i.errors})
		i.good = 0
		i.errors = 0
	}
	t.Instances = q.instances
	for n := range q.balancers {
		if waiting := q.balancers[n].waiting; len(waiting) > 0 {
			t.Queued += float64(len(waiting))
			t.Oldest = max(t.Oldest, q.now-waiting[0])
		}
	}
	return t
}

package simulate

import (
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/asctl/as/internal/autoscaling/scaling"
)

// A request fails, and takes no worker, if it would wait both leastPatience seconds and twice the objective.
const leastPatience = 10

// queue serves single requests. They arrive at random, go to the instances in turn, and need a worker for an
// exponentially distributed time, so one instance is an M/M/c queue. Times are seconds since the start.
type queue struct {
	workload *Workload
	random   *rand.Rand
	// free has, for each serving instance, when its workers are free, in ascending order.
	free [][]float64
	turn int

	service, latency float64           // as in QueueOptions
	objective        float64           // of the latency rule
	hasWitness       bool              // it is the first instance
	responses        scaling.Responses // since the latency rule last took them
	score            slowMinutes
}

func newQueue(w *Workload, c Candidate) *queue {
	o := w.options.Queue
	q := &queue{
		workload: w, random: rand.New(rand.NewPCG(1, 1)),
		service: o.ServiceTime.Seconds(), latency: o.Latency.Seconds(),
		score: slowMinutes{allowance: 1 - o.Percentile/100},
	}
	for _, r := range c.latencyRules() {
		q.objective = r.Latency().Objective.Seconds()
	}
	return q
}

// serve runs step k, and returns the load that has arrived.
func (q *queue) serve(k int, load float64, serving int) float64 {
	w, o := q.workload, &q.workload.options.Queue
	for len(q.free) < serving {
		q.free = append(q.free, make([]float64, o.Workers))
	}
	q.free = q.free[:serving]
	if !isKnown(load) {
		return load
	}
	start, gap := float64(float64(k)*w.Step.Seconds()), 1/(load*o.Throughput())
	end, delay := start+w.Step.Seconds(), o.Slowdown.delayAt(start)
	q.hasWitness = q.hasWitness && serving > 1
	tallies := make([]scaling.Tally, max(serving, 1))
	var all scaling.Tally
	for now := start + q.draw(gap); now < end; now += q.draw(gap) {
		n := q.pick(now)
		took, isServed := q.work(n, now, delay)
		count(&tallies[n], took > q.objective, isServed)
		count(&all, took > q.latency, isServed)
	}
	if q.objective > 0 {
		q.report(tallies)
	}
	if k >= w.SkipSteps {
		q.score.add(w.Step, all)
	}
	return all.Requests / w.Step.Seconds() / o.Throughput()
}

// draw returns an exponentially distributed time. The conversion forbids a fused multiply-add.
func (q *queue) draw(mean float64) float64 { return float64(mean * q.random.ExpFloat64()) }

// pick returns the next instance, and passes over a busy witness.
func (q *queue) pick(now float64) int {
	if q.turn++; q.turn >= len(q.free) {
		q.turn = 0
	}
	if q.hasWitness && q.turn == 0 && slices.Max(q.free[0]) > now {
		q.turn++
	}
	return q.turn
}

// work gives a request to instance n.
func (q *queue) work(n int, now, delay float64) (took float64, isServed bool) {
	if len(q.free) == 0 {
		return 0, false
	}
	free := q.free[n]
	if wait := free[0] - now; wait > leastPatience && wait > 2*max(q.latency, q.objective) {
		return 0, false
	}
	done, i := max(now, free[0])+q.draw(q.service)+delay, 1
	for ; i < len(free) && free[i] < done; i++ {
		free[i-1] = free[i]
	}
	free[i-1] = done
	return done - now, true
}

func count(t *scaling.Tally, isSlow, isServed bool) {
	t.Requests++
	if isSlow || !isServed {
		t.Slow++
	}
	if !isServed {
		t.Failed++
	}
}

func (q *queue) report(tallies []scaling.Tally) {
	r := &q.responses
	if r.ByInstance == nil {
		r.ByInstance = map[string]scaling.Tally{}
	}
	for n, t := range tallies {
		if id := strconv.Itoa(n); n == 0 && q.hasWitness {
			r.Witness = r.Witness.Plus(t)
		} else {
			r.ByInstance[id] = r.ByInstance[id].Plus(t)
		}
	}
}

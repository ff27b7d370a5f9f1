package simulate

import (
	"math"
	"testing"
	"time"
)

// slowShareOfMMC returns the share of requests that take more than t service times, at c workers of which a are busy.
func slowShareOfMMC(c, a, t float64) float64 {
	blocked := 1.0 // Erlang B
	for n := 1.0; n <= c; n++ {
		blocked = a * blocked / (n + a*blocked)
	}
	waits := blocked / (1 - a/c*(1-blocked)) // Erlang C
	return math.Exp(-t) * (1 + waits*(1-math.Exp(-t*(c-1-a)))/(c-1-a))
}

func servedFor(steps, workers, instances int, load float64) *queue {
	o := QueueOptions{ServiceTime: 10 * time.Millisecond, Workers: workers}
	q := newQueue(&Workload{Step: DefaultStep, options: Options{Queue: o}}, Candidate{})
	q.objective, q.hasWitness = 3*q.service, instances > 1
	for k := range steps {
		q.serve(k, load, instances)
	}
	return q
}

func TestOneInstanceIsAnMMCQueue(t *testing.T) {
	for _, workers := range []int{1, 2, 4, 16} {
		for _, load := range []float64{0.3, 0.6, 0.8} {
			got := servedFor(800/workers, workers, 1, load).responses.ByInstance["0"]
			want := slowShareOfMMC(float64(workers), load*float64(workers), 3)
			if ratio := got.Slow / got.Requests / want; !(math.Abs(ratio-1) < 0.03) {
				t.Errorf("%d workers at %v: %+v, want a share of %v", workers, load, got, want)
			}
		}
	}
}

func TestOverloadFailsTheExcessAndSparesTheWitness(t *testing.T) {
	r := servedFor(100, 2, 2, 3).responses
	if share := r.Witness.Slow / r.Witness.Requests; !(math.Abs(share-math.Exp(-3)) < 0.003) {
		t.Errorf("the witness has %+v", r.Witness)
	}
	if other := r.ByInstance["1"]; math.Abs((other.Requests-other.Failed)/1500-200) > 4 {
		t.Errorf("the other has %+v, want 200 served each second", other)
	}
}

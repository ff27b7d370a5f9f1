package simulate

import (
	"math"
	"testing"
	"time"
)

func queueOf(service time.Duration, workers, instances int) *balancedQueue {
	o := QueueOptions{ServiceTime: service, Workers: workers, Latency: 5 * service}
	q := newBalancedQueue(&Workload{options: Options{Queue: o}}, Candidate{})
	q.score.objective = 3 * service
	q.resize(instances)
	return q
}

func TestOneInstanceBehindBalancersIsAnMMCQueue(t *testing.T) {
	for _, workers := range []int{1, 2, 4, 16} {
		for _, load := range []float64{0.3, 0.6, 0.8} {
			q := queueOf(time.Millisecond, workers, 1) // so fast that the limit hardly holds a request back
			q.serveUntil(10*time.Minute/time.Duration(workers), load)
			got := q.score.takeResponses().ByInstance["0"]
			want := slowShareOfMMC(float64(workers), load*float64(workers), 3)
			if ratio := got.Slow / got.Requests / want; !(math.Abs(ratio-1) < 0.03) {
				t.Errorf("%d workers at %v: %+v, want a share of %v", workers, load, got, want)
			}
		}
	}
}

func TestBalancersFailTheExcessAndSpareTheWitness(t *testing.T) {
	q := queueOf(10*time.Millisecond, 2, 2)
	q.hasWitness = true
	q.serveUntil(1500*time.Second, 3)
	r := q.score.takeResponses()
	if share := r.Witness.Slow / r.Witness.Requests; !(math.Abs(share-math.Exp(-3)) < 0.003) {
		t.Errorf("the witness has %+v", r.Witness)
	}
	if other := r.ByInstance["1"]; math.Abs((other.Requests-other.Failed)/1500-200) > 4 {
		t.Errorf("the other has %+v, want 200 served each second", other)
	}
}

func TestSixInstancesKeepP95WithinFiveServiceTimesAtHighUtilization(t *testing.T) {
	for workers, utilization := range map[int]float64{1: 0.68, 2: 0.87, 4: 0.94} {
		for _, service := range []time.Duration{20 * time.Millisecond, time.Second} {
			q := queueOf(service, workers, 6)
			q.serveUntil(100_000*service/time.Duration(workers), 6*utilization)
			if all := q.score.step; all.Slow > 0.05*all.Requests {
				t.Errorf("%d workers of %s at %v: %.2f %% are slow", workers, service, utilization, 100*all.Slow/all.Requests)
			}
		}
	}
}

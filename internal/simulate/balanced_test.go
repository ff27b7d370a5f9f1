package simulate_test

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/simulate"
)

const stepsPerMinute = int(time.Minute / simulate.DefaultStep)

// withWorkers returns instances that complete 5 requests/s for each worker, and clients that wait 5 s.
func withWorkers(workers int) simulate.Options {
	o := plain
	o.Queue = simulate.QueueOptions{
		ServiceTime: 200 * time.Millisecond, Workers: workers, Latency: time.Second, Percentile: 95,
		Balanced: true, ClientTimeout: 5 * time.Second,
	}
	return o
}

func TestAFixedGroupAtTwiceItsCapacityServesNearlyHalf(t *testing.T) {
	c := candidateOf()
	c.Group.Desired = 2
	for _, workers := range []int{1, 4, 32} {
		if r := mustRun(t, traceOf(16, 4), c, withWorkers(workers)); *r.FailedPercent < 47 || *r.FailedPercent > 55 {
			t.Errorf("%d workers: %.1f %% failed", workers, *r.FailedPercent)
		}
	}
}

func TestPatientClientsSitOutABurst(t *testing.T) {
	c := candidateOf()
	c.Group.Desired = 2
	o := withWorkers(4)
	o.Queue.ClientTimeout = time.Minute
	if r := mustRun(t, traceOf(4, 1, 1, 5, 12, 1), c, o); *r.FailedPercent > 0 || *r.SlowMinutesPercent == 0 {
		t.Errorf("%v %% failed, and %v %% of the minutes were slow", *r.FailedPercent, *r.SlowMinutesPercent)
	}
}

func TestRequestsFailWithoutAnInstance(t *testing.T) {
	c := candidateOf()
	c.Group.Min = 0
	c.Group.Desired = 0
	if r := mustRun(t, traceOf(4, 1), c, withWorkers(1)); *r.FailedPercent != 100 {
		t.Errorf("%v %% failed", *r.FailedPercent)
	}
}

func TestATenfoldLoadIsSizedFromTheQueueInOneStep(t *testing.T) {
	const before = 10 * stepsPerMinute
	o := withWorkers(1)
	o.Skip = 10 * time.Minute
	r := mustRun(t, traceOf(float64(before), 1, 16, 10), candidateOf(trackingRule(cpu, 80, false)), o)
	t.Logf("%.1f %% failed with %s", *r.FailedPercent, changesOf(r.Series.Desired))
	if r.Series.Desired[before] < 10 || r.MaxSize > 20 || *r.FailedPercent > 20 {
		t.Error("want 10 to 20 instances after one step, and at most 20 % failed")
	}
}

func TestASaturatedDatabaseDoesNotKeepAGroupLarge(t *testing.T) {
	const size, load, from = 9, 7, 10 * stepsPerMinute
	c := candidateOf(trackingRule(cpu, 90, false))
	c.Group.Min = size
	for _, workers := range []int{1, 4} {
		for _, share := range []float64{0.3, 0.6, 0.9} { // of the requests, that the database can answer
			o := withWorkers(workers)
			o.Queue.Slowdown = simulate.Slowdown{From: 10 * time.Minute, Until: time.Hour, Throughput: share * load * o.Queue.Throughput()}
			sizes := mustRun(t, traceOf(float64(from+10*stepsPerMinute), load), c, o).Series.Desired
			t.Logf("%d workers, a database for %v of the load: %s", workers, share, changesOf(sizes))
			if slices.Max(sizes) > 18 || slices.Max(sizes[from+5*stepsPerMinute:]) > 10 {
				t.Error("want at most 18 instances, and 10 after five minutes")
			}
		}
	}
}

func TestARunWithBalancersRepeatsAcrossGapsAndSilence(t *testing.T) {
	o := withWorkers(2)
	o.Series = false
	c := candidateOf(trackingRule(cpu, 80, false))
	trace := traceOf(40, 2, 10, gap, 30, 0, 30, 1e-300, 40, 5)
	if a, b := mustRun(t, trace, c, o), mustRun(t, trace, c, o); !reflect.DeepEqual(a, b) {
		t.Errorf("%+v, then %+v", a, b)
	}
}

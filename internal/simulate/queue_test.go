package simulate_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

func withQueue(objective time.Duration) (simulate.Candidate, simulate.Options) {
	o := plain
	o.Queue = simulate.QueueOptions{ServiceTime: 100 * time.Millisecond, Workers: 2, Latency: objective, Percentile: 95}
	rule := &autoscaling.Rule{Meta: autoscaling.Meta{ID: "fast"}, TargetTracking: autoscaling.NewLatencyRule(objective)}
	return candidateOf(rule), o
}

func TestALatencyRuleMeetsItsObjectiveTenMinutesAfterStartingWithOneInstance(t *testing.T) {
	c, o := withQueue(500 * time.Millisecond)
	o.Skip = 10 * time.Minute
	for _, load := range []float64{2, 4, 8} {
		r := mustRun(t, traceOf(1, 0.5, 79, load), c, o)
		if *r.SlowMinutesPercent > 10 || float64(r.MaxSize) > 2*load+2 {
			t.Errorf("load %v: %v %% slow minutes with %s", load, *r.SlowMinutesPercent, changesOf(r.Series.Desired))
		}
	}
}

func TestAnObjectiveNearTheIdleLatencyDoesNotRunAway(t *testing.T) {
	for _, ms := range []int{50, 280, 300, 320} {
		c, o := withQueue(time.Duration(ms) * time.Millisecond)
		if r := mustRun(t, traceOf(1200, 3), c, o); r.MaxSize > 9 {
			t.Errorf("%d ms: %s", ms, changesOf(r.Series.Desired))
		}
	}
}

func TestARunWithAQueueRepeatsAcrossGapsAndSilence(t *testing.T) {
	c, o := withQueue(500 * time.Millisecond)
	o.Series = false
	trace := traceOf(40, 2, 10, gap, 60, 0, 40, 5)
	if a, b := mustRun(t, trace, c, o), mustRun(t, trace, c, o); !reflect.DeepEqual(a, b) {
		t.Errorf("%+v, then %+v", a, b)
	}
}

package simulate_test

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/simulate"
)

func TestALatencyRuleMeetsItsObjectiveBehindBalancers(t *testing.T) {
	c, o := withQueue(500 * time.Millisecond)
	o.Queue.Balanced = true
	o.Skip = 10 * time.Minute
	for _, load := range []float64{2, 4, 8} {
		r := mustRun(t, traceOf(1, 0.5, 79, load), c, o)
		if *r.SlowMinutesPercent > 10 || float64(r.Series.Desired[79]) > 2*load+2 {
			t.Errorf("load %v: %v %% slow minutes with %s", load, *r.SlowMinutesPercent, changesOf(r.Series.Desired))
		}
	}
}

func TestALatencyRuleDoesNotGrowForADependencyThatIsSlowerThanItsObjective(t *testing.T) {
	const from = 20 * stepsPerMinute
	c, o := withQueue(600 * time.Millisecond)
	o.Queue.Balanced = true
	o.Queue.Slowdown = simulate.Slowdown{From: 20 * time.Minute, Until: 25 * time.Minute, Delay: 600 * time.Millisecond}
	sizes := mustRun(t, traceOf(float64(from+10*stepsPerMinute), 2.75), c, o).Series.Desired
	if slices.Max(sizes[from:]) > sizes[from-1]+3 {
		t.Errorf("want at most three more instances: %s", changesOf(sizes))
	}
}

func TestAnObjectiveNearTheIdleLatencyDoesNotRunAwayBehindBalancers(t *testing.T) {
	for _, ms := range []int{50, 300} {
		c, o := withQueue(time.Duration(ms) * time.Millisecond)
		o.Queue.Balanced = true
		if r := mustRun(t, traceOf(600, 3), c, o); r.MaxSize > 9 {
			t.Errorf("%d ms: %s", ms, changesOf(r.Series.Desired))
		}
	}
}

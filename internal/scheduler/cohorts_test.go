package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestCohortsCountWhatHappenedWithinTheWindow(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		var c cohorts
		var before map[poolKey]reading
		read := func(after time.Duration, requests uint64, want int64) {
			t.Helper()
			time.Sleep(after)
			counts := providers.CohortCounts{Requests: requests, Latencies: make(providers.Latencies, providers.LatencyBuckets)}
			counts.Latencies[3] = requests
			now := map[poolKey]reading{{"edge", "web"}: {time.Now(), map[string]providers.Traffic{
				"n1": {Cohorts: map[string]providers.CohortCounts{"new": counts}}, "n2": {Silent: true},
			}}}
			c.add(before, now)
			before = now
			if got := c.compare("new", "old", 0).New; got.Requests != want || (got.LatencyP90 > 0) != (want > 0) {
				t.Errorf("after a count of %d: %+v, want %d requests", requests, got, want)
			}
		}
		read(0, 1000, 0) // of unknown age
		read(time.Second, 1010, 10)
		read(30*time.Second, 5, 15) // the node has restarted
		read(31*time.Second, 5, 5)
		read(30*time.Second, 5, 0)
		read(cohortRetention, 5, 0)
		if len(c.samples) > 0 {
			t.Errorf("kept: %v", c.samples)
		}
	})
}

func TestANewLeaderKnowsTheErrorsBeforeItsTerm(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		var c cohorts
		var before map[poolKey]reading
		read := func(requests, errors uint64, wantRequests, wantErrors int64) {
			t.Helper()
			now := map[poolKey]reading{{"edge", "web"}: {time.Now(), map[string]providers.Traffic{"n1": {
				Cohorts: map[string]providers.CohortCounts{"new": {
					Requests: requests, Errors: errors, Latencies: make(providers.Latencies, providers.LatencyBuckets),
				}},
			}}}}
			c.add(before, now)
			before = now
			if got := c.totals("new"); got.Requests != wantRequests || got.Errors != wantErrors {
				t.Errorf("after %d errors of %d: %+v, want %d of %d", errors, requests, got, wantErrors, wantRequests)
			}
		}
		read(1000, 38, 1000, 38)
		before = nil // a reading has failed
		read(1000, 38, 1000, 38)
		read(1001, 39, 1001, 39)
		if got := c.compare("new", "old", 0).New; got.Requests != 1 || got.Errors != 1 {
			t.Errorf("the window has requests of unknown age: %+v", got)
		}
		time.Sleep(61 * time.Second)
		read(1001, 39, 0, 0)
	})
}

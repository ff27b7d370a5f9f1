package plan

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/test/tier"
)

func TestTotalsCountOnlyIfTheNewInstancesAloneFailed(t *testing.T) {
	tier.Long(t)
	type counts = autoscaling.CohortTraffic
	g := &autoscaling.Group{}
	g.Refresh = &autoscaling.RefreshStatus{}
	newer, older := Cohorts(g)
	for name, c := range map[string]struct {
		is, was counts
		used    bool
	}{
		"a bad canary":      {counts{Requests: 38, Errors: 38}, counts{Requests: 400}, true},
		"a common outage":   {counts{Requests: 7000, Errors: 1000}, counts{Requests: 55_000, Errors: 1000}, false},
		"no old instances":  {counts{Requests: 7000, Errors: 1000}, counts{}, false},
		"earlier successes": {counts{Requests: 100_000, Errors: 40}, counts{Requests: 400}, false},
		"a slow period":     {counts{Requests: 100, Errors: 1, LatencyP90: time.Second}, counts{Requests: 400}, false},
	} {
		outside := Outside{
			Traffic: func(string, string, time.Duration) upkeep.Traffic { return upkeep.Traffic{} },
			Totals:  func(cohort string) counts { return map[string]counts{newer: c.is, older: c.was}[cohort] },
		}
		if got := outside.refreshTraffic(g, 0); (got.New == c.is) != c.used {
			t.Errorf("%s: judged by %+v", name, got)
		}
	}
}

package judge

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func TestTotalsCountOnlyIfTheNewInstancesAloneFailed(t *testing.T) {
	type counts = autoscaling.CohortTraffic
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
		j := judgment{f: &autoscaling.RefreshStatus{}, limits: autoscaling.DefaultRollout()}
		j.Totals = autoscaling.RefreshTraffic{New: c.is, Old: c.was}
		if got := j.chooseTraffic(); (got.New == c.is) != c.used {
			t.Errorf("%s: judged by %+v", name, got)
		}
	}
}

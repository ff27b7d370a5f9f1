package scheduler

import (
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// cohorts keeps what the balancers have counted for each cohort within autoscaling.RefreshWindow. A new leader starts
// with the totals of each process, which include the time without a leader.
type cohorts struct {
	mu      sync.Mutex
	samples map[string][]cohortSample // oldest first
	seen    map[poolProcess]bool      // those whose totals were taken
}

type poolProcess struct {
	poolKey
	process string
}

// cohortSample is the increase of one process's counts between two readings.
type cohortSample struct {
	at    time.Time
	total bool // it is all that the process had counted at its first reading
	providers.CohortCounts
}

// add adds the increase between two readings of the pools, and drops what has left the window.
func (c *cohorts) add(before, now map[poolKey]reading) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.samples == nil {
		c.samples, c.seen = map[string][]cohortSample{}, map[poolProcess]bool{}
	}
	for key, r := range now {
		for process, is := range r.processes {
			was, known := before[key].processes[process]
			first, continuous := !c.seen[poolProcess{key, process}], known && !was.Silent
			afterGap := !first && !continuous
			if is.Silent || afterGap {
				continue // it is unknown when its requests were made
			}
			c.seen[poolProcess{key, process}] = true
			for name, counts := range is.Cohorts {
				if more := increase(was.Cohorts[name], counts); more.Requests+more.Errors > 0 {
					c.samples[name] = append(c.samples[name], cohortSample{r.at, first, more})
				}
			}
		}
	}
	for name, samples := range c.samples {
		c.samples[name] = slices.DeleteFunc(samples, func(s cohortSample) bool { return time.Since(s.at) > autoscaling.RefreshWindow })
		if len(c.samples[name]) == 0 {
			delete(c.samples, name)
		}
	}
}

// increase returns what was counted between two readings. Counts that have gone down have started from 0 again.
func increase(was, is providers.CohortCounts) providers.CohortCounts {
	latencies := make(providers.Latencies, providers.LatencyBuckets)
	if is.Requests < was.Requests || is.Errors < was.Errors || !latencies.Add(was.Latencies, is.Latencies) {
		return is
	}
	return providers.CohortCounts{Requests: is.Requests - was.Requests, Errors: is.Errors - was.Errors, Latencies: latencies}
}

// traffic returns the sum of a cohort's window.
func (c *cohorts) traffic(name string) autoscaling.CohortTraffic { return c.sum(name, false) }

// totals is traffic with the requests of unknown age that the first readings had.
func (c *cohorts) totals(name string) autoscaling.CohortTraffic { return c.sum(name, true) }

func (c *cohorts) sum(name string, withTotals bool) (sum autoscaling.CohortTraffic) {
	none, latencies := make(providers.Latencies, providers.LatencyBuckets), make(providers.Latencies, providers.LatencyBuckets)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.samples[name] {
		if s.total && !withTotals {
			continue
		}
		sum.Requests += int64(s.Requests)
		sum.Errors += int64(s.Errors)
		latencies.Add(none, s.Latencies)
	}
	sum.LatencyP90, _ = latencies.Quantile(0.9)
	return sum
}

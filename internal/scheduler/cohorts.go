package scheduler

import (
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	cohortRetention = 10 * time.Minute // of the last window of old instances that have left
	minBaseline     = 5                // requests from which the shares of old instances are taken
)

// cohorts keeps the last autoscaling.RefreshWindow of what the balancers have counted for each cohort.
// A new leader starts with the totals of each process, which include the time without a leader.
type cohorts struct {
	mu      sync.Mutex
	samples map[string]cohortSamples // oldest first
	seen    map[poolProcess]bool     // those whose totals were taken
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

type cohortSamples []cohortSample

// add adds the increase between two readings of the pools, and drops what has left the window.
func (c *cohorts) add(before, now map[poolKey]reading) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.samples == nil {
		c.samples, c.seen = map[string]cohortSamples{}, map[poolProcess]bool{}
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
				if more := increase(was.Cohorts[name], counts); more.Requests+more.Errors+more.ClientErrors+more.Stalled+more.Resumed > 0 {
					c.samples[name] = append(c.samples[name], cohortSample{r.at, first, more})
				}
			}
		}
	}
	for name, samples := range c.samples {
		last := samples[len(samples)-1].at
		c.samples[name] = slices.DeleteFunc(samples, func(s cohortSample) bool { return last.Sub(s.at) > autoscaling.RefreshWindow })
		if time.Since(last) > cohortRetention {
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
	more := func(was, is uint64) uint64 { return is - min(was, is) }
	return providers.CohortCounts{
		Requests: is.Requests - was.Requests, Errors: is.Errors - was.Errors, Latencies: latencies,
		ClientErrors: more(was.ClientErrors, is.ClientErrors), Stalled: more(was.Stalled, is.Stalled),
		Resumed: more(was.Resumed, is.Resumed), Abandoned: more(was.Abandoned, is.Abandoned),
	}
}

// of returns the recent traffic of the group's refresh, and its totals.
func (c *cohorts) of(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (judge.Traffic, autoscaling.RefreshTraffic) {
	newer, older := plan.Cohorts(g)
	return c.compare(newer, older, judge.WarmFor(r, g, now)), autoscaling.RefreshTraffic{New: c.totals(newer), Old: c.totals(older)}
}

// totals returns the sum of a cohort's window, with the requests of unknown age that the first readings had.
func (c *cohorts) totals(name string) autoscaling.CohortTraffic {
	c.mu.Lock()
	defer c.mu.Unlock()
	expired := func(s cohortSample) bool { return time.Since(s.at) > autoscaling.RefreshWindow }
	return trafficOf(slices.DeleteFunc(slices.Clone(c.samples[name]), expired).sum())
}

// since returns the samples of known age from a time on.
func (all cohortSamples) since(start time.Time) cohortSamples {
	return slices.DeleteFunc(slices.Clone(all), func(s cohortSample) bool { return s.total || s.at.Before(start) })
}

func (all cohortSamples) sum() providers.CohortCounts {
	none, latencies := make(providers.Latencies, providers.LatencyBuckets), make(providers.Latencies, providers.LatencyBuckets)
	sum := providers.CohortCounts{Latencies: latencies}
	for _, s := range all {
		sum.Requests += s.Requests
		sum.Errors += s.Errors
		sum.ClientErrors += s.ClientErrors
		sum.Stalled += s.Stalled
		sum.Resumed += s.Resumed
		sum.Abandoned += s.Abandoned
		latencies.Add(none, s.Latencies)
	}
	return sum
}

func trafficOf(c providers.CohortCounts) autoscaling.CohortTraffic {
	p90, _ := providers.Latencies(c.Latencies).Quantile(0.9)
	return autoscaling.CohortTraffic{Requests: int64(c.Requests), Errors: int64(c.Errors), LatencyP90: p90}
}

// compare returns the traffic of two cohorts since the new one has had any. If the old one has had none since, its last
// window stands in.
func (c *cohorts) compare(newer, older string, warmFor time.Duration) judge.Traffic {
	c.mu.Lock()
	defer c.mu.Unlock()
	is := c.samples[newer].since(time.Now().Add(-autoscaling.RefreshWindow))
	history := c.samples[older].since(time.Time{})
	was := history
	if len(is) > 0 && history.since(is[0].at).sum().Requests >= minBaseline {
		was = history.since(is[0].at)
	}
	newSum, oldSum := is.sum(), was.sum()
	t := judge.Traffic{NewShares: sharesOf(newSum), OldShares: sharesOf(oldSum), StalledFor: is.stalledFor()}
	t.New, t.Old, t.HasOldShares = trafficOf(newSum), trafficOf(oldSum), oldSum.Requests > 0
	t.Warm = trafficOf(is.since(time.Now().Add(-warmFor)).sum())
	// Requests move to the new instances over time, so a common outage weighs more in their sum. Each of their samples is
	// therefore also set against the old instances of its moment.
	var expected judge.Shares
	for _, s := range is {
		for outcome, share := range sharesOf(history.latestAt(s.at).sum()) {
			expected[outcome] += share * float64(s.Requests) / float64(max(newSum.Requests, 1))
			t.OldShares[outcome] = max(t.OldShares[outcome], expected[outcome])
		}
	}
	return t
}

// stalledFor returns the age of the oldest stall that has not resumed, assuming that they resume in order.
func (all cohortSamples) stalledFor() time.Duration {
	resumed := all.sum().Resumed
	for _, s := range all {
		if s.Stalled > resumed {
			return time.Since(s.at)
		}
		resumed -= s.Stalled
	}
	return 0
}

// latestAt returns the last readings up to a time that have minBaseline requests together.
func (all cohortSamples) latestAt(at time.Time) cohortSamples {
	for len(all) > 0 && all[len(all)-1].at.After(at) {
		all = all[:len(all)-1]
	}
	var requests uint64
	for n := len(all) - 1; n > 0; n-- {
		if requests += all[n].Requests; requests >= minBaseline && all[n-1].at.Before(all[n].at) {
			return all[n:]
		}
	}
	return all
}

func sharesOf(c providers.CohortCounts) judge.Shares {
	share := func(n uint64) float64 { return float64(n) / float64(max(c.Requests, n, 1)) }
	return judge.Shares{
		judge.OutcomeError: share(c.Errors), judge.OutcomeClientError: share(c.ClientErrors),
		judge.OutcomeStalled: share(c.Stalled), judge.OutcomeAbandoned: share(c.Abandoned),
		judge.OutcomeUnanswered: share(max(c.Stalled-min(c.Resumed, c.Stalled), c.Abandoned)),
	}
}

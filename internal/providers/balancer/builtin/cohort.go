package builtin

import (
	"strings"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

// cohort counts the attempts on targets with the same providers.Target.Cohort.
type cohort struct {
	requests, errors, clientErrors atomic.Uint64
	stalled, resumed, abandoned    atomic.Uint64
	latency                        [providers.LatencyBuckets]atomic.Uint64

	isNew bool // a refresh judges it
}

// assignCohorts gives the targets their cohorts, and forgets cohorts without a target. p.mu is held.
func (p *pool) assignCohorts(given []providers.Target) {
	var kept map[string]*cohort
	for _, g := range given {
		if g.Cohort != "" && kept[g.Cohort] == nil {
			if kept == nil {
				kept = map[string]*cohort{}
			}
			if kept[g.Cohort] = p.cohorts[g.Cohort]; kept[g.Cohort] == nil {
				kept[g.Cohort] = &cohort{isNew: strings.HasSuffix(g.Cohort, providers.NewCohortSuffix)}
			}
		}
		p.targets[keyOf(g)].cohort.Store(kept[g.Cohort])
	}
	p.cohorts = kept
}

// cohortOn returns the cohort that counts the request on the target, or nil if it says nothing about a version. A
// second try may be for an asset that exists nowhere, and the errors of a draining target do not count.
func (x *exchange) cohortOn(t *target, pref preference) *cohort {
	if pref.stickiness == stickyOnly || x.affinity.isUncounted || t.draining.Load() {
		return nil
	}
	return t.cohort.Load()
}

// count counts an attempt that started at begin and has ended now. c is the cohort that its target had then, or nil.
func (c *cohort) count(begin time.Time, failed bool) {
	if c == nil {
		return
	}
	c.requests.Add(1)
	c.latency[providers.LatencyBucket(time.Since(begin))].Add(1)
	if failed {
		c.errors.Add(1)
	}
}

// refusal is a connection that a target has not accepted.
type refusal struct {
	cohort *cohort
	target *target
	begin  time.Time
}

// noteRefusal counts a refusal, unless the program may still be starting. Held requests are released together, and can
// overflow the backlog of a sound program, so theirs count only if no later attempt succeeds.
func (x *exchange) noteRefusal(r refusal) {
	switch {
	case !r.target.admitted.Load():
	case x.heldFor > 0:
		x.refusals = append(x.refusals, r)
	default:
		r.cohort.count(r.begin, true)
	}
}

// countRefusals follows the last attempt.
func (x *exchange) countRefusals() {
	for _, r := range x.refusals {
		r.cohort.count(r.begin, true)
	}
	x.refusals = nil
}

// cohortCounts returns the counts of all cohorts. p.mu is held.
func (p *pool) cohortCounts() map[string]providers.CohortCounts {
	if len(p.cohorts) == 0 {
		return nil
	}
	all := make(map[string]providers.CohortCounts, len(p.cohorts))
	for name, c := range p.cohorts {
		counts := providers.CohortCounts{Errors: c.errors.Load(), Latencies: make(providers.Latencies, len(c.latency))}
		counts.Resumed, counts.Abandoned = c.resumed.Load(), c.abandoned.Load()
		counts.Stalled, counts.ClientErrors = c.stalled.Load(), c.clientErrors.Load()
		counts.Requests = c.requests.Load() // after the errors, so that it includes them
		for n := range c.latency {
			counts.Latencies[n] = c.latency[n].Load()
		}
		all[name] = counts
	}
	return all
}

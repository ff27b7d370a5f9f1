package scheduler

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Released machines bear no mark and are in no listing. After a listing, at most every
// releasedInterval, up to releasedPerLook of them are inspected in turn. See
// reports.ReleasedPatience for how long a missing one is kept.
const (
	releasedPerLook  = 20
	releasedInterval = 10 * time.Second
)

// lookAtReleased inspects released machines and reports whether they are still there. A
// machine that bears a mark again, or does not run, no longer counts as released. That of a cloud does for as long as
// it exists: it keeps its address while it is off, and a restore may bring any old mark back. The exception is the mark
// of an abandoned incarnation, about which a caller decides.
func (o *observer) lookAtReleased(ctx context.Context, v fsm.View) {
	adopter, ok := o.compute.(providers.Adopter)
	interval := max(releasedInterval, 4*releasedPerLook*o.listPause()) // a quarter as many requests as listings
	_, isCloud := o.compute.(providers.ExtraRemover)
	if isCloud { // an inspection may take several requests
		interval = max(interval, reports.ReleasedPatience/2)
	}
	if !ok || time.Since(o.lookedAtReleased) < interval {
		return
	}
	o.lookedAtReleased = time.Now()
	for _, r := range o.nextReleased(v) {
		if h := o.hosts[r.Host]; h != nil && h.err != nil {
			continue // it does not respond
		}
		calling, cancel := context.WithTimeout(ctx, o.t.callTimeout(o.compute))
		m, err := adopter.Inspect(calling, r.Host, r.MachineID)
		cancel()
		if providers.ClassOf(err) == providers.Throttled {
			continue // it may be the only one that is out of reach
		}
		if ctx.Err() != nil || err != nil && providers.ClassOf(err) != providers.NotFound {
			return // the error does not tell whether the machine exists
		}
		isFree := m.State == providers.MachineRunning && m.Instance == ""
		if isCloud {
			isFree = m.Cluster != o.t.fence.Cluster || plan.IsOurs(v, m, o.t.fence.Incarnation)
		}
		seen := reports.ReleasedSeen{Provider: o.provider, MachineID: r.MachineID, There: err == nil && isFree}
		if seen.There && r.MissingSince == 0 {
			continue // nothing new
		}
		o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordReleasedSeen(tx, seen) }})
	}
}

// nextReleased returns the released machines of the provider that are inspected next.
func (o *observer) nextReleased(v fsm.View) []*autoscaling.Released {
	var first, next []*autoscaling.Released
	for r := range v.AllReleased() {
		switch {
		case r.Provider != o.provider:
		case r.MachineID > o.lastReleased && len(next) < releasedPerLook:
			next = append(next, r)
		case r.MachineID <= o.lastReleased && len(first) < releasedPerLook:
			first = append(first, r)
		}
	}
	next = append(next, first[:min(len(first), releasedPerLook-len(next))]...)
	if len(next) > 0 {
		o.lastReleased = next[len(next)-1].MachineID
	}
	return next
}

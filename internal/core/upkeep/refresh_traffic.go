package upkeep

import (
	"cmp"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/outcome"
)

const (
	// Less traffic than this says nothing about a version.
	minErrors          = scaling.MinErrors
	minLatencyRequests = 50
	minLatencyIncrease = 50 * time.Millisecond

	nearlyAll = 0.9
	// hangTimeout is how long new instances may leave nearly all requests unanswered.
	hangTimeout = 20 * time.Second
	// maxExtension is how much longer a wait lasts while the traffic is in doubt: a long poll, and then a window.
	maxExtension = time.Minute + autoscaling.RefreshWindow
	minCompared  = 20 // with fewer requests, only a version that fails most of them is found
)

// Traffic is what clients got from the new and the old instances over the same time.
type Traffic struct {
	autoscaling.RefreshTraffic
	NewShares, OldShares Shares
	HasOldShares         bool
	Warm                 autoscaling.CohortTraffic // the part of New after the warm-up
	StalledFor           time.Duration             // the age of the oldest unanswered request in New
}

// Shares has the share of requests with each outcome, from 0 to 1.
type Shares [outcomes]float64

// The outcomes of a request. It may have several.
const (
	OutcomeError       = iota
	OutcomeClientError // a status from 400 to 499
	OutcomeStalled     // the instance was silent for a second
	OutcomeUnanswered  // stalled, and the client got nothing since
	OutcomeAbandoned   // unanswered, and the client has left; also an error
	outcomes
)

// exceeds reports whether the outcome's share among new requests is above another by more than limit and chance allow.
func (t Traffic) exceeds(of int, share float64, limits autoscaling.Rollout) bool {
	n := int64(t.NewShares[of]*float64(t.New.Requests) + 0.5)
	return t.HasOldShares && scaling.FailsMore(n, t.New.Requests, share, limits.MaxErrorPercent)
}

func (t Traffic) describe(as func(...any) note.Note, of int) note.Note {
	return as(int(100*t.NewShares[of]+0.5), t.New.Requests, int(100*t.OldShares[of]+0.5))
}

// judgeResponses returns how the responses of the new instances are worse; "": they are not.
func (d *refreshDecision) judgeResponses() note.Note {
	t, limits := d.traffic, d.g.RolloutOrDefault()
	if d.onlyNewOnesRefuse() {
		return t.describe(note.RefreshClientErrors, OutcomeClientError)
	}
	oldP90IsOpen := t.OldShares[OutcomeStalled] >= 0.1 && t.Old.LatencyP90 < time.Second // long polls have not ended
	switch {
	case t.FailsMore(limits):
		return note.RefreshErrors(t.New.Errors, t.New.Requests, t.Old.Errors, t.Old.Requests)
	case !oldP90IsOpen && isSlower(limits, t.Warm, t.Old) && isSlower(limits, t.New, t.Old):
		return note.RefreshLatency(t.New.LatencyP90.Round(time.Millisecond), t.Old.LatencyP90.Round(time.Millisecond/10))
	}
	return ""
}

// FailsMore reports whether the errors of the new instances fail the refresh. Unlike the outcomes of instances, they include
// refused connections, and requests whose clients gave up.
func (t Traffic) FailsMore(limits autoscaling.Rollout) bool {
	oldShare := float64(t.Old.Errors) / float64(max(t.Old.Requests, 1))
	c := outcome.Comparison{New: outcomesOf(t.New), Old: outcomesOf(t.Old), Usual: min(1, oldShare+t.excusedErrors())}
	return c.OrAgainst(poorSite).IsWorse(limits.MaxErrorPercent)
}

// outcomesOf allows for more errors than requests, which are counted when they start.
func outcomesOf(t autoscaling.CohortTraffic) outcome.Counts {
	return outcome.Counts{Ended: max(t.Requests, t.Errors), Failed: t.Errors}
}

// excusedErrors returns the share of new requests that would have failed on old instances, beyond the share in Old.
// They came during an outage, or are long polls that clients end, and that are still open on the old instances.
func (t Traffic) excusedErrors() float64 {
	inOutage := t.OldShares[OutcomeError] - float64(t.Old.Errors)/float64(max(t.Old.Requests, 1))
	stillOpen := t.OldShares[OutcomeUnanswered] - t.OldShares[OutcomeAbandoned]
	return max(0, inOutage) + min(t.NewShares[OutcomeAbandoned], stillOpen)
}

// lacksBaseline reports whether the old instances have left with too few requests to show what clients usually ask.
func (d *refreshDecision) lacksBaseline() bool {
	return d.remaining == 0 && d.traffic.Old.Requests < minCompared
}

// onlyNewOnesRefuse reports whether nearly all new responses are 4xx, and clearly fewer of the old ones.
func (d *refreshDecision) onlyNewOnesRefuse() bool {
	is, was := d.traffic.NewShares[OutcomeClientError], d.traffic.OldShares[OutcomeClientError]
	mayBeScanner := d.remaining == 0 && is < 1 // no old instance gets its requests, and other clients are served
	if mayBeScanner || d.lacksBaseline() {
		return false
	}
	return is >= nearlyAll && was < nearlyAll && d.traffic.exceeds(OutcomeClientError, was, d.g.RolloutOrDefault())
}

// isSilent reports whether only the new instances answer nearly nothing. That counts with few requests, too, since
// clients that wait may send no more.
func (t Traffic) isSilent(limits autoscaling.Rollout) bool {
	is, was := t.NewShares[OutcomeUnanswered], t.OldShares[OutcomeUnanswered]
	compared := t.HasOldShares && limits.MaxErrorPercent < 100
	mayBePolls := t.New.Requests < minErrors && was > 0
	return compared && !mayBePolls && is >= nearlyAll && was < 0.5
}

// judgeWait fails or extends a wait for what only time tells: a hang from a long poll, and a slow version from a slow
// start. It reports false if the traffic gives no reason.
func (d *refreshDecision) judgeWait(end autoscaling.Time) (*RefreshStep, bool) {
	if end == autoscaling.Never || d.f.Approved {
		return nil, false
	}
	t, limits := d.traffic, d.g.RolloutOrDefault()
	silent, manyWait := t.isSilent(limits), t.exceeds(OutcomeUnanswered, t.OldShares[OutcomeStalled], limits)
	hangs := silent && manyWait && t.StalledFor >= hangTimeout && !d.lacksBaseline()
	mayHang := silent || manyWait
	startsSlowly := isSlower(limits, t.New, t.Old) && t.Warm.Requests < minLatencyRequests
	switch {
	case hangs, mayHang && d.now >= end.Add(maxExtension):
		return d.fail(t.describe(note.RefreshUnanswered, OutcomeUnanswered)), true
	case d.now < end:
		return nil, false
	case mayHang:
		return d.update(&RefreshStep{kind: stepWait, message: note.RefreshWaitsForResponses()}), true
	case startsSlowly && d.now < end.Add(d.warmup()+maxExtension):
		return d.update(&RefreshStep{kind: stepWait, message: note.RefreshWaitsForWarmup()}), true
	}
	return nil, false
}

// warmup returns how long a new instance may be slow. The default for rules, the cooldown, would outlast most refreshes.
func (t *RefreshTally) warmup() time.Duration {
	byDefault := min(t.g.RolloutOrDefault().CheckpointDelay, autoscaling.DefaultRollout().CheckpointDelay)
	return max(cmp.Or(t.g.DefaultWarmup, byDefault), t.g.HealthCheck.GracePeriod)
}

// WarmFor returns how long all new instances have been warm. It is not positive while one warms up.
func (t *RefreshTally) WarmFor() time.Duration {
	return t.now.Sub(max(t.lastEntry, t.f.StartTime)) - t.warmup()
}

func isSlower(limits autoscaling.Rollout, is, was autoscaling.CohortTraffic) bool {
	compared := limits.MaxLatencyFactor > 0 && min(is.Requests, was.Requests) >= minLatencyRequests
	allowed := max(limits.MaxLatencyFactor*float64(was.LatencyP90), float64(was.LatencyP90+minLatencyIncrease))
	return compared && float64(is.LatencyP90) > allowed
}

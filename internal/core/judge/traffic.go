package judge

import (
	"cmp"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/fsm"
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

// chooseTraffic returns the traffic by which the refresh is judged. Totals count only if the new instances alone had errors: the
// cohorts' shares change over time, so a common outage weighs differently in their totals.
func (j *judgment) chooseTraffic() Traffic {
	traffic := j.Traffic
	totals := Traffic{RefreshTraffic: j.Totals}
	oldOnesWorked := totals.Old.Requests > 0 && totals.Old.Errors == 0
	hasEarlierErrors := totals.New.Errors > traffic.New.Errors
	if oldOnesWorked && hasEarlierErrors && totals.failsMore(j.limits) {
		traffic = totals
	}
	if j.f.State == autoscaling.RefreshBaking || traffic.Old.Requests == 0 {
		traffic.Old = j.f.Traffic.Old
	}
	return traffic
}

func (j *judgment) judgeResponses() *Verdict {
	t, limits := j.traffic, j.limits
	if j.onlyNewOnesRefuse() {
		return fail(t.describe(note.RefreshClientErrors, OutcomeClientError))
	}
	oldP90IsOpen := t.OldShares[OutcomeStalled] >= 0.1 && t.Old.LatencyP90 < time.Second // long polls have not ended
	switch {
	case t.failsMore(limits):
		return fail(note.RefreshErrors(t.New.Errors, t.New.Requests, t.Old.Errors, t.Old.Requests))
	case !oldP90IsOpen && isSlower(limits, t.Warm, t.Old) && isSlower(limits, t.New, t.Old):
		return fail(note.RefreshLatency(t.New.LatencyP90.Round(time.Millisecond), t.Old.LatencyP90.Round(time.Millisecond/10)))
	}
	return nil
}

// failsMore reports whether the errors of the new instances fail the refresh. Unlike the outcomes of instances, they include
// refused connections, and requests whose clients gave up.
func (t Traffic) failsMore(limits autoscaling.Rollout) bool {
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
func (j *judgment) lacksBaseline() bool {
	return len(j.Old) == 0 && j.traffic.Old.Requests < minCompared
}

// onlyNewOnesRefuse reports whether nearly all new responses are 4xx, and clearly fewer of the old ones.
func (j *judgment) onlyNewOnesRefuse() bool {
	is, was := j.traffic.NewShares[OutcomeClientError], j.traffic.OldShares[OutcomeClientError]
	mayBeScanner := len(j.Old) == 0 && is < 1 // no old instance gets its requests, and other clients are served
	if mayBeScanner || j.lacksBaseline() {
		return false
	}
	return is >= nearlyAll && was < nearlyAll && j.traffic.exceeds(OutcomeClientError, was, j.limits)
}

// isSilent reports whether only the new instances answer nearly nothing. That counts with few requests, too, since
// clients that wait may send no more.
func (t Traffic) isSilent(limits autoscaling.Rollout) bool {
	is, was := t.NewShares[OutcomeUnanswered], t.OldShares[OutcomeUnanswered]
	compared := t.HasOldShares && limits.MaxErrorPercent < 100
	mayBePolls := t.New.Requests < minErrors && was > 0
	return compared && !mayBePolls && is >= nearlyAll && was < 0.5
}

// judgeOpenRequests fails or extends a wait for what only time tells: a hang from a long poll, and a slow version from a slow
// start.
func (j *judgment) judgeOpenRequests() *Verdict {
	t, limits := j.traffic, j.limits
	silent, manyWait := t.isSilent(limits), t.exceeds(OutcomeUnanswered, t.OldShares[OutcomeStalled], limits)
	hangs := silent && manyWait && t.StalledFor >= hangTimeout && !j.lacksBaseline()
	mayHang := silent || manyWait
	startsSlowly := isSlower(limits, t.New, t.Old) && t.Warm.Requests < minLatencyRequests
	switch {
	case hangs, mayHang && j.now >= j.end.Add(maxExtension):
		return failWait(t.describe(note.RefreshUnanswered, OutcomeUnanswered))
	case j.now < j.end:
		return nil
	case mayHang:
		return extendWait(note.RefreshWaitsForResponses())
	case startsSlowly && j.now < j.end.Add(warmup(j.g)+maxExtension):
		return extendWait(note.RefreshWaitsForWarmup())
	}
	return nil
}

// warmup returns how long a new instance may be slow. The default for rules, the cooldown, would outlast most refreshes.
func warmup(g *autoscaling.Group) time.Duration {
	byDefault := min(g.RolloutOrDefault().CheckpointDelay, autoscaling.DefaultRollout().CheckpointDelay)
	return max(cmp.Or(g.DefaultWarmup, byDefault), g.HealthCheck.GracePeriod)
}

// WarmFor returns how long all new instances of the group's refresh have been warm. It is not positive while one warms up.
func WarmFor(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) time.Duration {
	goal := versions.MatchRefreshGoal(r, g.Refresh)
	last := g.Refresh.StartTime
	for i := range r.InstancesSince(g.UID, g.Refresh.StartTime) {
		if i.Counted() && goal.Matches(i) {
			last = max(last, i.StateTime)
		}
	}
	return now.Sub(last) - warmup(g)
}

func isSlower(limits autoscaling.Rollout, is, was autoscaling.CohortTraffic) bool {
	compared := limits.MaxLatencyFactor > 0 && min(is.Requests, was.Requests) >= minLatencyRequests
	allowed := max(limits.MaxLatencyFactor*float64(was.LatencyP90), float64(was.LatencyP90+minLatencyIncrease))
	return compared && float64(is.LatencyP90) > allowed
}

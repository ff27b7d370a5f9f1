package upkeep

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/outcome"
)

// This file judges a refresh, which replaces a group's instances for a deploy, by outcomes: the requests and tasks that instances
// have completed or failed. The refresh fails if its new instances fail clearly more of them than the old ones
// (outcome.Comparison). Balancers count requests. A worker prints its totals of tasks when the leader runs its busy check, which
// is called asking it.
//
// A refresh has waits, in which it only watches its new instances: after the canary, at checkpoints, and at the end. A few
// failures prove nothing, so a bad version with little work could outlast a wait. A wait is therefore prolonged, by up to
// successTimeout, while the new instances have had work but no success.

const (
	// successTimeout is how much longer a wait lasts while the new instances have only failed.
	successTimeout = 5 * time.Minute
	// maxAsked is how many new workers a refresh asks for their tasks, and how many old ones.
	maxAsked = 8
)

// poorSite is the baseline if the old instances have had hardly any requests: a site that fails one request in five.
var poorSite = outcome.Counts{Ended: 100, Failed: 20}

// evidence compares the outcomes of one kind, requests or tasks, of the new and the old instances of a refresh.
type evidence struct {
	outcome.Comparison
	kind outcome.Kind
	// readTime is that of the last reading of a new instance; Never if none counts.
	readTime autoscaling.Time
	// isAwaited is set if a new instance has an open request.
	isAwaited bool
}

// asksForTasks reports whether the totals of busy checks may judge the refresh.
func (t *RefreshTally) asksForTasks() bool {
	hasCommand := t.g.BusyCheck != nil && len(t.g.BusyCheck.Command) > 0
	return hasCommand && !t.g.SingleUse && t.AskForTasks != nil && t.Outcomes != nil && t.judgesTasks()
}

// addWorker adds the instance to the workers that are asked, up to maxAsked, if it may be busy and its check can be asked.
func (t *RefreshTally) addWorker(asked *[]*autoscaling.Instance, i *autoscaling.Instance) {
	if len(*asked) < maxAsked && disruption.MayBeBusy(t.g, i) && t.g.BusyCheckOf(i).IsAsked() {
		*asked = append(*asked, i)
	}
}

// gatherOutcomes fills d.requests and d.tasks. The leader records a busy check's totals before its answer, so they are read here
// in the opposite order. Otherwise a worker could be seen to have answered while its totals are still missing.
func (d *refreshDecision) gatherOutcomes() {
	if d.Outcomes == nil || !d.f.Advances() {
		return
	}
	if len(d.g.Balancers) > 0 {
		d.requests = d.evidenceOf(outcome.Requests, outcomesOf(d.f.Traffic.Old))
	}
	if d.asksForTasks() {
		d.wakeAt(d.now.Add(autoscaling.RefreshInterval))
		d.awaitsTotals = !d.askWorkers()
		d.tasks = d.evidenceOf(outcome.Tasks, d.f.OldTasks)
	}
}

// askWorkers requests further busy checks of the chosen workers. It reports whether a new worker has answered, or is unlikely to.
func (d *refreshDecision) askWorkers() (isKnown bool) {
	for _, i := range d.oldWorkers {
		d.AskForTasks(i)
	}
	for _, i := range d.newWorkers {
		answer := d.AskForTasks(i)
		keepsFailing := answer.State == autoscaling.BusyUnknown && answer.Time.Sub(answer.Since) >= countTimeout
		isKnown = isKnown || answer.State == autoscaling.Busy || answer.State == autoscaling.Idle || keepsFailing
	}
	return isKnown || d.f.Finished > 0
}

// evidenceOf compares the new instances with the old ones. Those left by an earlier, unsuccessful refresh count as neither.
// stored is the refresh's record of old outcomes, for a leader that has seen hardly any.
func (d *refreshDecision) evidenceOf(kind outcome.Kind, stored outcome.Counts) evidence {
	e := evidence{kind: kind}
	var newer, older []outcome.Series
	for _, s := range d.Outcomes(d.g.UID, kind) {
		switch i := s.Instance; {
		case d.goal.Matches(i):
			newer = append(newer, s)
			e.readTime = max(e.readTime, s.ReadTime)
			e.isAwaited = e.isAwaited || s.IsAwaited && d.now.Sub(s.ReadTime) < countDelay
		case d.f.Retries && versions.IsUnproven(d.r, d.f, i):
		case s.ReadTime > d.f.StartTime, d.source.Matches(i): // others may be of a bad version that was rolled back
			older = append(older, s)
		}
	}
	e.Comparison = outcome.Compare(newer, older, d.f.StartTime, d.now).OrAgainst(stored)
	return e
}

// judgeOutcomes returns how the new instances have failed more than the old ones; "": they have not.
func (d *refreshDecision) judgeOutcomes() note.Note {
	limit := d.g.RolloutOrDefault().MaxErrorPercent
	end := d.g.RefreshWaitEnd()
	hasWaited := end != autoscaling.Never && d.now >= end.Add(successTimeout)
	isWorse := func(c outcome.Comparison) bool { return c.IsWorse(limit) || hasWaited && c.IsWorseAtLast(limit) }
	switch r, t := d.requests, d.tasks; {
	case isWorse(r.OrAgainst(poorSite)):
		return note.RefreshErrors(r.New.Failed, r.New.Ended, r.Old.Failed, r.Old.Ended)
	case isWorse(t.Comparison):
		return note.RefreshTaskErrors(t.New.Failed, t.New.Ended, t.Old.Failed, t.Old.Ended)
	}
	return ""
}

// withoutSuccess returns the kind of outcomes of which the new instances have had some, but no success; or nil. An open
// request may be one that hangs, and fails only at the balancer's timeout.
func (d *refreshDecision) withoutSuccess() *evidence {
	switch {
	case d.g.RolloutOrDefault().MaxErrorPercent >= 100:
		return nil
	case d.requests.OnlyFails(), d.requests.isAwaited && d.requests.New.Ended == 0:
		return &d.requests
	case d.tasks.OnlyFails():
		return &d.tasks
	}
	return nil
}

// awaitsSuccess reports whether the wait that was due to stop at end goes on, because the new instances have had no success.
func (d *refreshDecision) awaitsSuccess(end autoscaling.Time) bool {
	return d.withoutSuccess() != nil && !d.g.NeedsApproval() && d.now < end.Add(successTimeout)
}

// awaitsLastTotals reports whether the last wait goes on, because no new worker has been asked since its end.
func (d *refreshDecision) awaitsLastTotals(end autoscaling.Time) bool {
	isCounted := d.tasks.readTime != autoscaling.Never && len(d.newWorkers) > 0
	return isCounted && d.isAtLastWait() && d.tasks.readTime < end && d.now < end.Add(countTimeout)
}

// seesOnlyConnections reports whether the group has pools, and none of them sees a response.
func (d *refreshDecision) seesOnlyConnections() bool {
	isHTTP := func(b autoscaling.BalancerRef) bool { return d.IsTCP == nil || !d.IsTCP(b) }
	return len(d.g.Balancers) > 0 && !slices.ContainsFunc(d.g.Balancers, isHTTP)
}

// seenTraffic returns the requests that the refresh records: those of the built-in balancer, or else of any other.
func (d *refreshDecision) seenTraffic() autoscaling.RefreshTraffic {
	seen := d.traffic.RefreshTraffic
	if seen.New.Requests < d.requests.New.Ended && seen.New.LatencyP90 == 0 {
		seen.New = autoscaling.CohortTraffic{Requests: d.requests.New.Ended, Errors: d.requests.New.Failed, IsUntimed: true}
	}
	if seen.Old.Requests < min(d.requests.Old.Ended, minCompared) {
		seen.Old.Requests = d.requests.Old.Ended
		seen.Old.Errors = d.requests.Old.Failed
		seen.Old.IsUntimed = seen.Old.LatencyP90 == 0
	}
	return seen
}

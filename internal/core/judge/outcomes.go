package judge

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

// compared has the outcomes of one kind, requests or tasks, of the new and the old instances of a refresh.
type compared struct {
	outcome.Comparison
	kind outcome.Kind
	// readTime is that of the last reading of a new instance; Never if none counts.
	readTime autoscaling.Time
	// isAwaited is set if a new instance has an open request.
	isAwaited bool
	// newPileUp and oldPileUp are set if such an instance has clearly more open requests than it has ended.
	newPileUp, oldPileUp bool
}

// asksForTasks reports whether the totals of busy checks may judge the refresh.
func (j *judgment) asksForTasks() bool {
	hasCommand := j.g.BusyCheck != nil && len(j.g.BusyCheck.Command) > 0
	return hasCommand && !j.g.SingleUse && j.Answers != nil && j.judgesTasks()
}

// workersAmong returns those that are asked: up to maxAsked that may be busy, and whose checks can be asked.
func (j *judgment) workersAmong(all []*autoscaling.Instance) (asked []*autoscaling.Instance) {
	for _, i := range all {
		if len(asked) < maxAsked && disruption.MayBeBusy(j.g, i) && j.g.BusyCheckOf(i).IsAsked() {
			asked = append(asked, i)
		}
	}
	return asked
}

// compareOutcomes fills j.requests and j.tasks.
func (j *judgment) compareOutcomes() {
	if len(j.g.Balancers) > 0 {
		j.requests = j.compare(outcome.Requests, j.Requests, outcomesOf(j.f.Traffic.Old))
	}
	if j.asksForTasks() {
		j.poll()
		j.ask.Tasks = slices.Concat(j.workersAmong(j.Others), j.workersAmong(j.OfGoal))
		j.awaitsTotals = !j.hasNewAnswer()
		j.tasks = j.compare(outcome.Tasks, j.Tasks, j.f.OldTasks)
	}
}

// hasNewAnswer reports whether a new worker has answered, or is unlikely to.
func (j *judgment) hasNewAnswer() (isKnown bool) {
	for _, i := range j.workersAmong(j.OfGoal) {
		answer := j.Answers[i.ID].Last
		keepsFailing := answer.State == autoscaling.BusyUnknown && answer.Time.Sub(answer.Since) >= countTimeout
		isKnown = isKnown || answer.State == autoscaling.Busy || answer.State == autoscaling.Idle || keepsFailing
	}
	return isKnown || j.f.Finished > 0
}

// compare compares the new instances with the old ones. Those left by an earlier, unsuccessful refresh count as neither.
// stored is the refresh's record of old outcomes, for a leader that has seen hardly any.
func (j *judgment) compare(kind outcome.Kind, all []outcome.Series, stored outcome.Counts) compared {
	e := compared{kind: kind}
	goal := versions.MatchRefreshGoal(j.r, j.f)
	source := versions.MatchVersion(j.r, j.f.Source.Digest)
	var newer, older []outcome.Series
	for _, s := range all {
		switch i := s.Instance; {
		case goal.Matches(i):
			newer = append(newer, s)
			e.readTime = max(e.readTime, s.ReadTime)
			isRecent := j.now.Sub(s.ReadTime) < countDelay
			e.isAwaited = e.isAwaited || isRecent && s.Awaited > 0
			e.newPileUp = e.newPileUp || isRecent && pilesUp(s)
		case j.f.Retries && versions.IsUnproven(j.r, j.f, i):
		case s.ReadTime > j.f.StartTime, source.Matches(i): // others may be of a bad version that was rolled back
			older = append(older, s)
			e.oldPileUp = e.oldPileUp || pilesUp(s)
		}
	}
	e.Comparison = outcome.Compare(newer, older, j.f.StartTime, j.now).OrAgainst(stored)
	return e
}

func pilesUp(s outcome.Series) bool { return s.Awaited >= s.Sum().Ended+2 }

func (j *judgment) judgeOutcomes() *Verdict {
	limit := j.limits.MaxErrorPercent
	hasWaited := j.end != autoscaling.Never && j.now >= j.end.Add(successTimeout)
	isLastChance := hasWaited || j.g.Desired == 0 // no success can come any more
	isWorse := func(c outcome.Comparison) bool { return c.IsWorse(limit) || isLastChance && c.IsWorseAtLast(limit) }
	switch r, t := j.requests, j.tasks; {
	case isWorse(r.OrAgainst(poorSite)):
		return fail(note.RefreshErrors(r.New.Failed, r.New.Ended, r.Old.Failed, r.Old.Ended))
	case isWorse(t.Comparison):
		return fail(note.RefreshTaskErrors(t.New.Failed, t.New.Ended, t.Old.Failed, t.Old.Ended))
	}
	return nil
}

// withoutSuccess returns the kind of outcomes of which the new instances have had some, but no success; or nil. An open
// request may be one that hangs, and fails only at the balancer's timeout.
func (j *judgment) withoutSuccess() *compared {
	switch {
	case j.limits.MaxErrorPercent >= 100:
		return nil
	case j.requests.OnlyFails(), j.requests.isAwaited && j.requests.New.Ended == 0:
		return &j.requests
	case j.tasks.OnlyFails():
		return &j.tasks
	}
	return nil
}

// awaitSuccess extends a wait while the new instances have had work but no success, or while only their requests pile up. One
// quick request must not let a version pass whose others hang until the balancer's timeout.
func (j *judgment) awaitSuccess() *Verdict {
	if !j.isOver() || j.g.NeedsApproval() || j.now >= j.end.Add(successTimeout) || j.g.Desired == 0 {
		return nil
	}
	if failed := j.withoutSuccess(); failed != nil {
		return extendWait(note.RefreshAwaitsSuccess(string(failed.kind)))
	}
	if j.requests.newPileUp && !j.requests.oldPileUp && j.limits.MaxErrorPercent < 100 {
		return extendWait(note.RefreshWaitsForResponses())
	}
	return nil
}

// awaitsLastTotals reports whether the last wait goes on, because no new worker has been asked since its end.
func (j *judgment) awaitsLastTotals() bool {
	isCounted := j.tasks.readTime != autoscaling.Never && len(j.workersAmong(j.OfGoal)) > 0
	return isCounted && j.isAtLastWait() && j.tasks.readTime < j.end && j.now < j.end.Add(countTimeout)
}

// seenTraffic returns the requests that the refresh records: those of the built-in balancer, or else of any other.
func (j *judgment) seenTraffic() autoscaling.RefreshTraffic {
	seen := j.traffic.RefreshTraffic
	if seen.New.Requests < j.requests.New.Ended && seen.New.LatencyP90 == 0 {
		seen.New = autoscaling.CohortTraffic{Requests: j.requests.New.Ended, Errors: j.requests.New.Failed, IsUntimed: true}
	}
	if seen.Old.Requests < min(j.requests.Old.Ended, minCompared) {
		seen.Old.Requests = j.requests.Old.Ended
		seen.Old.Errors = j.requests.Old.Failed
		seen.Old.IsUntimed = seen.Old.LatencyP90 == 0
	}
	return seen
}

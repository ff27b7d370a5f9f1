package scheduler

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/fsm"
)

// gatherEvidence returns what this leader has seen for the verdict on the group's version. It asks nobody.
func (t *term) gatherEvidence(r fsm.Reader, state *groupState, now autoscaling.Time) (seen judge.Observations) {
	g := r.Group(state.uid)
	if g == nil {
		return seen
	}
	seen.Probes = t.probesOf(r, state, g)
	if !g.Refresh.Advances() && !g.Refresh.IsOnTrial() {
		return seen
	}
	seen.LeaderSince = now.Add(-time.Since(t.began))
	seen.CountsRequests = t.outcomes.countsRequests(g)
	seen.Traffic, seen.Totals = t.cohorts.of(r, g, now)
	seen.SeesOnlyConnections = t.outcomes.seesOnlyConnections(g)
	seen.Responses = t.history.watchedBy(r, g, now)
	seen.Counters = new(t.queries.tasksOf(g.UID))
	seen.Answers = t.answers.peek(r, g.UID, now)
	seen.Requests = t.outcomes.series(g.UID, outcome.Requests)
	seen.Tasks = t.outcomes.series(g.UID, outcome.Tasks)
	if end := g.RefreshWaitEnd(); end != autoscaling.Never && now >= end {
		seen.Sightings = t.sightings(r, state, now)
	}
	return seen
}

// askForEvidence starts to find out what a verdict has asked for.
func (t *term) askForEvidence(r fsm.Reader, g *groupState, ask judge.Questions, now autoscaling.Time) {
	t.askForListings(g, ask.Listing, now)
	for _, i := range ask.Probe {
		t.startProbe(r, g, i, now)
	}
	for _, i := range ask.Tasks {
		t.answers.askForTasks(i)
	}
	for _, i := range ask.Answer {
		t.answers.read(i)
	}
}

package scheduler

import (
	"context"
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/fsm"
)

func countersFor(r fsm.Reader, namespace string, load *autoscaling.LoadRule) query {
	one := queryFor(r, namespace, autoscaling.Metric{Source: load.CounterSource()})
	one.text = load.Ended
	one.counters.id = load.CountersID()
	one.counters.failed = load.Failed
	return one
}

// countersInterval is short during a refresh, so that little is lost with a reading in which a counter has fallen.
func (q *queries) countersInterval(g *autoscaling.Group) time.Duration {
	if g.Refresh.Runs() {
		return autoscaling.RefreshInterval / 2
	}
	return q.t.Limits.QueryInterval
}

// askCounters reads the counters of a load rule for the refreshes of its groups. They are no samples, so no rule
// misses them.
func (q *queries) askCounters(ctx context.Context, one query, w *wanted) {
	at := q.t.Now()
	totals, err := q.pollCounters(ctx, one)
	if ctx.Err() != nil {
		return // says nothing about the source
	}
	if err == nil {
		q.keepReading(w, autoscaling.CounterReading{CountersID: one.counters.id, Totals: totals}, at)
	}
	q.end(one, nil, err)
}

// pollCounters reads the failed tasks first, so that the ended ones include them.
func (q *queries) pollCounters(ctx context.Context, one query) (totals autoscaling.TaskCounts, _ error) {
	failed, _, err := q.poll(ctx, one, one.counters.failed)
	if err != nil {
		return totals, fmt.Errorf("counter failed: %w", err)
	}
	ended, _, err := q.poll(ctx, one, one.text)
	if err != nil {
		return totals, fmt.Errorf("counter ended: %w", err)
	}
	return autoscaling.TaskCounts{Ended: int64(ended), Failed: int64(failed)}, nil
}

func (q *queries) keepReading(w *wanted, reading autoscaling.CounterReading, at autoscaling.Time) {
	view := q.t.State.View()
	q.mu.Lock()
	defer q.mu.Unlock()
	for group := range w.groups {
		if g := view.Group(group); g != nil {
			q.tasks[group] = q.tasks[group].With(reading, at, g.Refresh)
		}
	}
}

// tasksOf returns what the counters of the group's load rule have shown.
func (q *queries) tasksOf(group autoscaling.UID) judge.TaskHistory {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.tasks[group]
}

package scheduler

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/plan"
	"github.com/asctl/as/internal/providers"
)

// queries asks the metric sources for the values that alarms and rules read, and stores them as
// samples of their groups. Equal queries of several groups are asked once.
//
// A query that fails stores nothing: its alarms and rules lack data. They request nothing,
// and those that could grow a group keep it from shrinking.
type queries struct {
	t *term

	mu    sync.Mutex
	known map[query]*inquiry
}

// maxQueries bounds the queries to one source that are under way.
const maxQueries = 32

type query struct{ source, text string }

type inquiry struct {
	next    time.Time // when to ask again
	asking  bool
	failure string   // of the last query
	missing []string // the keys that it did not find
}

// wanted is a query that alarms or rules need.
type wanted struct {
	groups map[autoscaling.UID]struct{}
	every  time.Duration
}

func newQueries(t *term) *queries {
	return &queries{t: t, known: map[query]*inquiry{}}
}

func (q *queries) run(ctx context.Context) {
	var sources sync.WaitGroup
	for source := range q.t.MetricSources {
		sources.Go(func() { q.follow(ctx, source) })
	}
	sources.Wait()
}

// follow asks one source until ctx ends. A source that hangs delays no other one.
func (q *queries) follow(ctx context.Context, source string) {
	var asked errgroup.Group
	asked.SetLimit(maxQueries)
	// The first pause is short, since the term may be.
	for pause := q.t.Limits.AlarmInterval / 4; providers.Pause(ctx, pause) == nil; pause = q.t.Limits.AlarmInterval {
		for one, w := range q.due(source) {
			asked.Go(func() error { q.ask(ctx, one, w); return nil })
		}
	}
	_ = asked.Wait() // never fails
}

// due returns the queries to the source whose time has come, and forgets those that nothing needs.
func (q *queries) due(source string) map[query]*wanted {
	all := q.wanted(source)
	q.mu.Lock()
	defer q.mu.Unlock()
	for one, a := range q.known {
		if one.source == source && all[one] == nil && !a.asking {
			delete(q.known, one)
		}
	}
	now := time.Now()
	for one, w := range all {
		a := q.known[one]
		if a == nil {
			a = &inquiry{}
			q.known[one] = a
		}
		if a.asking || now.Before(a.next) {
			delete(all, one)
			continue
		}
		a.asking, a.next = true, now.Add(w.every)
	}
	return all
}

func (q *queries) wanted(source string) map[query]*wanted {
	all := map[query]*wanted{}
	want := func(group autoscaling.UID, m *autoscaling.Metric, period time.Duration) {
		if m == nil || m.Source != source {
			return
		}
		one := query{source, m.Query}
		w := all[one]
		if w == nil {
			w = &wanted{groups: map[autoscaling.UID]struct{}{}, every: q.t.Limits.QueryInterval}
			all[one] = w
		}
		w.groups[group] = struct{}{}
		w.every = min(w.every, period/2) // a slow reply must not leave a period without a value
	}
	view := q.t.State.View()
	for g, alarm := range plan.EnabledAlarms(view.Reader, q.t.alarms.watched()) {
		want(g.UID, &alarm.Metric, alarm.Period)
	}
	for _, group := range q.t.rules.watched() {
		for rule := range view.Rules(group) {
			if m, period := rule.Measures(); !rule.Disabled {
				want(group, m, period)
			}
		}
	}
	return all
}

// ask makes one query and stores its value for all groups that need it.
func (q *queries) ask(ctx context.Context, one query, w *wanted) {
	calling, cancel := context.WithTimeout(ctx, q.t.Limits.CallTimeout)
	defer cancel()
	value, missing, err := querySource(calling, q.t.MetricSources[one.source], one.text)
	if ctx.Err() != nil {
		return // says nothing about the source
	}
	if err == nil {
		metric := autoscaling.Metric{Source: one.source, Query: one.text}
		for group := range w.groups {
			batch := []metrics.Sample{{Metric: metric.Series(), Value: value, Time: q.t.Now()}}
			if err := q.t.Measured(group, one.source, batch); err != nil {
				q.t.log.Debug("value of a metric source not kept", "group", group, "source", one.source, "error", err)
			}
		}
	}
	q.end(one, missing, err)
}

func querySource(ctx context.Context, source providers.MetricSource, text string) (float64, []string, error) {
	if keys, ok := source.(providers.KeySource); ok {
		return keys.QueryKeys(ctx, text)
	}
	value, err := source.Query(ctx, text)
	return value, nil, err
}

func (q *queries) end(one query, missing []string, err error) {
	failure := ""
	if err != nil {
		failure = err.Error()
	}
	q.mu.Lock()
	a := q.known[one]
	changed := a.failure != failure
	a.asking, a.failure, a.missing = false, failure, missing
	q.mu.Unlock()
	switch {
	case !changed:
	case err != nil:
		q.t.log.Warn("metric source has no value", "source", one.source, "query", one.text, "error", err)
	default:
		q.t.log.Info("metric source has values again", "source", one.source, "query", one.text)
	}
}

// MissingKeys returns the keys that the last query for the metric did not find, if this node leads.
func (s *Scheduler) MissingKeys(m autoscaling.Metric) []string {
	if t := s.current.Load(); t != nil {
		t.queries.mu.Lock()
		defer t.queries.mu.Unlock()
		if a := t.queries.known[query{m.Source, m.Query}]; a != nil {
			return a.missing
		}
	}
	return nil
}

// failure says why the metric's source had no value last; it is empty if it had one.
func (q *queries) failure(m autoscaling.Metric) note.Note {
	q.mu.Lock()
	defer q.mu.Unlock()
	if a := q.known[query{m.Source, m.Query}]; a != nil && a.failure != "" {
		return note.SourceFails(m.Source, a.failure)
	}
	return ""
}

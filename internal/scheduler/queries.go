package scheduler

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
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
	tasks map[autoscaling.UID]judge.TaskHistory
}

// maxQueries bounds the queries to one source that are under way.
const maxQueries = 32

// sourceKey identifies a source. Those of the nodes' settings have no namespace.
type sourceKey struct{ namespace, source string }

type query struct {
	sourceKey
	text string
	// counters is set for the counters of a load rule. Then text counts the ended tasks.
	counters struct {
		id     uint64
		failed string
	}
}

// queryFor returns what a metric asks for in a namespace, whose own source hides one of the nodes' settings.
func queryFor(r fsm.Reader, namespace string, m autoscaling.Metric) query {
	if r.MetricSource(namespace, m.Source) == nil {
		namespace = ""
	}
	return query{sourceKey: sourceKey{namespace, m.Source}, text: m.Query}
}

type inquiry struct {
	slots   chan struct{} // shared by the queries to one source; an element for each that is under way
	last    time.Time     // when it was asked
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
	return &queries{t: t, known: map[query]*inquiry{}, tasks: map[autoscaling.UID]judge.TaskHistory{}}
}

// run asks the sources until ctx ends. A source that hangs delays no other one.
func (q *queries) run(ctx context.Context) {
	var asked sync.WaitGroup
	// The first pause is short, since the term may be.
	for pause := q.t.Limits.AlarmInterval / 4; providers.Pause(ctx, pause) == nil; pause = q.t.Limits.AlarmInterval {
		for one, w := range q.due() {
			asked.Go(func() { q.ask(ctx, one, w) })
		}
	}
	asked.Wait()
}

// due returns the queries whose time has come, and forgets those that nothing needs.
func (q *queries) due() map[query]*wanted {
	all := q.wanted()
	q.mu.Lock()
	defer q.mu.Unlock()
	view := q.t.State.View()
	maps.DeleteFunc(q.tasks, func(group autoscaling.UID, _ judge.TaskHistory) bool { return view.Group(group) == nil })
	slots := map[sourceKey]chan struct{}{}
	for one, a := range q.known {
		slots[one.sourceKey] = a.slots
		if all[one] == nil && !a.asking {
			delete(q.known, one)
		}
	}
	now := time.Now()
	for one, w := range all {
		if slots[one.sourceKey] == nil {
			slots[one.sourceKey] = make(chan struct{}, maxQueries)
		}
		a := q.known[one]
		if a == nil {
			a = &inquiry{slots: slots[one.sourceKey]}
			q.known[one] = a
		}
		if a.asking || now.Before(a.last.Add(w.every)) {
			delete(all, one)
			continue
		}
		a.asking = true
		a.last = now
	}
	return all
}

func (q *queries) wanted() map[query]*wanted {
	view := q.t.State.View()
	if len(q.t.MetricSources) == 0 && !view.HasMetricSources("") {
		return nil
	}
	all := map[query]*wanted{}
	add := func(g *autoscaling.Group, one query, every time.Duration) {
		if one.namespace == "" && q.t.MetricSources[one.source] == nil {
			return
		}
		w := all[one]
		if w == nil {
			w = &wanted{groups: map[autoscaling.UID]struct{}{}, every: q.t.Limits.QueryInterval}
			all[one] = w
		}
		w.groups[g.UID] = struct{}{}
		w.every = min(w.every, every)
	}
	want := func(g *autoscaling.Group, m *autoscaling.Metric, period time.Duration) {
		for input := range m.Reads() {
			if input.IsPolled() {
				add(g, queryFor(view.Reader, g.Namespace, input.Metric()), period/2) // a slow reply must not leave a period without a value
			}
		}
	}
	for g, alarm := range plan.EnabledAlarms(view.Reader, q.t.alarms.watched()) {
		want(g, &alarm.Metric, alarm.Period)
	}
	for _, group := range q.t.rules.watched() {
		for rule := range view.Rules(group) {
			if m, period := rule.Measures(); !rule.Disabled {
				want(view.Group(group), m, period)
			}
		}
		if load := versions.CountingRule(view.Reader, group); load != nil {
			g := view.Group(group)
			add(g, countersFor(view.Reader, g.Namespace, load), q.countersInterval(g))
		}
	}
	return all
}

// ask makes one query and stores its value for all groups that need it.
func (q *queries) ask(ctx context.Context, one query, w *wanted) {
	if one.counters.id != 0 {
		q.askCounters(ctx, one, w)
		return
	}
	value, missing, err := q.poll(ctx, one, one.text)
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

// poll waits for a free slot of the source, and queries it as the state has it then.
func (q *queries) poll(ctx context.Context, one query, text string) (value float64, missing []string, err error) {
	q.mu.Lock()
	slots := q.known[one].slots
	q.mu.Unlock()
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
		return 0, nil, ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, q.t.Limits.CallTimeout)
	defer cancel()
	if one.namespace == "" {
		return providers.QuerySource(ctx, q.t.MetricSources[one.source], text)
	}
	view := q.t.State.View()
	source := view.MetricSource(one.namespace, one.source)
	if source == nil {
		return 0, nil, errors.New("it was deleted")
	}
	return q.t.PollSource(ctx, view.Reader, source, text)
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
		q.t.log.Warn("metric source has no value", "namespace", one.namespace, "source", one.source, "query", one.text, "error", err)
	default:
		q.t.log.Info("metric source has values again", "namespace", one.namespace, "source", one.source, "query", one.text)
	}
}

// MissingKeys returns the keys that the last query for the metric did not find, if this node leads.
func (s *Scheduler) MissingKeys(namespace string, m autoscaling.Metric) []string {
	if t := s.current.Load(); t != nil {
		t.queries.mu.Lock()
		defer t.queries.mu.Unlock()
		if a := t.queries.known[queryFor(t.State.View().Reader, namespace, m)]; a != nil {
			return a.missing
		}
	}
	return nil
}

// failure says why the metric's source had no value last; it is empty if it had one.
func (q *queries) failure(namespace string, m autoscaling.Metric) note.Note {
	q.mu.Lock()
	defer q.mu.Unlock()
	if a := q.known[queryFor(q.t.State.View().Reader, namespace, m)]; a != nil && a.failure != "" {
		return note.SourceFails(m.Source, a.failure)
	}
	return ""
}

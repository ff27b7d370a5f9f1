package scheduler

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// set is an access list or a pool: the groups' parts of it, and the members that were
// written last. It is always written as a whole, one write at a time. Changes during a
// write are part of the next one.
type set struct {
	key    plan.SetKey
	shares map[autoscaling.UID]plan.Share

	dirty    bool
	writing  bool
	force    bool       // write it even if unchanged: in a new term, after a failure, every RewriteEvery
	whole    plan.Whole // written last
	written  time.Time  // when the write succeeded; zero: not in this term
	failures int
	retry    *time.Timer

	partial  *providers.Partial // the exceptions of the last write; nil: none
	partials int                // writes in a row that had some

	// For pools only, see pools.go.
	polling  bool
	again    bool // another reading was requested during this one
	poll     *time.Timer
	pollTime time.Time // when poll fires
	// hasStatus is set if the last reading has succeeded.
	hasStatus bool
}

// gather stores a group's parts of its lists and pools. It returns the sets that must
// be written, and those of which the group has a part.
func (t *term) gather(g *groupState, shares []plan.Share) (changed, watched []*set) {
	for _, old := range g.shares {
		if !slices.ContainsFunc(shares, func(s plan.Share) bool { return s.Key == old.Key }) {
			s := t.set(old.Key)
			delete(s.shares, g.uid)
			changed = append(changed, s)
		}
	}
	for n := range shares {
		s := t.set(shares[n].Key)
		old, had := s.shares[g.uid]
		s.shares[g.uid] = shares[n]
		if s.force || !had || shares[n].Waiting() || !shares[n].SameMembers(&old) {
			changed = append(changed, s)
		}
		watched = append(watched, s)
	}
	g.shares = shares
	return changed, watched
}

// share stores a group's parts and has the changed sets written.
func (t *term) share(ctx context.Context, g *groupState, shares []plan.Share) {
	changed, watched := t.gather(g, shares)
	for _, s := range changed {
		t.touch(ctx, s)
	}
	for _, s := range watched {
		t.lookAtPool(ctx, s)
	}
}

func (t *term) set(key plan.SetKey) *set {
	s := t.sets[key]
	if s == nil {
		s = &set{key: key, shares: map[autoscaling.UID]plan.Share{}, force: true}
		t.sets[key] = s
	}
	return s
}

// touch has the set written, now or after the current write or pause.
func (t *term) touch(ctx context.Context, s *set) {
	s.dirty = true
	if !s.writing && s.failures == 0 {
		t.write(ctx, s)
	}
}

// rewrite has every set written again, in case another program changed it.
func (t *term) rewrite(ctx context.Context) {
	for _, s := range t.sets {
		s.force = true
		t.touch(ctx, s)
	}
}

// write writes the set as the groups need it now.
func (t *term) write(ctx context.Context, s *set) {
	s.dirty = false
	whole := plan.WholeOf(s.key, s.shares)
	same := !s.force && whole.SameMembers(&s.whole)
	if same && !whole.Waiting() {
		if len(s.shares) == 0 {
			t.dropSet(s)
		}
		return
	}
	s.writing = true
	index := t.Index() // after the views that the shares were read from
	t.calls.Go(func() {
		var err error
		var found findings
		if !same {
			err = t.callSet(found.watch(ctx), &whole, index)
		}
		t.post(func(ctx context.Context) {
			if err == nil {
				t.reportDrift(s, found.drifted(s, &whole))
			}
			t.wrote(ctx, s, &whole, same, err)
		})
	})
}

func (t *term) callSet(ctx context.Context, w *plan.Whole, index uint64) error {
	ctx, cancel := context.WithTimeout(ctx, t.Limits.CallTimeout)
	defer cancel()
	if w.Key.Kind == plan.List {
		if l := t.AccessLists[w.Key.Provider]; l != nil {
			return l.SetEntries(ctx, t.fence, w.Key.Name, w.Entries)
		}
		return providers.Errorf(providers.NotFound, "no access list provider %s is configured on this node", w.Key.Provider)
	}
	if b := t.Balancers[w.Key.Provider]; b != nil {
		return b.SetTargets(ctx, t.fence, w.Key.Name, providers.TargetSet{Index: index, Targets: w.Targets, Registered: w.Registered})
	}
	return providers.Errorf(providers.NotFound, "no balancer %s is configured on this node", w.Key.Provider)
}

// wrote continues after a write and reports the instances that waited for it. The set
// stays busy until these facts are written, so that the next write does not report them
// again.
func (t *term) wrote(ctx context.Context, s *set, w *plan.Whole, same bool, err error) {
	if ctx.Err() != nil {
		return
	}
	action := "set list"
	if s.key.Kind == plan.Pool {
		action = "set pool"
	}
	if err != nil {
		t.meter.effects.WithLabelValues(action, string(providers.ClassOf(err))).Inc()
		t.stopIfReplaced(err)
	} else if !same {
		t.meter.effects.WithLabelValues(action, "OK").Inc()
	}
	partial, _ := errors.AsType[*providers.Partial](err)
	if err != nil && partial == nil {
		t.notWritten(s, w, err)
		return
	}
	s.failures = 0
	if !same {
		s.force = false
		s.whole, s.written, s.partial = *w, time.Now(), partial
		t.retryPartial(s)
	}
	facts := s.outcome(t.State.View(), w, same)
	if len(facts) == 0 {
		t.wroteAll(ctx, s)
		return
	}
	for n, f := range facts {
		report := fact{apply: f}
		if n == len(facts)-1 {
			report.then = func(ctx context.Context, _ error) { t.wroteAll(ctx, s) }
		}
		t.reporter.report(report)
	}
	t.lookAtPool(ctx, s)
}

// outcome returns the facts that follow from a write. Exceptions are recorded after a call only: an instance that two
// sets reject would otherwise change its status, and cause the next pass, without a pause.
func (s *set) outcome(view fsm.View, w *plan.Whole, same bool) []plan.Fact {
	switch {
	case s.partial == nil:
		return w.Written()
	case same:
		return w.Accepted(view, s.partial)
	}
	return append(w.Exceptions(view, s.partial), w.Accepted(view, s.partial)...)
}

// retryPartial has a set written again after a backoff if its last write had exceptions. Unlike the pause after a
// failure, this one delays no other change.
func (t *term) retryPartial(s *set) {
	if s.retry != nil {
		s.retry.Stop()
	}
	if s.partial == nil {
		s.partials = 0
		return
	}
	s.partials++
	t.log.Warn("list or pool written in part", "provider", s.key.Provider, "name", s.key.Name, "error", s.partial)
	s.retry = time.AfterFunc(retryAfter(s.partials), func() {
		t.post(func(ctx context.Context) {
			if t.sets[s.key] == s && ctx.Err() == nil {
				s.force = true
				t.touch(ctx, s)
			}
		})
	})
}

// wroteAll ends a write and starts the next one if the set changed meanwhile.
func (t *term) wroteAll(ctx context.Context, s *set) {
	s.writing = false
	switch {
	case s.dirty:
		t.write(ctx, s)
	case len(s.shares) == 0 && s.failures == 0:
		t.dropSet(s)
	}
}

// notWritten schedules another try and records the error on the waiting instances. A
// set that no longer exists at its provider and has no members is dropped.
func (t *term) notWritten(s *set, w *plan.Whole, err error) {
	view := t.State.View()
	if len(s.shares) == 0 && plan.Gone(view, err) {
		t.dropSet(s)
		return
	}
	s.writing, s.dirty, s.force = false, true, true
	s.failures++
	s.retry = time.AfterFunc(max(retryAfter(s.failures)/2, plan.RetryAfter(err)), func() {
		t.post(func(ctx context.Context) {
			if !s.writing && ctx.Err() == nil {
				t.write(ctx, s)
			}
		})
	})
	t.log.Warn("list or pool not written", "provider", s.key.Provider, "name", s.key.Name, "error", err)
	t.reporter.all(w.NotWritten(view, err))
}

// dropSet removes a set that no group has a part of.
func (t *term) dropSet(s *set) {
	s.stop()
	delete(t.sets, s.key)
}

func (s *set) stop() {
	for _, timer := range []*time.Timer{s.retry, s.poll} {
		if timer != nil {
			timer.Stop()
		}
	}
}

func (t *term) stopTimers() {
	for _, s := range t.sets {
		s.stop()
	}
}

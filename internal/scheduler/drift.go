package scheduler

import (
	"context"
	"sync"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// findings collects what a call to a provider found different in a list or pool.
type findings struct {
	mu    sync.Mutex
	found providers.Difference
}

func (f *findings) watch(ctx context.Context) context.Context {
	return providers.OnDifference(ctx, func(d providers.Difference) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.found.Missing = append(f.found.Missing, d.Missing...)
		f.found.Extra = append(f.found.Extra, d.Extra...)
	})
}

// drifted returns the part of a write's difference that others have caused, before the
// write is noted in the set. If the members changed too, the parts cannot be told apart.
// In the first write of a term, entries that an earlier leader has not yet removed look
// like drift, but what is missing was there: no instance waits for it.
func (f *findings) drifted(s *set, w *plan.Whole) providers.Difference {
	switch {
	case s.written.IsZero() && !w.Waiting():
		return providers.Difference{Missing: f.found.Missing}
	case s.written.IsZero() || s.failures > 0 || s.partial != nil || !w.SameMembers(&s.whole):
		return providers.Difference{}
	}
	return f.found
}

// reportDrift records that a list or pool was repaired.
func (t *term) reportDrift(s *set, d providers.Difference) {
	if len(d.Missing)+len(d.Extra) == 0 {
		return
	}
	r := reports.Drift{Provider: s.key.Provider, Name: s.key.Name, Pool: s.key.Kind == plan.Pool, Missing: d.Missing, Extra: d.Extra}
	if len(s.shares) == 1 {
		for uid := range s.shares {
			r.Group = uid
		}
	}
	t.log.Warn("list or pool was changed by others, repaired",
		"provider", r.Provider, "name", r.Name, "missing", len(d.Missing), "extra", len(d.Extra))
	t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordDrift(tx, r) }})
}

// reconcile compares what a group has at its providers with the state: its machines, access
// lists and pools.
func (t *term) reconcile(group autoscaling.UID) {
	v := t.State.View()
	g := v.Group(group)
	if g == nil {
		return
	}
	provider := assess.ProviderOf(v.Reader, g)
	t.post(func(ctx context.Context) {
		for _, s := range t.sets {
			if _, has := s.shares[group]; has {
				s.force = true
				t.touch(ctx, s)
			}
		}
		if o := t.observed[provider]; o != nil {
			for _, host := range o.responding() {
				o.afterListing(host, func() {})
			}
		}
	})
}

package scheduler

import (
	"context"
	"time"

	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

// lookAtPool schedules the next reading of a pool's status: after WaitInterval if an
// instance waits to be healthy or drained, else after PoolInterval. It never postpones a
// reading, since each pass over a group of the pool calls it.
func (t *term) lookAtPool(ctx context.Context, s *set) {
	if s.key.Kind != plan.Pool || s.polling {
		return
	}
	interval := t.Limits.PoolInterval
	if s.awaited() {
		interval = t.Limits.WaitInterval
	}
	if s.poll != nil && s.poll.Stop() {
		interval = min(interval, time.Until(s.pollTime))
	}
	s.pollTime = time.Now().Add(interval)
	s.poll = time.AfterFunc(interval, func() { t.post(func(ctx context.Context) { t.readPool(ctx, s) }) })
}

// awaited reports whether an instance waits to be healthy or drained in the pool.
func (s *set) awaited() bool {
	for _, share := range s.shares {
		if len(share.Draining)+len(share.Checking) > 0 {
			return true
		}
	}
	return false
}

// readPool reads the status of a pool once.
func (t *term) readPool(ctx context.Context, s *set) {
	if t.sets[s.key] != s || ctx.Err() != nil {
		return
	}
	b := t.Balancers[s.key.Provider]
	switch {
	case s.polling:
		s.again = true
		return
	case b == nil || s.written.IsZero() || len(s.whole.Targets) == 0:
		t.lookAtPool(ctx, s)
		return
	}
	s.polling, s.again = true, false
	began := time.Now()
	t.calls.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, t.Limits.CallTimeout)
		defer cancel()
		var found findings // a balancer that has lost targets may restore them
		statuses, err := b.Status(found.watch(ctx), s.key.Name)
		t.post(func(ctx context.Context) {
			t.reportDrift(s, found.found)
			s.polling = false
			s.hasStatus = err == nil
			if err == nil && ctx.Err() == nil {
				t.heardOf(s, began, statuses)
			}
			if s.again {
				t.readPool(ctx, s)
				return
			}
			t.lookAtPool(ctx, s)
		})
	})
}

// heardOf reports only the changes in a pool's status: samples stay out of the log.
func (t *term) heardOf(s *set, began time.Time, statuses []providers.TargetStatus) {
	drains := s.whole.Drains()
	status := plan.PoolStatus{
		Key: s.key, Statuses: s.whole.WithRejected(statuses, s.partial), Time: t.Now(),
		HasHealthCheck: t.Operations.Platform.Pool(s.key.Provider, s.key.Name).HasHealthCheck,
		Drains:         func(instance string) bool { return began.After(s.written) && drains(instance) },
		Masker:         t.masker(),
	}
	t.reporter.all(status.Heard(t.State.View()))
}

// watchPools reads a balancer's pools as soon as the balancer signals a change.
func (t *term) watchPools(ctx context.Context) {
	var ended []chan struct{}
	for name, b := range t.Balancers {
		w, ok := b.(providers.StatusWatcher)
		if !ok {
			continue
		}
		done := make(chan struct{})
		ended = append(ended, done)
		go func() { // waited for below
			defer close(done)
			for ctx.Err() == nil {
				wait := w.WatchStatus()
				t.demand.signal()
				t.post(func(ctx context.Context) { t.readPools(ctx, name) })
				if wait(ctx) != nil {
					return
				}
			}
		}()
	}
	for _, done := range ended {
		<-done
	}
}

func (t *term) readPools(ctx context.Context, provider string) {
	for key, s := range t.sets {
		if key.Kind == plan.Pool && key.Provider == provider {
			t.readPool(ctx, s)
		}
	}
}

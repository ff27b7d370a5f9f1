package scheduler

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

// laneKey is one host of a compute provider, or one zone if the provider has no hosts.
type laneKey struct {
	provider, zone, host string
}

// lane carries out the effects on the machines of one host or zone. It bounds the concurrent
// calls and their rate, and pauses while the host or zone does not respond.
type lane struct {
	t       *term
	key     laneKey
	compute providers.Compute
	batches providers.Launcher // nil: the provider takes no batches
	watch   *observer
	limiter *rate.Limiter
	breaker breaker

	waking bool // owned by the loop: workers are about to be started

	mu sync.Mutex
	// Machines that exist are started before all else, so that the first instances serve
	// early. Both queues together have at most one effect per instance.
	starts, others []plan.Machine
	workers        int
}

// enqueue starts an effect, unless one for the same machine is under way.
func (t *term) enqueue(ctx context.Context, m plan.Machine) {
	id := m.Key()
	if _, busy := t.busy[id]; busy {
		return
	}
	o := t.observed[m.Instance.Provider]
	if o == nil {
		t.reporter.report(fact{apply: t.withoutProvider(m)})
		return
	}
	key := laneKey{m.Instance.Provider, m.Instance.Zone, m.Instance.Host}
	l := t.lanes[key]
	if l == nil {
		limit := rate.Inf
		if t.Limits.CallsPerSecond > 0 {
			limit = rate.Limit(t.Limits.CallsPerSecond)
		}
		l = &lane{t: t, key: key, compute: o.compute, watch: o, limiter: rate.NewLimiter(limit, max(1, int(t.Limits.CallsPerSecond)))}
		l.batches, _ = o.compute.(providers.Launcher)
		t.lanes[key] = l
	}
	t.busy[id] = struct{}{}
	l.mu.Lock()
	if m.Action == plan.Start || m.Action == plan.Resume {
		l.starts = append(l.starts, m)
	} else {
		l.others = append(l.others, m)
	}
	l.mu.Unlock()
	if !l.waking { // after the loop has queued all effects that it has, so that they make batches
		l.waking = true
		t.post(func(ctx context.Context) {
			l.waking = false
			l.staff(ctx)
		})
	}
}

// withoutProvider returns the outcome of an effect at a provider that is not
// configured on this node. If the provider's machines were declared lost, the
// effect ends as if the machine did not exist.
func (t *term) withoutProvider(m plan.Machine) plan.Fact {
	provider := m.Instance.Provider
	if s := t.State.View().ProviderStore(provider); s != nil && s.Gone {
		outcome, _ := m.Outcome(providers.Machine{}, providers.Errorf(providers.NotFound, "%s", note.MachinesGivenUp(provider)))
		return outcome
	}
	return m.Failure(note.ComputeMissing(provider), time.Minute)
}

// staff starts workers for queued effects, up to Limits.Workers. It starts none
// before the host's first listing of the term; see observer.
func (l *lane) staff(ctx context.Context) {
	if !l.watch.host(l.key.host).listed {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for range min(len(l.starts)+len(l.others), l.t.Limits.Workers-l.workers) {
		l.workers++
		l.t.calls.Go(func() { l.work(ctx) })
	}
}

// work carries out effects until none is queued.
func (l *lane) work(ctx context.Context) {
	for {
		l.mu.Lock()
		effects := l.take()
		if len(effects) == 0 || ctx.Err() != nil {
			l.workers--
			l.mu.Unlock()
			return
		}
		l.mu.Unlock()
		if l.admit(ctx) {
			l.perform(ctx, effects)
			continue
		}
		l.t.post(func(ctx context.Context) {
			for _, m := range effects {
				l.t.release(ctx, m.Instance)
			}
		})
	}
}

// take takes the next effects for one call. They are several only if the provider takes
// batches of them. The caller holds mu.
func (l *lane) take() []plan.Machine {
	from := &l.starts
	if len(l.starts) == 0 {
		from = &l.others
	}
	n, most := 0, 1
	for n < min(len(*from), most) {
		if m := (*from)[n]; n == 0 && l.batches != nil && (m.Action == plan.Ensure || m.Action == plan.Start) {
			most = maxLaunches
		} else if n > 0 && m.Action != (*from)[0].Action {
			break
		}
		n++
	}
	effects := (*from)[:n:n]
	if *from = (*from)[n:]; len(*from) == 0 {
		*from = nil
	}
	return effects
}

// admit waits for the breaker and the rate limit. It returns false if ctx ended.
func (l *lane) admit(ctx context.Context) bool {
	for wait := l.breaker.wait(); wait > 0; wait = l.breaker.wait() {
		if providers.Pause(ctx, wait) != nil {
			return false
		}
	}
	if l.limiter.Wait(ctx) != nil {
		l.breaker.done(true) // no call was made
		return false
	}
	return true
}

// release allows the next effect on the machine. If the instance's next step has
// one, it starts at once, without a pass over the group.
func (t *term) release(ctx context.Context, was *autoscaling.Instance) {
	if delete(t.busy, was.ID); len(t.busy) == 0 {
		t.busy = map[autoscaling.InstanceID]struct{}{} // a map keeps the memory of its largest size
	}
	i := t.State.View().Instance(was.Group, was.ID)
	if i == nil || ctx.Err() != nil {
		return
	}
	m, ok, wake := plan.MachineOf(i, t.Now())
	if ok {
		t.enqueue(ctx, m)
	}
	if !ok && i.IsFinishing() { // a pass may have found its kill due during this effect
		wake = t.Now().Add(unchangedPause)
	}
	if wake != 0 {
		t.wakeAt(t.group(was.Group), wake)
	}
}

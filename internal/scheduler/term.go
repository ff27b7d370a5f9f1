package scheduler

import (
	"context"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/formula"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// term is the state of one term of leadership. The loop's goroutine owns groups, wakes,
// busy, lanes, sets, dirty and watchdog. Other goroutines pass it functions with post.
type term struct {
	*Scheduler
	fence providers.Fence
	began time.Time
	// lastEvent is the newest event before the term.
	lastEvent uint64
	glanced   uint64 // the newest event that a glance has read

	inbox        *inbox
	reporter     *reporter
	prober       *prober
	answers      *busyChecks
	alarms       *alarms
	rules        *rules
	formulas     formula.Cache
	usageReaders usageReaders
	demand       *demand
	queries      *queries
	preparer     *preparer
	images       *successorImages
	names        *nameKeeper
	ports        *portKeeper
	cohorts      cohorts
	outcomes     *outcomes
	history      responseHistory

	responses responses
	calls     sync.WaitGroup // calls to providers

	groups     map[autoscaling.UID]*groupState
	wakes      wakes
	busy       map[autoscaling.InstanceID]struct{} // machines with an effect queued or under way
	lanes      map[laneKey]*lane
	sets       map[plan.SetKey]*set
	observed   map[string]*observer
	dirty      []*groupState
	watchdog   watchdog
	writes     chan struct{} // has a value for each decision that is being written
	probeSlots chan struct{} // and for each probe of a version
}

func newTerm(s *Scheduler, fence providers.Fence) *term {
	t := &term{
		Scheduler: s, fence: fence, began: time.Now(), lastEvent: s.State.View().LastEvent(),
		inbox:    newInbox(),
		groups:   map[autoscaling.UID]*groupState{},
		busy:     map[autoscaling.InstanceID]struct{}{},
		lanes:    map[laneKey]*lane{},
		sets:     map[plan.SetKey]*set{},
		observed: map[string]*observer{},
		watchdog: watchdog{meter: s.meter},
		writes:   make(chan struct{}, maxWrites),

		probeSlots: make(chan struct{}, s.Limits.Probes),
	}
	t.reporter = newReporter(t)
	t.prober = newProber(t)
	t.answers = newBusyChecks(t)
	t.outcomes = newOutcomes()
	t.alarms = newAlarms(t)
	t.rules = newRules(t)
	t.demand = newDemand(t)
	t.queries = newQueries(t)
	t.preparer = newPreparer(t)
	t.images = newSuccessorImages(t)
	t.names = newNameKeeper(t)
	t.ports = newPortKeeper(t)
	for name, c := range s.Compute {
		t.observed[name] = newObserver(t, name, c)
	}
	return t
}

// run starts all goroutines of the term, works until ctx ends, and waits for them.
func (t *term) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	t.adaptTimes(ctx)
	t.forgetIdleGroups(ctx)
	var own sync.WaitGroup
	start := func(work func(context.Context)) { own.Go(func() { work(ctx) }) }
	for range reporters {
		start(t.reporter.run)
	}
	for _, o := range t.observed {
		start(o.run)
	}
	start(t.prober.run)
	start(t.answers.watch)
	start(t.alarms.run)
	start(t.rules.run)
	start(t.rules.writeSlots)
	start(t.demand.run)
	start(t.queries.run)
	start(t.preparer.run)
	start(t.images.run)
	start(t.names.run)
	start(t.adoptVolumes)
	volumes := t.forVolumes()
	start(volumes.MoveVolumes)
	start(volumes.KeepBackups)
	for name, compute := range t.Compute {
		if keeper, ok := compute.(providers.HostKeeper); ok {
			start(func(ctx context.Context) { t.keepHosts(ctx, name, keeper) })
		}
		_, keepsVolumes := compute.(providers.VolumeKeeper)
		if _, hasHosts := compute.(providers.HostLister); hasHosts || keepsVolumes {
			start((&surveyor{t: t, provider: name, keepsVolumes: keepsVolumes}).run)
		}
		if reader, ok := compute.(providers.Sampler); ok {
			start((&cloudMeter{t: t, provider: name, reader: reader}).run)
		}
		if vendor, ok := compute.(providers.Vendor); ok {
			start(func(ctx context.Context) { t.keepCatalog(ctx, name, vendor) })
		}
	}
	start(t.measure)
	start(t.measureTraffic)
	start(t.check)
	start(t.sweep)
	start(t.watchPools)
	start(t.logEvents)
	if t.Notifier != nil {
		n := newNotifier(t, t.State.View().Cluster())
		start(n.run)
		start(n.results.run)
		start(t.sendHeartbeats)
	}
	t.log.Info("takeover", "term", t.fence.Epoch)
	t.loop(ctx)
	cancel()
	own.Wait()
	t.await()
	return nil
}

// await waits for calls to providers, but not longer than ShutdownPatience.
func (t *term) await() {
	ended := make(chan struct{})
	go func() { // it ends with the last call
		t.calls.Wait()
		close(ended)
	}()
	patience := time.NewTimer(t.Limits.ShutdownPatience)
	defer patience.Stop()
	select {
	case <-ended:
	case <-patience.C:
		t.log.Warn("calls to providers did not end in time; they are fenced", "term", t.fence.Epoch)
	}
}

// grace reports whether the term is younger than TakeoverGrace.
func (t *term) grace() bool { return time.Since(t.began) < t.Limits.TakeoverGrace }

// post queues fn to be called on the loop's goroutine with the loop's context.
func (t *term) post(fn func(context.Context)) { t.inbox.put(fn) }

// do passes fn to the writer and returns its error. A panic in fn undoes its changes
// and is returned as an error.
func (t *term) do(ctx context.Context, fn func(tx *fsm.Tx, o control.Operations) error) error {
	return t.Writer.Do(ctx, func(tx *fsm.Tx) (err error) {
		defer recovered(&err)
		o := t.Operations
		o.Floor = t.rules.floor
		return fn(tx, o)
	})
}

// record is do for a function that refuses nothing.
func (t *term) record(ctx context.Context, fn func(tx *fsm.Tx)) error {
	return t.do(ctx, func(tx *fsm.Tx, _ control.Operations) error { fn(tx); return nil })
}

package builtin

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/probe"
)

// maxAttempts bounds the number of targets that one request or connection is tried on.
const maxAttempts = 8

// pool is one pool on this node.
type pool struct {
	name    string
	config  PoolConfig
	metrics poolMetrics
	bell    *bell
	node    *node
	rest    *route                                 // of the groups without host names
	table   atomic.Pointer[routeTable]             // replaced under mu
	boards  atomic.Pointer[map[string]*scoreboard] // by group; replaced under mu
	holder  holder

	background background
	forwarding forwarding

	certificates certificates
	stored       atomic.Pointer[Stored]

	known    chan struct{} // closed when the targets are, even if there are none
	setKnown func()

	stopAnnounced chan struct{} // closed when the node is about to stop
	announceStop  func()

	index      atomic.Uint64 // of the applied state that the targets belong to, or newer
	requests   atomic.Uint64
	errors     atomic.Uint64 // see providers.Traffic
	rejected   atomic.Uint64
	unanswered atomic.Uint64
	latency    [providers.LatencyBuckets]atomic.Uint64
	used       atomic.Bool // it has had targets or a challenge

	mu      sync.Mutex
	given   []providers.Target // the last set as it was given
	targets map[targetKey]*target
	groups  []Group
	gaps    map[string]time.Time // the start of each group's gap
	cohorts map[string]*cohort
	queues  map[string]*providers.Queue // by group
	address string                      // that the pool listens on; empty: none yet
	problem string                      // why the pool does not listen

	newPrefixes map[string]time.Time // when each group has gained one, see followPrefixes
}

func newPool(name string, config PoolConfig, metrics poolMetrics, bell *bell) *pool {
	p := &pool{name: name, config: config, metrics: metrics, bell: bell, targets: make(map[targetKey]*target)}
	p.forwarding = newForwarding(config)
	p.node = newNode(math.MaxInt64, func() bool { return true }) // until ShareNode
	p.rest = newRoute(config.MaxRequestsPerTarget)
	p.table.Store(&routeTable{rest: p.rest, all: []*route{p.rest}})
	p.boards.Store(new(map[string]*scoreboard))
	p.stored.Store(&Stored{})
	p.background = make(background, maxUnstarted)
	p.queues = map[string]*providers.Queue{}
	p.gaps = map[string]time.Time{}
	p.newPrefixes = map[string]time.Time{}
	p.known = make(chan struct{})
	p.setKnown = sync.OnceFunc(func() { close(p.known) })
	p.stopAnnounced = make(chan struct{})
	p.announceStop = sync.OnceFunc(func() { close(p.stopAnnounced) })
	return p
}

// set makes the pool serve exactly these targets. The order matters: new requests see the new rotation first. Requests
// that picked from the old one then find their target draining. The index is reported last.
func (p *pool) set(index uint64, targets []providers.Target) (changed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if changed = !slices.Equal(p.given, targets); changed {
		p.followGaps(targets)
		p.given = slices.Clone(targets)
		p.used.Store(true)
		p.replace(targets)
		p.holder.changed.ring()
		p.wakeQueues()
	}
	if p.index.Swap(index) != index || changed {
		p.bell.ring()
	}
	return changed
}

func (p *pool) replace(given []providers.Target) {
	p.collectCounts()
	takes := make(map[*target]bool, len(given))
	member := make(map[*target]bool, len(given))
	for _, g := range given {
		t := p.targets[keyOf(g)]
		if t == nil {
			t = newTarget(keyOf(g), p.config.IdleTimeout, p.bell.ring)
			t.gate.startTest = func() { p.startTest(t) }
			p.targets[t.key] = t
		}
		member[t] = true
		t.group = g.Group
		t.settings.Store(&targetSettings{group: g.Group, requestHeaders: g.RequestHeaders})
		if !g.Drain && !takes[t] {
			takes[t] = true
			t.marked.Store(g.Unhealthy)
			t.slow.since.Store(g.ServingSince)
			t.slow.window.Store(int64(g.SlowStart))
			t.draining.Store(false) // it may come back from draining
		}
	}
	p.assignCohorts(given)
	p.assignScores()
	p.distribute(p.table.Load())
	for key, t := range p.targets {
		if !takes[t] {
			t.drain()
		}
		if !member[t] {
			p.closeEndlessInGap(t)
		}
		if !member[t] && t.open.Load() == 0 {
			delete(p.targets, key)
		}
	}
}

// release ends what route.acquire began.
func (p *pool) release(t *target) {
	t.gate.free()
	p.finish(t)
}

// finish is release for a request that has freed its place.
func (p *pool) finish(t *target) {
	t.end()
	p.wakeQueuesOf(t)
}

// wakeQueuesOf wakes the queues that may wait for the target. They take turns at being first, so that none starves.
func (p *pool) wakeQueuesOf(t *target) {
	routes := t.routes.Load()
	if routes == nil {
		return
	}
	var first uint64
	if len(*routes) > 1 {
		first = t.turn.Add(1)
	}
	for n := range uint64(len(*routes)) {
		(*routes)[(first+n)%uint64(len(*routes))].wakeQueue()
	}
}

func (p *pool) wakeQueues() {
	for _, r := range p.table.Load().all {
		r.wakeQueue()
	}
}

func (p *pool) find(key targetKey) *target {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.targets[key]
}

// observe routes by the health that this node's check has found.
func (p *pool) observe(key targetKey, health providers.TargetHealth) {
	t := p.find(key)
	if t == nil || health == providers.TargetUnknown {
		return
	}
	t.down.Store(health == providers.TargetUnhealthy)
	if health == providers.TargetUnhealthy {
		t.awaiting.closeSilent()
	}
	if health == providers.TargetHealthy && !t.admitted.Swap(true) {
		t.endSkip() // it may have refused a second try while it started
		p.holder.changed.ring()
	}
	p.wakeQueuesOf(t)
}

// checkSilent completes the check of a pool without a path. The kernel accepts connections for a program that hangs, so
// a target that leaves its requests unanswered has to respond to one more.
func (p *pool) checkSilent(ctx context.Context, key targetKey, check HealthCheck) error {
	t := p.find(key)
	if check.HTTP != "" || t == nil || !t.silentFor(check.Timeout) {
		return nil
	}
	err := probe.Responds(ctx, t.hostPort, check.Timeout)
	if err == nil {
		t.askedAt.Store(0)
	}
	return err
}

func (p *pool) report() PoolReport {
	r := PoolReport{Pool: p.name, Index: p.index.Load()} // before open, see set
	r.Requests, r.Errors, r.Rejected = p.requests.Load(), p.errors.Load(), p.rejected.Load()
	r.Unanswered, r.Responses = p.unanswered.Load(), p.responses()
	if p.config.Mode != ModeTCP {
		r.Latencies = make(providers.Latencies, len(p.latency))
		for i := range p.latency {
			r.Latencies[i] = p.latency[i].Load()
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	table := p.table.Load()
	r.Problem, r.Cohorts, r.Demand, r.Groups = p.problem, p.cohortCounts(), p.holder.demand(table), table.traffic()
	r.Queues = p.reportQueues()
	now := time.Now()
	r.Busy = p.instancesWith(func(t *target) bool { return t.isBusy(now) })
	r.Working = p.instancesWith((*target).hasWork)
	for key, t := range p.targets {
		if open := p.openForDrain(t); open > 0 {
			r.Targets = append(r.Targets, TargetReport{Instance: key.instance, Open: open})
		}
	}
	sortReports(r.Targets)
	return r
}

// listening records the address that the pool listens on, or the reason why it does not. It reports whether that
// changed.
func (p *pool) listening(address, problem string) (news bool) {
	p.mu.Lock()
	news = p.address != address || p.problem != problem
	p.address, p.problem = address, problem
	p.mu.Unlock()
	if news {
		p.bell.ring()
	}
	return news
}

func (p *pool) closeIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, t := range p.targets {
		t.idle.closeOlder(0)
	}
}

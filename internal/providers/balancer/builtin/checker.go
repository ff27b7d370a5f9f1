package builtin

import (
	"cmp"
	"container/heap"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/probe"
)

// checkWorkers bounds the checks that run at once. The interval grows with more targets than they can check in it.
const checkWorkers = 64

// Checker is the active health check. Each node has one that its routing follows. Another one decides the health that
// the scheduler sees, so it runs while the node leads.
type Checker struct {
	pools  map[string]PoolConfig
	probe  func(ctx context.Context, check HealthCheck, hostPort string) error
	routed map[string]*pool // the pools whose routing follows the results; nil on the leader
	// isBusy reports whether a target serves at its concurrency limit, so that a check waits behind requests.
	isBusy func(pool string, key targetKey) bool
	bell   bell
	wake   chan struct{} // signals that a check is due earlier than Run expects

	mu      sync.Mutex
	targets map[string]map[targetKey]*checked // by pool
	due     dueHeap
}

// groupCheck is what a group changes in the check of its targets. Fields that are zero are the pool's.
type groupCheck struct {
	path    string
	host    string
	timeout time.Duration
}

func groupCheckOf(t providers.Target) groupCheck {
	return groupCheck{path: t.CheckPath, host: t.CheckHost, timeout: t.CheckTimeout}
}

// checked is one target under check.
type checked struct {
	pool string
	key  targetKey
	groupCheck
	health
	due     time.Time
	at      int  // in the heap; -1: not in it
	running bool // a check runs
	gone    bool // draining or removed: no more checks, and the result of a running one is ignored
}

// NewChecker returns a checker of these pools.
func NewChecker(pools map[string]PoolConfig) (*Checker, error) {
	pools, err := checkPools(pools)
	if err != nil {
		return nil, err
	}
	return newChecker(pools), nil
}

func (h HealthCheck) request() probe.Request {
	return probe.Request{Path: h.HTTP, Host: h.Host, DirectHost: h.Host, Scheme: h.scheme}
}

func newChecker(pools map[string]PoolConfig) *Checker {
	c := &Checker{
		pools: pools,
		probe: func(ctx context.Context, check HealthCheck, hostPort string) error {
			return probe.Check(ctx, hostPort, check.request(), check.Timeout)
		},
		isBusy:  func(string, targetKey) bool { return false },
		wake:    make(chan struct{}, 1),
		targets: make(map[string]map[targetKey]*checked, len(pools)),
	}
	for name := range pools {
		c.targets[name] = make(map[targetKey]*checked)
	}
	return c
}

// SetTargets starts to check new targets of the pool at once and stops checking removed ones. A draining target is no
// longer checked and keeps its last state.
func (c *Checker) SetTargets(pool string, targets []providers.Target) {
	c.mu.Lock()
	defer c.mu.Unlock()
	have := c.targets[pool]
	if have == nil {
		return
	}
	next := make(map[targetKey]*checked, len(targets))
	for _, t := range targets {
		key := keyOf(t)
		if next[key] != nil {
			continue // listed twice
		}
		k := have[key]
		if k == nil {
			k = &checked{pool: pool, key: key, at: -1, health: health{state: providers.TargetUnknown}}
		}
		delete(have, key)
		next[key] = k
		k.groupCheck = groupCheckOf(t)
		if k.gone = t.Drain; k.gone {
			c.unschedule(k)
		} else if k.at < 0 && !k.running {
			c.schedule(k, time.Now())
		}
	}
	for _, k := range have {
		k.gone = true
		c.unschedule(k)
	}
	c.targets[pool] = next
}

// status returns the health of one target of the last set.
func (c *Checker) status(pool string, key targetKey) (state providers.TargetHealth, message string, redirected bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k := c.targets[pool][key]; k != nil {
		return k.state, k.message, k.redirected
	}
	return providers.TargetUnknown, "", false
}

// hasPassed reports whether the target has passed its present check. A timeout that was excused is no pass.
func (c *Checker) hasPassed(pool string, t providers.Target) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	k := c.targets[pool][keyOf(t)]
	return k != nil && k.passed != nil && *k.passed == groupCheckOf(t)
}

// Changed returns a channel that the next change of a target's health closes.
func (c *Checker) Changed() <-chan struct{} { return c.bell.changed() }

// Run checks until ctx ends. Then it discards the results, which are outdated when this node leads again.
func (c *Checker) Run(ctx context.Context) error {
	room := make(chan struct{}, checkWorkers)
	var checks sync.WaitGroup
	defer c.reset()
	defer checks.Wait()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		k, wait := c.next(time.Now())
		if k != nil {
			select {
			case room <- struct{}{}:
			case <-ctx.Done():
				return nil
			}
			checks.Go(func() {
				c.check(ctx, k)
				<-room
			})
			continue
		}
		timer.Reset(wait)
		select {
		case <-timer.C:
		case <-c.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// check checks one target and schedules its next check.
func (c *Checker) check(ctx context.Context, k *checked) {
	config := c.pools[k.pool].HealthCheck
	config.scheme = c.pools[k.pool].clientScheme()
	c.mu.Lock()
	own := k.groupCheck
	c.mu.Unlock()
	config.HTTP, config.Host = cmp.Or(own.path, config.HTTP), cmp.Or(own.host, config.Host)
	config.Timeout = cmp.Or(own.timeout, config.Timeout)
	begin := time.Now()
	err := c.probe(ctx, config, k.key.hostPort())
	if p := c.routed[k.pool]; p != nil {
		p.testAfterCheck(ctx, k.key, config, time.Since(begin), err)
		if err == nil {
			err = p.checkSilent(ctx, k.key, config)
		}
		if t := p.find(k.key); t != nil && isPass(err) {
			t.gate.notePassedCheck()
		}
	}
	if errors.Is(err, probe.ErrTimeout) && c.isBusy(k.pool, k.key) {
		err = errExcused
	}
	if ctx.Err() != nil {
		return // the check was cancelled
	}
	c.note(k, begin, err, config, own)
}

func isPass(err error) bool { return err == nil || errors.Is(err, probe.ErrRedirected) }

// note records the result of a check.
func (c *Checker) note(k *checked, begin time.Time, err error, config HealthCheck, own groupCheck) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k.running = false
	if k.gone {
		return
	}
	if isPass(err) {
		k.passed = &own
	}
	if k.note(err, config) {
		c.bell.ring()
	}
	pause := k.health.next(config)
	if p := c.routed[k.pool]; p != nil {
		p.observe(k.key, k.state)
		if !k.ever {
			if targets := p.awaitedAmong(k.key); targets > 0 {
				pause = min(pause, heldPause*time.Duration(targets))
			}
		}
	}
	c.schedule(k, begin.Add(pause))
}

// hurry checks the pool's targets immediately that have not passed a check yet.
func (c *Checker) hurry(pool string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, k := range c.targets[pool] {
		if !k.ever && k.at >= 0 {
			c.unschedule(k)
			c.schedule(k, time.Now())
		}
	}
}

func (c *Checker) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.due = nil
	for _, targets := range c.targets {
		for _, k := range targets {
			k.health, k.at, k.running = health{state: providers.TargetUnknown}, -1, false
			if !k.gone {
				c.schedule(k, time.Now())
			}
		}
	}
}

// next returns the target that is due, or the time until one is.
func (c *Checker) next(now time.Time) (*checked, time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.due) == 0 {
		return nil, time.Hour
	}
	if wait := c.due[0].due.Sub(now); wait > 0 {
		return nil, wait
	}
	k := heap.Pop(&c.due).(*checked)
	k.running = true
	return k, 0
}

func (c *Checker) schedule(k *checked, at time.Time) {
	k.due = at
	heap.Push(&c.due, k)
	select {
	case c.wake <- struct{}{}:
	default: // it is awake already
	}
}

func (c *Checker) unschedule(k *checked) {
	if k.at >= 0 {
		heap.Remove(&c.due, k.at)
	}
}

// dueHeap orders targets by their next check.
type dueHeap []*checked

func (h dueHeap) Len() int           { return len(h) }
func (h dueHeap) Less(i, j int) bool { return h[i].due.Before(h[j].due) }
func (h dueHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i]; h[i].at, h[j].at = i, j }

func (h *dueHeap) Push(x any) {
	k := x.(*checked)
	k.at = len(*h)
	*h = append(*h, k)
}

func (h *dueHeap) Pop() any {
	last := len(*h) - 1
	k := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	k.at = -1
	return k
}

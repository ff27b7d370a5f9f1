package scheduler

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	// idleInterval is the precision of idle_time. A held request does not wait for it.
	idleInterval = 500 * time.Millisecond
	// demandRetry is the time between attempts to wake a group, or to let it sleep, that have changed nothing.
	demandRetry = time.Second
)

// demand wakes groups that scale to zero when a node holds a request for them, and lets them sleep when they are idle.
type demand struct {
	t       *term
	changes *batcher[func(*fsm.Tx)] // written by run itself, so that the next turn sees them
	ready   chan struct{}           // has a value when a report or a group has changed

	mu     sync.Mutex
	groups map[autoscaling.UID]*idleGroup // those that hold requests
}

// idleGroup is what a term remembers of a group that holds requests. run owns it.
type idleGroup struct {
	uid        autoscaling.UID
	generation uint64
	requests   uint64
	since      time.Time // when it became idle; zero: it is not
	notBefore  time.Time // of the next attempt in this generation

	failures int32     // the group's failed launches when it became idle
	serving  time.Time // since when an instance is in service; zero: none is
}

// observe follows the group's requests and instances.
func (w *idleGroup) observe(r fsm.Reader, g *autoscaling.Group, sum providers.Demand, complete bool, now time.Time) {
	switch {
	case !complete || sum.Open > 0 || !control.CountsIdleTime(g):
		w.since = time.Time{}
	case w.since.IsZero() || sum.Requests != w.requests:
		w.since, w.requests, w.failures = now, sum.Requests, g.LaunchFailures
	}
	if r.Counts(g.UID).ByState[autoscaling.InService] == 0 {
		w.serving = time.Time{}
	} else if w.serving.IsZero() {
		w.serving = now
	}
}

// isIdle reports whether the group has had no request for its idle_time. A launch that is only slow keeps it awake.
func (w *idleGroup) isIdle(r fsm.Reader, g *autoscaling.Group, now time.Time) bool {
	lasted := func(since time.Time) bool { return !since.IsZero() && now.Sub(since) >= g.ScaleToZero.IdleTime }
	if !lasted(w.since) {
		return false
	}
	if w.serving.IsZero() {
		return g.LaunchFailures > w.failures || control.IsStalled(r, g)
	}
	return lasted(w.serving)
}

func newDemand(t *term) *demand {
	apply := someOf(func(tx *fsm.Tx, change func(*fsm.Tx)) { change(tx) })
	return &demand{
		t: t, ready: make(chan struct{}, 1), groups: map[autoscaling.UID]*idleGroup{},
		changes: newBatcher(t, "sleep or wake not written", apply, func([]func(*fsm.Tx), error) {}),
	}
}

// note remembers whether a group holds requests. It is called when the group has changed.
func (d *demand) note(v fsm.View, uid autoscaling.UID) {
	g := v.Group(uid)
	d.mu.Lock()
	defer d.mu.Unlock()
	if g == nil || !g.HoldsRequests() {
		delete(d.groups, uid)
		return
	}
	if d.groups[uid] == nil {
		d.groups[uid] = &idleGroup{uid: uid}
	}
	d.signal()
}

func (d *demand) signal() {
	select {
	case d.ready <- struct{}{}:
	default:
	}
}

func (d *demand) run(ctx context.Context) {
	for ctx.Err() == nil {
		began := time.Now()
		d.mu.Lock()
		groups := slices.Collect(maps.Values(d.groups))
		d.mu.Unlock()
		var tick <-chan time.Time
		if len(groups) > 0 {
			changes := d.turn(groups, began)
			took := time.Since(began)
			d.changes.write(ctx, changes)
			if took > time.Millisecond { // reports may change with every log entry, and thousands of groups are not read with each
				_ = providers.Pause(ctx, min(passShare*took, idleInterval))
			}
			tick = time.After(idleInterval)
		}
		select {
		case <-ctx.Done():
		case <-d.ready:
		case <-tick:
		}
	}
}

// turn compares the groups with the nodes' reports, and returns what is to be written.
func (d *demand) turn(groups []*idleGroup, now time.Time) (changes []func(*fsm.Tx)) {
	view, o := d.t.State.View(), d.t.Operations
	pools := map[poolKey]poolDemand{}
	for _, w := range groups {
		g := view.Group(w.uid)
		if g == nil {
			continue
		}
		sum, complete := d.read(g, pools)
		if g.Generation != w.generation {
			*w = idleGroup{uid: w.uid, generation: g.Generation}
		}
		w.observe(view.Reader, g, sum, complete, now)
		switch {
		case now.Before(w.notBefore):
		case sum.Held > 0 && g.IsAsleep():
			w.notBefore = now.Add(demandRetry)
			changes = append(changes, func(tx *fsm.Tx) { o.Wake(tx, g.UID) })
		case sum.Held > 0 && upkeep.HurryDue(view.Reader, g, d.t.Now()):
			w.notBefore = now.Add(demandRetry)
			changes = append(changes, func(tx *fsm.Tx) { upkeep.Hurry(tx, g.UID) })
		case w.isIdle(view.Reader, g, now):
			w.notBefore = now.Add(demandRetry)
			if o.MaySleep(view.Reader, g, d.t.Now()) {
				changes = append(changes, func(tx *fsm.Tx) { o.Sleep(tx, g.UID, g.Generation) })
			}
		}
	}
	return changes
}

// poolDemand is the result of providers.DemandReporter for a pool.
type poolDemand struct {
	groups   map[string]providers.Demand
	complete bool
}

// read returns the demand on all pools of a group. pools has those that were read in this turn.
func (d *demand) read(g *autoscaling.Group, pools map[poolKey]poolDemand) (sum providers.Demand, complete bool) {
	complete = true
	for _, b := range g.Balancers {
		key := poolKey{b.Provider, b.Pool}
		pool, known := pools[key]
		if reporter, ok := d.t.Balancers[b.Provider].(providers.DemandReporter); ok && !known {
			pool.groups, pool.complete = reporter.Demand(b.Pool, maxTrafficAge)
			pools[key] = pool
		}
		sum, complete = sum.Plus(pool.groups[string(g.UID)]), complete && pool.complete
	}
	return sum, complete
}

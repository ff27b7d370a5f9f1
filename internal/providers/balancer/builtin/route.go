package builtin

import (
	"context"
	"slices"
	"sync/atomic"
)

// route is where the requests for some host names or prefixes go: the targets of all groups that have
// them. Health, retries, the queue and holding each stay within a route.
type route struct {
	limit      int         // of open requests on a target; 0: none
	fixedQueue *fixedQueue // nil without a limit

	queue          queue
	hasConcurrency atomic.Bool // a target has a concurrency, so requests wait in queue and not in fixedQueue
	counts         routeCounts
	unserved       atomic.Uint64 // a cursor, see countUnserved

	live    atomic.Pointer[rotation] // the targets that get new traffic
	size    atomic.Int32             // their number
	cursor  atomic.Uint64
	policy  atomic.Pointer[holdPolicy] // nil: nothing is held
	groups  atomic.Pointer[[]Group]
	tallies atomic.Pointer[[]*tally] // that count its requests; none in a pool without host names

	affinities atomic.Pointer[affinities]
}

func newRoute(limit int) *route {
	r := &route{limit: limit}
	if limit > 0 {
		r.fixedQueue = &fixedQueue{queue: queue{route: r, homes: homes{}}}
	}
	r.queue.route = r
	r.queue.homes = homes{}
	r.live.Store(&rotation{})
	r.setGroups(nil)
	r.tallies.Store(new([]*tally))
	return r
}

func (r *route) setGroups(groups []Group) {
	r.groups.Store(&groups)
	r.policy.Store(newHoldPolicy(groups))
}

// payer returns the group whose share of memory the route's requests take. It is empty for nil.
func (r *route) payer() string {
	if r == nil {
		return ""
	}
	if groups := *r.groups.Load(); len(groups) > 0 {
		return groups[0].UID
	}
	return ""
}

// acquire returns a target that fits the preference and counts the request as open until pool.release. It fails with
// errNoTarget, with errBusy, or when ctx ends in the queue.
func (r *route) acquire(ctx context.Context, pref preference) (*target, error) {
	if r.fixedQueue != nil {
		return r.fixedQueue.wait(ctx, pref)
	}
	if t, _ := r.take(pref); t != nil {
		return t, nil
	}
	return nil, errNoTarget
}

// take picks a target that fits the preference and counts the request on it. It returns nil if there is none. The loop ends,
// because a round fails only if its target passes its turn or drains, or another request has begun or ended on it.
func (r *route) take(pref preference) (*target, bool) {
	for {
		l := r.laneFor(pref)
		cursor := l.cursor.Add(1)
		t, passed, busy := l.targets.pick(cursor, pref.tried, r.limit)
		if t == nil {
			l.cursor.CompareAndSwap(cursor, cursor-1) // or requests that wait would use up the turns of full targets
			return nil, busy
		}
		if passed > 0 {
			l.cursor.Add(uint64(passed)) // or the target would also get the turns of those before it
		}
		if !t.slow.takesTurn() {
			continue
		}
		if other, busy := r.spareWitness(t, l, pref); other != nil || busy {
			return other, busy
		}
		t = l.leastLoaded(t, cursor, pref.tried, r.limit)
		if t.enter(r.limit, l.isExact) {
			return t, false
		}
	}
}

// takeImmediately is take for a request that finds no queue.
func (r *route) takeImmediately(pref preference) (*target, bool) {
	if t := r.takeForNewVersion(pref); t != nil {
		return t, false
	}
	return r.take(pref)
}

// takeBeyondLimit is take as if no target had a limit. The loop ends, because a round fails only if its target drains.
func (r *route) takeBeyondLimit(pref preference) *target {
	for {
		l := r.laneFor(pref)
		t := l.targets.from(l.cursor.Add(1), pref.tried)
		if t == nil {
			return nil
		}
		if t.begin(0, l.isExact) {
			t.gate.places.Add(1)
			return t
		}
	}
}

func (r *route) wakeQueue() {
	r.queue.wake()
	if r.fixedQueue != nil {
		r.fixedQueue.wake()
	}
}

// hasAlternative reports whether a target that was not tried may stand in for t. No unhealthy one does for a healthy one.
func (r *route) hasAlternative(t *target, pref preference) bool {
	other := r.laneFor(pref).targets.from(0, pref.tried)
	return other != nil && (other.rank() < rankUnhealthy || t.rank() >= rankUnhealthy)
}

// hasAdmitted reports whether a target that takes new traffic has passed a check of this node.
func (r *route) hasAdmitted() bool {
	return slices.ContainsFunc(*r.live.Load(), func(t *target) bool { return t.admitted.Load() })
}

// lacksHealthy reports whether the route has targets, but no healthy one.
func (r *route) lacksHealthy() bool {
	t := r.live.Load().from(0, nil)
	return t != nil && t.rank() != rankHealthy
}

package builtin

import (
	"context"
	"errors"
	"net"
	"time"
)

// arrive finds the route of a request, and counts it there until leaveRoute. Host and path are empty in mode tcp.
func (p *pool) arrive(host, path string, client net.Conn) *exchange {
	x := &exchange{pool: p, begin: time.Now(), host: host, path: path, watched: client, table: p.table.Load()}
	x.enterRoute(x.table.find(host, path))
	return x
}

func (x *exchange) enterRoute(r *route) {
	x.route = r
	x.tallies = nil
	if r == nil {
		return
	}
	policy := r.policy.Load()
	r.counts.arrivals.Add(1)
	x.tallies = *r.tallies.Load()
	x.quiet = policy != nil && policy.isQuiet(x.path)
	for _, c := range x.tallies {
		c.requests.Add(1)
	}
	x.countDemand(1)
}

func (x *exchange) leaveRoute() { x.countDemand(-1) }

func (x *exchange) countDemand(n int32) {
	if x.quiet {
		return
	}
	if x.route == x.pool.rest {
		x.pool.holder.rest.add(n)
	}
	for _, c := range x.tallies {
		c.demand.add(n)
	}
}

// reroute moves the request to the route that its host and path have now. It reports whether the routes have changed, also if
// its own is the same: it may have been another in between.
func (x *exchange) reroute() bool {
	x.pool.mu.Lock() // waits for a change that has taken the route's targets and not yet replaced the table
	table := x.pool.table.Load()
	x.pool.mu.Unlock()
	if table == x.table {
		return false
	}
	x.table = table
	if r := table.find(x.host, x.path); r != x.route {
		x.leaveRoute()
		x.enterRoute(r)
	}
	return true
}

// acquire is route.acquire, but first waits for an admitted target if a group of the route holds requests. A request that was
// held may get a target again that it has tried: all held ones arrive together, and may overflow its listen backlog.
//
// The loop ends, because only a route without targets has none for a request that has tried none, and then hold waits. Other
// rounds each follow a change of the groups.
func (x *exchange) acquire(ctx context.Context, pref preference) (*target, error) {
	for x.route != nil {
		r := x.route
		if r.policy.Load() != nil && !r.hasAdmitted() && pref.stickiness != stickyOnly {
			if err := x.hold(ctx); x.reroute() {
				continue
			} else if err != nil {
				return nil, err
			}
		}
		t, err := x.takeTurn(ctx, pref)
		failedUnheld := len(pref.tried) > 0 && x.holdDeadline.IsZero()
		switch {
		case err == nil:
			x.countOpen(1)
			return t, nil
		case !errors.Is(err, errNoTarget), pref.stickiness == stickyOnly:
			return nil, err
		case x.reroute():
		case r.policy.Load() == nil, failedUnheld && r.hasAdmitted():
			return nil, err
		default:
			pref.tried = nil
		}
	}
	return nil, errNoRoute
}

// releaseTarget ends what acquire began, in mode tcp.
func (x *exchange) releaseTarget(t *target) {
	x.countOpen(-1)
	x.pool.release(t)
}

func (x *exchange) countOpen(n int64) {
	for _, c := range x.tallies {
		c.onTargets.Add(n)
	}
}

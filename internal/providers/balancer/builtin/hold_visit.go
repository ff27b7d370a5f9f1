package builtin

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// errAsleep ends a quiet request that the node answers itself.
var errAsleep = errors.New("the group is asleep")

// visit is a request, or a connection in mode tcp, from its arrival at a pool to its end.
type visit struct {
	pool       *pool
	host, path string
	table      *routeTable // in which the route was found
	route      *route      // nil: no group has the host
	tallies    []*tally    // of the route
	quiet      bool
	cost       int64 // bytes of memory
	// client is watched while the visit is held; nil: its context ends when the client leaves.
	client   net.Conn
	deadline time.Time     // of holding; zero: it has not been held
	heldFor  time.Duration // so far

	// For the clientQueue.
	arrived   time.Time
	queuedFor time.Duration   // so far
	leftAt    time.Time       // when its client left the queue; zero: it did not
	aborted   <-chan struct{} // closed when the node waits for no request any more
}

// arrive counts a visit until its end. Host and path are empty in mode tcp.
func (p *pool) arrive(host, path string, client net.Conn) visit {
	v := visit{pool: p, host: host, path: path, client: client, table: p.table.Load()}
	v.enter(v.table.find(host))
	return v
}

func (v *visit) enter(r *route) {
	if v.route, v.tallies = r, nil; r == nil {
		return
	}
	policy := r.policy.Load()
	r.counts.arrivals.Add(1)
	v.tallies, v.quiet = *r.tallies.Load(), policy != nil && policy.isQuiet(v.path)
	for _, c := range v.tallies {
		c.requests.Add(1)
	}
	v.countDemand(1)
}

func (v *visit) end() { v.countDemand(-1) }

func (v *visit) countDemand(n int32) {
	if v.quiet {
		return
	}
	if v.route == v.pool.rest {
		v.pool.holder.rest.add(n)
	}
	for _, c := range v.tallies {
		c.demand.add(n)
	}
}

// reroute moves the visit to the route that its host has now. It reports whether the routes have changed, also if the host's
// is the same: it may have been another in between.
func (v *visit) reroute() bool {
	v.pool.mu.Lock() // waits for a change that has taken the route's targets and not yet replaced the table
	table := v.pool.table.Load()
	v.pool.mu.Unlock()
	if table == v.table {
		return false
	}
	v.table = table
	if r := table.find(v.host); r != v.route {
		v.end()
		v.enter(r)
	}
	return true
}

// acquire is route.acquire, but first waits for an admitted target if a group of the route holds requests. A visit that was
// held may get a target again that it has tried: all held ones arrive together, and may overflow its listen backlog.
//
// The loop ends, because only a route without targets has none for a visit that has tried none, and then hold waits. Other
// rounds each follow a change of the groups.
func (v *visit) acquire(ctx context.Context, w wish) (*target, error) {
	for v.route != nil {
		r := v.route
		if r.policy.Load() != nil && !r.hasAdmitted() && w.bond != bondOnly {
			if err := v.hold(ctx); v.reroute() {
				continue
			} else if err != nil {
				return nil, err
			}
		}
		t, err := v.takeTurn(ctx, w)
		failedUnheld := len(w.tried) > 0 && v.deadline.IsZero()
		switch {
		case err == nil:
			v.countOpen(1)
			return t, nil
		case !errors.Is(err, errNoTarget), w.bond == bondOnly:
			return nil, err
		case v.reroute():
		case r.policy.Load() == nil, failedUnheld && r.hasAdmitted():
			return nil, err
		default:
			w.tried = nil
		}
	}
	return nil, errNoRoute
}

// release ends what acquire began.
func (v *visit) release(t *target) {
	v.countOpen(-1)
	v.pool.release(t)
}

func (v *visit) countOpen(n int64) {
	for _, c := range v.tallies {
		c.onTargets.Add(n)
	}
}

// hold returns nil when the route has an admitted target, holds no more requests or has lost the host. It returns
// errNoTarget if there is no place, the time is up, the client has left or the node stops, and errNoMemory if the
// budget is used up.
func (v *visit) hold(ctx context.Context) error {
	p, h := v.pool, &v.pool.holder
	policy := v.route.policy.Load()
	if policy == nil {
		return nil
	}
	if v.quiet && policy.asleep && p.node.hasLeader() {
		return errAsleep
	}
	memory, ok := p.node.waiting.take(v.route.payer(), v.cost)
	if !ok {
		return errNoMemory
	}
	defer memory.release()
	entered, news := h.enter(policy.groups, v.quiet)
	if len(entered) == 0 {
		return errNoTarget
	}
	if news {
		p.bell.ring()
		h.hurry()
	}
	began := time.Now()
	defer func() {
		if v.heldFor += time.Since(began); h.leave(entered, v.quiet) {
			p.bell.ring()
		}
	}()
	if v.deadline.IsZero() {
		v.deadline = began.Add(policy.timeout)
	}
	ctx, cancel := context.WithDeadline(ctx, v.deadline)
	defer cancel()
	defer watchHangUp(v.client, p.config.Mode, cancel)()
	for {
		changed := h.changed.changed()
		switch policy := v.route.policy.Load(); {
		case policy == nil || v.route.hasAdmitted() || p.table.Load().find(v.host) != v.route:
			return nil
		case v.quiet && policy.asleep:
			return p.node.confirmAsleep(ctx)
		case h.stopped.Load():
			return errNoTarget
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return errNoTarget
		}
	}
}

// watchHangUp calls left when the client hangs up, and reads nothing. No other goroutine may read from the client until
// stop has returned.
func watchHangUp(client net.Conn, mode Mode, left func()) (stop func()) {
	socket, ok := client.(syscall.Conn)
	if !ok {
		return func() {}
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		raw, err := socket.SyscallConn()
		if err == nil && raw.Read(func(fd uintptr) bool { return hasHungUp(int(fd), mode) }) == nil {
			left()
		}
	}()
	return func() { // deadlines fail only on a closed connection
		_ = client.SetReadDeadline(time.Unix(1, 0))
		<-done
		_ = client.SetReadDeadline(time.Time{})
	}
}

// hasHungUp reports whether the client has reset the connection or closed its side. In mode tcp, a client that has sent
// data before it closed its side still expects that to be delivered.
func hasHungUp(fd int, mode Mode) bool {
	fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}
	_, err := unix.Poll(fds, 0)
	for errors.Is(err, unix.EINTR) {
		_, err = unix.Poll(fds, 0)
	}
	if events := fds[0].Revents; mode != ModeTCP || events != unix.POLLRDHUP {
		return events != 0
	}
	unread, err := unix.IoctlGetInt(fd, unix.SIOCINQ)
	return err == nil && unread == 0
}

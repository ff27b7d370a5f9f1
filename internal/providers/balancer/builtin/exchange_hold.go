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

// hold returns nil when the route has an admitted target, holds no more requests or has lost the host. It returns
// errNoTarget if there is no place, the time is up, the client has left or the node stops, and errNoMemory if the
// budget is used up.
func (x *exchange) hold(ctx context.Context) error {
	p, h := x.pool, &x.pool.holder
	policy := x.route.policy.Load()
	if policy == nil {
		return nil
	}
	if x.quiet && policy.asleep && p.node.hasLeader() {
		return errAsleep
	}
	memory, ok := p.node.waiting.take(x.route.payer(), x.cost)
	if !ok {
		return errNoMemory
	}
	defer memory.release()
	entered, news := h.enter(policy.groups, x.quiet)
	if len(entered) == 0 {
		return errNoTarget
	}
	if news {
		p.bell.ring()
		h.hurry()
	}
	began := time.Now()
	defer func() {
		if x.heldFor += time.Since(began); h.leave(entered, x.quiet) {
			p.bell.ring()
		}
	}()
	if x.holdDeadline.IsZero() {
		x.holdDeadline = began.Add(policy.timeout)
	}
	ctx, cancel := context.WithDeadline(ctx, x.holdDeadline)
	defer cancel()
	defer watchHangUp(x.watched, p.config.Mode, cancel)()
	for {
		changed := h.changed.changed()
		switch policy := x.route.policy.Load(); {
		case policy == nil || x.route.hasAdmitted() || p.table.Load().find(x.host, x.path) != x.route:
			return nil
		case x.quiet && policy.asleep:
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

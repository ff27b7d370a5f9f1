package builtin

import (
	"context"
	"errors"
	"io"
	"net"
	"runtime/debug"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// tcpFront serves a pool in mode tcp: it passes connections through. A connection that one target refuses is tried on
// another; an established one stays on its target.
type tcpFront struct {
	pool   *pool
	logger hclog.Logger
}

// serve serves the listener until ctx ends, and then gives open connections grace to end.
func (f *tcpFront) serve(ctx context.Context, listener net.Listener, grace time.Duration) error {
	open, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	stop := context.AfterFunc(ctx, func() { _ = listener.Close() }) // ends Accept
	defer stop()
	var serving sync.WaitGroup
	var err error
	for {
		var client net.Conn
		if client, err = listener.Accept(); err != nil {
			break
		}
		serving.Go(func() { f.pass(open, client) })
	}
	if ctx.Err() == nil {
		abort() // the listener failed: end all connections before the next try
	} else {
		err = nil
	}
	late := time.AfterFunc(grace, abort)
	defer late.Stop()
	serving.Wait()
	return err
}

// pass connects the client with a target until both directions have ended.
func (f *tcpFront) pass(ctx context.Context, client net.Conn) {
	defer client.Close()
	defer func() {
		if p := recover(); p != nil { // a panic ends this connection, not the node
			f.logger.Error("connection panicked", "pool", f.pool.name, "error", p, "stack", string(debug.Stack()))
		}
	}()
	f.pool.requests.Add(1)
	x := f.pool.arrive("", "", client)
	x.cost = tcpCost
	defer x.leaveRoute()
	t, server, err := f.connect(ctx, x)
	if err != nil {
		x.countError()
		if errors.Is(err, errBusy) || errors.Is(err, errNoMemory) {
			x.countRejected()
			f.pool.metrics.rejected.Inc()
		} else {
			f.pool.metrics.noTarget.Inc()
		}
		f.logger.Debug("connection refused", "pool", f.pool.name, "error", err)
		return
	}
	defer x.releaseTarget(t)
	defer server.Close()
	join(ctx, client, server)
	f.pool.metrics.passed.Inc()
	f.pool.metrics.duration.Observe(time.Since(x.begin).Seconds())
}

// connect returns a connection to a target that counts it as open.
func (f *tcpFront) connect(ctx context.Context, x *exchange) (*target, net.Conn, error) {
	var tried []*target
	var last error
	var chance secondChance
	defer x.countRefusals()
	for range maxAttempts {
		t, err := x.acquire(ctx, preference{tried: tried})
		if errors.Is(err, errNoTarget) {
			break
		} else if err != nil {
			return nil, nil, err
		}
		if last != nil {
			f.pool.metrics.retries.Inc()
		}
		begin, cohort := time.Now(), t.cohort.Load()
		conn, err := t.dial(ctx, chance)
		if err != nil && ctx.Err() == nil {
			x.noteRefusal(refusal{cohort, t, begin})
		} else {
			cohort.count(begin, false)
		}
		if err == nil {
			t.worked()
			x.refusals = nil
			return t, conn, nil
		}
		t.failed(time.Now()) // first, or the queue would give the target to the next connection
		x.releaseTarget(t)
		if ctx.Err() != nil {
			return nil, nil, err
		}
		if last = err; !chance.take(t, err) {
			tried = append(tried, t)
		}
	}
	return nil, nil, unserved(last)
}

// join copies both directions until they have ended or ctx ends.
func join(ctx context.Context, client, server net.Conn) {
	stop := context.AfterFunc(ctx, func() {
		_ = client.Close() // both ends notice
		_ = server.Close()
	})
	defer stop()
	var back sync.WaitGroup
	back.Go(func() { copyHalf(client, server) })
	copyHalf(server, client)
	back.Wait()
}

// copyHalf copies one direction, including its end. When a side breaks, it closes both, because the other direction
// cannot continue alone.
func copyHalf(to, from net.Conn) {
	_, err := io.Copy(to, from)
	half, ok := to.(interface{ CloseWrite() error })
	if err != nil || !ok || half.CloseWrite() != nil {
		_ = errors.Join(to.Close(), from.Close()) // both may be closed already
	}
}

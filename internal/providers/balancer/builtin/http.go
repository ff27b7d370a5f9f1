package builtin

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/sys/requestlog"
)

const (
	readHeaderTimeout = 10 * time.Second
	clientIdleTimeout = 2 * time.Minute
	clientMaxHeaders  = 64 << 10
)

// lameDuck is how long a node that stops keeps idle connections open. A request that comes meanwhile is served, and its
// response tells the client to close. Closing a connection could cross a request.
const lameDuck = time.Second

// httpFront serves a pool in mode http.
type httpFront struct {
	pool     *pool
	logger   hclog.Logger
	stopping chan struct{} // closed when clients should go elsewhere
	aborted  chan struct{} // closed when no request is waited for any more
	serving  gauge         // requests
	conns    gauge         // of clients, until they are closed or upgraded
	streams  atomic.Int64  // requests of HTTP/2

	beginStopping func() // closes stopping
	idle          *idleClients
	redirect      http.HandlerFunc // nil unless the port is redirect-from
}

func newHTTPFront(p *pool, logger hclog.Logger) *httpFront {
	f := &httpFront{pool: p, logger: logger, stopping: make(chan struct{}), aborted: make(chan struct{})}
	f.beginStopping = sync.OnceFunc(func() { close(f.stopping) })
	f.idle = newIdleClients(p.config)
	return f
}

func debugLog(logger hclog.Logger) *log.Logger {
	return logger.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug})
}

// respond passes a request on that takes cost bytes of memory, unless there is a refusal.
func (f *httpFront) respond(w http.ResponseWriter, r *http.Request, cost int64, refusal error) {
	if errors.Is(refusal, errManyFields) {
		if r.ProtoMajor == 1 {
			w.Header().Set("Connection", "close")
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(lingerTimeout)) // for the body
		}
		http.Error(w, refusal.Error(), http.StatusRequestHeaderFieldsTooLarge)
		return
	}
	if !fitsHTTP1(r) {
		http.Error(w, "the method, path or host of the request is malformed", http.StatusBadRequest)
		return
	}
	f.pool.requests.Add(1)
	if r.ProtoMajor == 2 {
		defer f.streams.Add(-1)
		if f.streams.Add(1) > int64(f.pool.config.MaxConnections) { // each takes a connection to a target
			f.pool.rejected.Add(1)
			to := f.pool.table.Load().find(r.Host, routingPath(r.URL))
			f.pool.scoreUnserved(to, outcome{failed: true})
			row := requestlog.Request{Time: time.Now(), Status: http.StatusServiceUnavailable, Reason: errBusy.Error()}
			f.pool.record(&row, r, to, nil)
			f.pool.metrics.rejected.Inc()
			w.Header().Set("Retry-After", "1")
			f.writeError(w, r, http.StatusServiceUnavailable, errBusy.Error())
			return
		}
	}
	x := f.pool.arrive(r.Host, routingPath(r.URL), unwatchedClient(r))
	x.cost = cost
	x.aborted = f.aborted
	x.request = r
	x.w = w
	x.client = http.NewResponseController(w)
	x.stopping = f.stopping
	defer x.end()
	defer f.recover(r)
	if refusal != nil {
		f.fail(x, refusal)
		return
	}
	if r.Method == http.MethodConnect || r.Method == "PRI" { // PRI begins HTTP/2 without TLS
		x.closeIfNeeded()
		http.Error(w, "a load balancer does not support "+r.Method, http.StatusMethodNotAllowed)
		x.record(http.StatusMethodNotAllowed, "a load balancer does not support this method")
		return
	}
	response, err := x.send(x.readAffinity())
	if errors.Is(err, errAsleep) || errors.Is(err, errNoRoute) {
		status := http.StatusOK
		if errors.Is(err, errNoRoute) {
			status = http.StatusNotFound
		}
		x.closeIfNeeded()
		http.Error(w, fmt.Sprintf("pool %s: %s", f.pool.name, err), status)
		f.pool.metrics.answered(status)
		x.record(status, err.Error())
		return
	}
	if err != nil {
		f.fail(x, err)
		return
	}
	response = x.findAsset(response)
	x.setAffinityCookie(response)
	if err := x.relay(response); err != nil {
		f.logger.Debug("response broken off", "pool", f.pool.name, "error", err)
		x.recordBrokenOff(response.StatusCode)
		panic(http.ErrAbortHandler)
	}
	f.pool.metrics.answered(response.StatusCode)
}

// clientKey is the key of the client's connection in the context of its requests.
type clientKey struct{}

// unwatchedClient returns the connection of a request with a body. The server notices that a client has left only after
// the body was read.
func unwatchedClient(r *http.Request) net.Conn {
	if r.ContentLength == 0 || r.ProtoMajor == 2 {
		return nil
	}
	client, _ := r.Context().Value(clientKey{}).(net.Conn)
	return client
}

func withClient(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, clientKey{}, clientOf(conn))
}

// recover lets a panic break only the connection of its request. A response that a target breaks off ends here as well,
// because the client must not mistake it for a complete one.
func (f *httpFront) recover(r *http.Request) {
	cause := recover()
	if cause == nil {
		return
	}
	f.pool.metrics.failed.Inc()
	if cause != http.ErrAbortHandler {
		f.logger.Error("request panicked", "pool", f.pool.name, "method", r.Method, "error", cause, "stack", string(debug.Stack()))
	}
	panic(http.ErrAbortHandler)
}

var textRefused = errNoTarget.Error() + ": connection refused"

// fail responds to a request that got no response from a target.
func (f *httpFront) fail(x *exchange, err error) {
	status, text, outcome := http.StatusBadGateway, errBrokenOff.Error(), f.pool.metrics.failed
	switch {
	case errors.Is(err, errBusy), errors.Is(err, errNoMemory), errors.Is(err, errQueueTimeout):
		status, text, outcome = http.StatusServiceUnavailable, err.Error(), f.pool.metrics.rejected
		x.countRejected()
		x.measured = true // quick rejections would make an overloaded pool look fast
	case errors.Is(err, errNoTarget):
		status, text, outcome = http.StatusServiceUnavailable, errNoTarget.Error(), f.pool.metrics.noTarget
		if errors.Is(err, syscall.ECONNREFUSED) {
			text = textRefused // the error itself has the target's address
		}
		f.logger.Debug("request failed", "pool", f.pool.name, "error", err)
	case errors.Is(err, context.Canceled): // in the queue
		status, text = http.StatusServiceUnavailable, errBusy.Error()
	case x.upload != nil && x.upload.broken.Load():
		status, text = http.StatusBadRequest, "the body of the request is incomplete or malformed"
	case errors.Is(err, os.ErrDeadlineExceeded):
		status, text = http.StatusGatewayTimeout, "the target did not answer in time"
	default:
		f.logger.Debug("request failed", "pool", f.pool.name, "error", err)
	}
	outcome.Inc()
	x.recordFailure(status, text)
	x.score(false)
	if !x.clientLeft() { // a client that has gone is no fault of the targets
		x.countError()
	} else {
		x.countUnanswered()
	}
	if status == http.StatusServiceUnavailable {
		x.w.Header().Set("Retry-After", "1")
	}
	x.closeIfNeeded()
	f.writeError(x.w, x.request, status, text)
}

// serve serves the listener until ctx ends, and then drains for at most grace.
func (f *httpFront) serve(ctx context.Context, listener net.Listener, grace time.Duration) error {
	base, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	context.AfterFunc(base, func() { close(f.aborted) })
	server := &http.Server{
		Handler:           f,
		BaseContext:       func(net.Listener) context.Context { return base },
		ConnContext:       withClient,
		ReadHeaderTimeout: readHeaderTimeout,
		IdleTimeout:       clientIdleTimeout,
		MaxHeaderBytes:    clientMaxHeaders,
		ErrorLog:          debugLog(f.logger),
		ConnState:         f.countConn,
		HTTP2:             http2Config(),

		MaxHeaderValueCount:          maxHeadLines,
		DisableGeneralOptionsHandler: true, // OPTIONS * is for the targets
	}
	ended := make(chan error, 1)
	if f.pool.config.StopDelay > 0 {
		go f.windDown(base.Done())
	}
	if f.pool.certificates != nil && f.redirect == nil {
		server.TLSConfig = &tls.Config{
			GetCertificate: f.pool.chooseCertificate, GetConfigForClient: meterEncrypted, MinVersion: tls.VersionTLS12,
		}
		go func() { ended <- server.ServeTLS(listener, "", "") }()
	} else {
		go func() { ended <- server.Serve(listener) }()
	}
	select {
	case err := <-ended:
		_ = server.Close() // the listener's error says more
		abort()
		f.serving.wait(context.Background()) // returns soon, because the connections are closed
		return err
	case <-ctx.Done():
	}
	_ = listener.Close() // no new connection is accepted, whatever it returns
	<-ended
	f.beginStopping()
	drain, cancel := context.WithTimeout(base, grace)
	defer cancel()
	f.awaitClients(drain)
	_ = server.Shutdown(drain) // connections left at the deadline are closed below
	f.serving.wait(drain)      // the server does not know upgraded connections
	_ = server.Close()
	abort()
	f.serving.wait(context.Background()) // returns soon, because the connections are closed
	return nil
}

func (f *httpFront) countConn(conn net.Conn, state http.ConnState) {
	f.idle.observe(conn, state)
	switch state {
	case http.StateNew:
		f.conns.begin()
	case http.StateIdle:
		clientOf(conn).awaitRequest()
	case http.StateClosed, http.StateHijacked:
		f.conns.end()
	}
}

// awaitClients returns when the clients have closed their connections, no request has come for lameDuck, or ctx ends.
func (f *httpFront) awaitClients(ctx context.Context) {
	for ctx.Err() == nil {
		before := f.pool.requests.Load()
		round, cancel := context.WithTimeout(ctx, lameDuck)
		f.conns.wait(round)
		cancel()
		if f.pool.requests.Load() == before {
			return
		}
	}
}

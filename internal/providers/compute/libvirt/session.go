package libvirt

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/digitalocean/go-libvirt"

	"github.com/asctl/as/internal/providers"
)

// session is a connection to a host that one call uses at a time. go-libvirt knows no contexts: closing the connection
// is the only way to end a call, and ends no other one.
type session struct {
	*host
	rpc  *libvirt.Libvirt
	conn net.Conn
	// downloaded sessions are not kept. The daemon keeps a file open for each download until the connection ends,
	// because go-libvirt does not confirm the end of a stream.
	downloaded bool
}

const (
	// idleSessions is the number of connections to a host that are kept for later calls.
	idleSessions = 8
	// closeTimeout bounds how long a daemon may take to close a connection that is not needed any more.
	closeTimeout = time.Second
)

// connected runs fn with a session of its own, which ends with ctx.
func connected[T any](ctx context.Context, h *host, fn func(*session) (T, error)) (result T, err error) {
	s, err := h.open(ctx)
	if err != nil {
		return result, providers.Errorf(providers.Unavailable, "host %s: connect to libvirt: %w", h.id, err)
	}
	stop := context.AfterFunc(ctx, s.cut)
	result, err = fn(s)
	if stop() && !connectionFailed(err) {
		h.keep(s)
	} else {
		s.cut()
	}
	return result, err
}

// open returns an idle session or a new one.
func (h *host) open(ctx context.Context) (*session, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if s := h.idleSession(); s != nil {
		return s, nil
	}
	conn, err := h.endpoint.dial(ctx, h.TLS)
	if err != nil {
		return nil, err
	}
	s := &session{host: h, conn: conn}
	stop := context.AfterFunc(ctx, s.cut)
	if s.rpc, err = handshake(conn, h.endpoint.driver); err != nil {
		s.cut()
		return nil, err
	}
	if !stop() {
		return nil, context.Cause(ctx)
	}
	return s, nil
}

// idleSession returns nil if there is none.
func (h *host) idleSession() *session {
	h.mu.Lock()
	defer h.mu.Unlock()
	for n := len(h.idle); n > 0; n = len(h.idle) {
		s := h.idle[n-1]
		h.idle = h.idle[:n-1]
		if s.alive() {
			return s
		}
	}
	return nil
}

// alive reports whether the daemon has not closed the connection.
func (s *session) alive() bool {
	select {
	case <-s.rpc.Disconnected():
		return false
	default:
		return true
	}
}

// keep keeps a session for a later call.
func (h *host) keep(s *session) {
	h.mu.Lock()
	if s.alive() && !s.downloaded && len(h.idle) < idleSessions && !h.closed {
		h.idle = append(h.idle, s)
		s = nil
	}
	h.mu.Unlock()
	if s != nil {
		s.close()
	}
}

// closeIdle closes the sessions that no call uses, and the others after their calls.
func (h *host) closeIdle() {
	h.mu.Lock()
	idle := h.idle
	h.idle, h.closed = nil, true
	h.mu.Unlock()
	for _, s := range idle {
		s.close()
	}
}

// close ends the session in agreement with the daemon, which otherwise logs an error.
func (s *session) close() {
	_ = s.conn.SetDeadline(time.Now().Add(closeTimeout)) // only a closed connection has none
	_ = s.rpc.Disconnect()                               // the connection is closed in any case
	s.cut()
}

// cut ends the session at once, and with it the call that is under way.
func (s *session) cut() { _ = s.conn.Close() }

// failed returns the error of a call with its class.
func (h *host) failed(err error, format string, args ...any) error {
	if known, ok := errors.AsType[*providers.Error](err); ok {
		return known
	}
	return providers.Errorf(classOf(err), "host %s: "+format+": %w", append(append([]any{h.id}, args...), err)...)
}

// Package sshtunnel connects to the engine's socket on an added host through OpenSSH. It never runs a command there.
package sshtunnel

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	loginTimeout      = 8 * time.Second
	keepaliveInterval = 2 * time.Second
	keepaliveTimeout  = 5 * time.Second
	// The longest pause stays below the rate of `ufw limit`, which is six connections in 30 s.
	minBackoff, maxBackoff = time.Second, 10 * time.Second
	// refusedBackoff follows a login that either side refused. OpenSSH locks out an address that fails often.
	refusedBackoff = 20 * time.Second
)

// Tunnel carries all connections to one host in one login, since sshd drops concurrent logins beyond MaxStartups. It
// logs in when it is first used, and again after a loss. It is safe for concurrent use.
type Tunnel struct {
	Host autoscaling.AddedHost
	Key  func() (ed25519.PrivateKey, error)
	// IsWanted is asked while the tunnel is logged in. False closes it.
	IsWanted func() bool
	// PinsFirstKey lets the first login set the host key. The caller must find out by other means which machine it is.
	PinsFirstKey bool

	backoff time.Duration // owned by the current session

	mu       sync.Mutex
	last     *session
	firstKey string
}

// HostKey returns the pinned key. With PinsFirstKey, it is empty until a login has succeeded.
func (t *Tunnel) HostKey() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return cmp.Or(t.Host.HostKey, t.firstKey)
}

// session is one login, from its attempt to the end of the pause that follows it.
type session struct {
	ready  chan struct{} // closed when client or err is set
	client *ssh.Client
	err    error
	ended  chan struct{} // closed when the next login may start
	stop   context.CancelFunc
}

// Dial opens a connection to the engine. After an error, nothing was sent to it.
func (t *Tunnel) Dial(ctx context.Context) (net.Conn, error) {
	s := t.session(ctx)
	select {
	case <-s.ready:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if s.err != nil {
		return nil, s.err
	}
	channel, err := s.client.DialContext(ctx, "unix", autoscaling.EngineSocket)
	if _, refused := errors.AsType[*ssh.OpenChannelError](err); refused {
		return nil, fmt.Errorf("sshd does not open %s: check that Docker runs, that user %s is in the socket's group, and "+
			"that AllowTcpForwarding, AllowStreamLocalForwarding, DisableForwarding and PermitOpen in sshd_config allow it",
			autoscaling.EngineSocket, t.Host.User)
	}
	if err != nil {
		return nil, errors.New("the connection was lost")
	}
	return newConn(s.client, channel), nil
}

// Close ends the login and its connections.
func (t *Tunnel) Close() {
	t.mu.Lock()
	s := t.last
	t.mu.Unlock()
	if s != nil {
		s.stop()
		<-s.ended
	}
}

// session returns the current session, and starts one if necessary.
func (t *Tunnel) session(ctx context.Context) *session {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.last == nil {
		ctx, stop := context.WithCancel(context.WithoutCancel(ctx)) // it serves later callers, too
		t.last = &session{ready: make(chan struct{}), ended: make(chan struct{}), stop: stop}
		go t.run(ctx, t.last)
	}
	return t.last
}

// run logs in, watches the connection, and then pauses. Calls during the pause fail immediately.
func (t *Tunnel) run(ctx context.Context, s *session) {
	defer close(s.ended)
	defer s.stop()
	s.client, s.err = t.login(ctx)
	close(s.ready)
	t.backoff = min(max(2*t.backoff, minBackoff), maxBackoff)
	pause := t.backoff
	if s.err == nil {
		pause = t.keepAlive(ctx, s.client)
	} else if _, refused := errors.AsType[refusedError](s.err); refused {
		pause = refusedBackoff
	}
	select {
	case <-ctx.Done():
	case <-time.After(pause):
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last = nil
}

// keepAlive returns when the connection has ended, with the pause before the next login.
func (t *Tunnel) keepAlive(ctx context.Context, client *ssh.Client) time.Duration {
	closeClient := func() { _ = client.Close() } // it may be closed already
	defer closeClient()
	defer context.AfterFunc(ctx, closeClient)()
	for t.IsWanted() && responds(client) {
		select {
		case <-ctx.Done():
			return 0
		case <-time.After(keepaliveInterval):
		}
	}
	t.backoff = 0
	return keepaliveInterval // the next listing fails without waiting for a login, and so confirms the loss
}

// responds closes the connection unless the server answers in time. Only that ends a request to a dead peer.
func responds(client *ssh.Client) bool {
	timer := time.AfterFunc(keepaliveTimeout, func() { _ = client.Close() })
	defer timer.Stop()
	_, _, err := client.SendRequest("keepalive@openssh.com", true, nil) // a refusal is an answer
	return err == nil
}

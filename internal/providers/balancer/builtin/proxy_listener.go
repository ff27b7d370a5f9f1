package builtin

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"github.com/asctl/as/internal/sys/intake"
)

// proxyListener accepts connections, and gives those of trusted proxies the sender that their PROXY header names. Each
// header is read by a goroutine of its own, so a slow one delays no other connection.
type proxyListener struct {
	net.Listener
	proxies trustedProxies
	timeout time.Duration                   // for a header
	invalid func(proxy net.Addr, err error) // is told of a connection that is closed for its header

	accepted chan acceptance // closed after the last one
	abandon  func()          // closes the connections that Accept has not returned
}

type acceptance struct {
	conn net.Conn
	err  error
}

// start accepts until Close. The limit for one source applies to the senders that the headers name.
func (l *proxyListener) start(perSource int, refused func()) net.Listener {
	ctx, cancel := context.WithCancel(context.Background())
	l.abandon = cancel
	l.accepted = make(chan acceptance)
	go l.run(ctx)
	return socketListener{intake.Listen(l, intake.Limits{PerSource: perSource}, nil, refused)}
}

func (l *proxyListener) run(ctx context.Context) {
	defer close(l.accepted)
	var reading sync.WaitGroup
	defer reading.Wait()
	for { // ends with the listener
		conn, err := l.Listener.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err == nil && l.proxies.contain(senderOf(conn.RemoteAddr().String())):
			reading.Go(func() { l.readHeader(ctx, conn) })
		default:
			l.deliver(ctx, acceptance{conn, err})
		}
	}
}

func (l *proxyListener) readHeader(ctx context.Context, conn net.Conn) {
	unwatch := context.AfterFunc(ctx, func() { _ = conn.Close() })
	_ = conn.SetReadDeadline(time.Now().Add(l.timeout)) // deadlines fail only on a closed connection
	client, err := readProxyHeader(conn)
	unwatch()
	if err != nil {
		isCheck := errors.Is(err, errNoBytes) && !errors.Is(err, os.ErrDeadlineExceeded)
		if !isCheck && ctx.Err() == nil {
			l.invalid(conn.RemoteAddr(), err)
		}
		_ = conn.Close()
		return
	}
	_ = conn.SetReadDeadline(time.Time{})
	if client.IsValid() {
		conn = proxiedConn{conn.(socket), client}
	}
	l.deliver(ctx, acceptance{conn: conn})
}

func (l *proxyListener) deliver(ctx context.Context, a acceptance) {
	select {
	case l.accepted <- a:
	case <-ctx.Done():
		if a.conn != nil {
			_ = a.conn.Close()
		}
	}
}

func (l *proxyListener) Accept() (net.Conn, error) {
	a, isOpen := <-l.accepted
	if !isOpen {
		return nil, net.ErrClosed
	}
	return a.conn, a.err
}

// Close lets Accept return the connections whose header is on its way, since their clients have sent a request.
func (l *proxyListener) Close() error {
	time.AfterFunc(lameDuck, l.abandon)
	return l.Listener.Close()
}

// proxiedConn is a proxy's connection for a client.
type proxiedConn struct {
	socket
	client proxiedClient
}

func (c proxiedConn) RemoteAddr() net.Addr { return c.client }

// socketListener restores the methods of a socket, which an intake.Listener keeps only for a *net.TCPConn.
type socketListener struct{ net.Listener }

func (l socketListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	counted := conn.(*intake.Conn)
	return countedSocket{counted.Conn.(socket), counted}, nil
}

type countedSocket struct {
	socket
	counted *intake.Conn
}

func (c countedSocket) Close() error { return c.counted.Close() }

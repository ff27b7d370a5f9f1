package builtin

import (
	"crypto/tls"
	"io"
	"net"
	"runtime"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// sendChecks is how often in a send timeout the progress of a connection is checked.
const sendChecks = 8

// socket has the methods of a TCP connection that a pool needs, with those for splicing.
type socket interface {
	net.Conn
	syscall.Conn
	io.ReaderFrom
	io.WriterTo
	CloseWrite() error
	SetLinger(seconds int) error
}

// clientListener accepts the clientConns of a pool from a TCP listener.
type clientListener struct {
	net.Listener
	pool *pool
	// unexpectedHeader is told of a connection of HTTP that begins with a PROXY header which the pool does not read.
	unexpectedHeader func(sender net.Addr)
}

func (l clientListener) Accept() (net.Conn, error) {
	if time.Now().Unix()-l.pool.node.heads.lastLarge.Load() <= 1 {
		runtime.Gosched() // thousands of runnable parsers would delay the node's other work beyond its timeouts
	}
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &clientConn{socket: conn.(socket), pool: l.pool, head: headMeter{serving: l.pool.config.Mode == ModeTCP}}
	if l.pool.config.Mode == ModeHTTP { // in mode tcp, a header may be meant for the target
		c.unexpectedHeader = l.unexpectedHeader
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.check = time.AfterFunc(l.pool.config.SendTimeout/sendChecks, c.checkProgress)
	return c, nil
}

// clientConn is the connection of a client, below TLS. It is closed if the client takes no data for the send timeout,
// or if its unfinished request takes memory that is needed.
type clientConn struct {
	socket
	pool             *pool
	unexpectedHeader func(sender net.Addr) // nil after the first read

	mu     sync.Mutex
	closed bool
	check  *time.Timer
	acked  uint64 // bytes, at the last check
	stalls int    // checks in a row at which the same data waited
	head   headMeter
}

// clientOf returns the clientConn of a server's connection, or nil.
func clientOf(conn net.Conn) *clientConn {
	if secured, ok := conn.(*tls.Conn); ok {
		conn = secured.NetConn()
	}
	c, _ := conn.(*clientConn)
	return c
}

// checkFirstBytes reports a proxy that sends the PROXY protocol in vain, since its clients only get status 400.
func (c *clientConn) checkFirstBytes(data []byte) {
	_, hadHeader := c.RemoteAddr().(proxiedClient)
	if !hadHeader && beginsWithProxyHeader(data) {
		c.unexpectedHeader(c.RemoteAddr())
	}
	c.unexpectedHeader = nil
}

func (c *clientConn) Close() error {
	c.mu.Lock()
	c.closed = true
	c.check.Stop()
	c.clearHead()
	c.mu.Unlock()
	return c.socket.Close()
}

func (c *clientConn) tcpInfo() unix.TCPInfo { return tcpInfoOf(c) }

// tcpInfoOf returns zeros for a closed connection.
func tcpInfoOf(c syscall.Conn) (info unix.TCPInfo) {
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			if got, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
				info = *got
			}
		})
	}
	return info
}

func (c *clientConn) checkProgress() {
	info := c.tcpInfo()
	c.mu.Lock()
	if info.Bytes_acked != c.acked {
		c.acked, c.stalls = info.Bytes_acked, 0
	}
	if info.Notsent_bytes > 0 {
		c.stalls++
	}
	stalled := c.stalls > sendChecks
	if !c.closed {
		c.check.Reset(c.pool.config.SendTimeout / sendChecks)
	}
	c.mu.Unlock()
	if stalled {
		c.pool.metrics.stalled.Inc()
		_ = c.SetLinger(0) // frees the kernel's buffer, and the client cannot mistake the cut for the end
		_ = c.Close()
	}
}

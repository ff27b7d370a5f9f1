package builtin

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	idlePerTarget  = 256
	maxHeaderBytes = 256 << 10 // of a response, with the informational ones before it
	// lingerTimeout is how long one direction of an exchange may pause after the other one has ended.
	lingerTimeout = time.Second
)

var errLargeHeader = fmt.Errorf("the headers of the response exceed %d bytes", maxHeaderBytes)

// targetConn is an HTTP connection to a target. It carries one exchange at a time.
type targetConn struct {
	tcp *net.TCPConn
	in  *bufio.Reader
	out *bufio.Writer

	budget    int64 // bytes that may still be read
	idleSince time.Time
	abandoned atomic.Bool // the client has closed its side, or broken off its request
	untold    atomic.Bool // of that, because requests queue: see exchange.orphan
}

func newTargetConn(tcp *net.TCPConn) *targetConn {
	c := &targetConn{tcp: tcp, out: bufio.NewWriter(tcp)}
	c.in = bufio.NewReader(c)
	return c
}

// Read fills c.in. Deadlines fail only on a closed connection, which the read reports too.
func (c *targetConn) Read(p []byte) (int, error) {
	if c.budget <= 0 {
		return 0, errLargeHeader
	}
	if c.abandoned.Load() {
		_ = c.tcp.SetReadDeadline(time.Now().Add(lingerTimeout))
	}
	n, err := c.tcp.Read(p)
	c.budget -= int64(n)
	return n, err
}

// abandon ends the exchange as soon as the target pauses for lingerTimeout.
func (c *targetConn) abandon() {
	c.abandoned.Store(true)
	_ = c.tcp.SetDeadline(time.Now().Add(lingerTimeout))
}

// silentUntil reports whether the target sends nothing before the deadline.
func (c *targetConn) silentUntil(deadline time.Time) bool {
	_ = c.tcp.SetReadDeadline(deadline)
	_, err := c.in.Peek(1)
	_ = c.tcp.SetReadDeadline(time.Time{})
	return errors.Is(err, os.ErrDeadlineExceeded)
}

// reused reports whether the connection has carried an earlier exchange.
func (c *targetConn) reused() bool { return !c.idleSince.IsZero() }

// quiet reports whether the target has neither closed the idle connection nor written to it. It does not block.
func (c *targetConn) quiet() bool {
	raw, err := c.tcp.SyscallConn()
	if err != nil {
		return false
	}
	var readErr error
	err = raw.Control(func(fd uintptr) {
		var b [1]byte
		_, readErr = syscall.Read(int(fd), b[:])
	})
	return err == nil && errors.Is(readErr, syscall.EAGAIN)
}

// idleConns keeps the connections to one target between exchanges, each for at most timeout.
type idleConns struct {
	timeout time.Duration

	mu    sync.Mutex
	conns []*targetConn // oldest first
	timer *time.Timer   // nil: not armed
}

// take returns the newest usable connection, or nil. The loop ends, because each round removes a connection.
func (i *idleConns) take() *targetConn {
	for {
		c := i.pop()
		if c == nil || time.Since(c.idleSince) < i.timeout && c.quiet() {
			return c
		}
		_ = c.tcp.Close()
	}
}

func (i *idleConns) pop() *targetConn {
	i.mu.Lock()
	defer i.mu.Unlock()
	n := len(i.conns)
	if n == 0 {
		return nil
	}
	c := i.conns[n-1]
	i.conns = slices.Delete(i.conns, n-1, n)
	return c
}

// put keeps the connection and reports true, unless there are enough.
func (i *idleConns) put(c *targetConn) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	if len(i.conns) == idlePerTarget {
		return false
	}
	c.idleSince = time.Now()
	i.conns = append(i.conns, c)
	if i.timer == nil {
		i.timer = time.AfterFunc(i.timeout, i.expire)
	}
	return true
}

func (i *idleConns) expire() { i.closeOlder(i.timeout) }

// closeOlder closes the connections that have been idle for age or longer.
func (i *idleConns) closeOlder(age time.Duration) {
	i.mu.Lock()
	n := 0
	for n < len(i.conns) && time.Since(i.conns[n].idleSince) >= age {
		n++
	}
	old := slices.Clone(i.conns[:n])
	i.conns = slices.Delete(i.conns, 0, n)
	if i.timer != nil {
		i.timer.Stop()
		i.timer = nil
	}
	if len(i.conns) > 0 {
		i.timer = time.AfterFunc(i.timeout-time.Since(i.conns[0].idleSince), i.expire)
	}
	i.mu.Unlock()
	for _, c := range old {
		_ = c.tcp.Close()
	}
}

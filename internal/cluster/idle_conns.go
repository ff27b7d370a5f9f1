package cluster

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/asctl/as/internal/sys/beat"
)

const (
	// connsPerNode is how many connections to each other node are kept ready for Raft.
	// A candidate asks for a vote over one; once it leads, it sends heartbeats and
	// entries over two. A handshake on a busy machine may take longer than the rest
	// of an election.
	connsPerNode = 2
	// idleDialTimeout bounds one attempt to make a connection ready.
	idleDialTimeout = time.Second
	idleInterval    = time.Second
)

// idleConns keeps connections that were dialled and proved before Raft needs them.
type idleConns struct {
	dial  func(ctx context.Context, address string) (net.Conn, error)
	taken chan struct{} // capacity 1: one was taken

	mu      sync.Mutex
	waiting map[string][]*waiting // by address
}

func newIdleConns(dial func(context.Context, string) (net.Conn, error)) *idleConns {
	return &idleConns{dial: dial, taken: make(chan struct{}, 1), waiting: map[string][]*waiting{}}
}

// take returns a connection to the address, or nil if none is ready.
func (c *idleConns) take(address string) net.Conn {
	for {
		c.mu.Lock()
		list := c.waiting[address]
		if len(list) == 0 {
			c.mu.Unlock()
			return nil
		}
		w := list[0]
		c.waiting[address] = list[1:]
		c.mu.Unlock()
		select {
		case c.taken <- struct{}{}:
		default:
		}
		if conn := w.take(); conn != nil {
			return conn
		}
	}
}

// keep keeps connections ready to the addresses that the function returns, and
// closes those to other addresses, until ctx ends. It tries again a second after
// a failure.
func (c *idleConns) keep(ctx context.Context, addresses func() []string) {
	defer c.closeBut(nil)
	for {
		now := addresses()
		c.closeBut(now)
		for _, address := range now {
			// The other end may close connections at once, so only a few are made each
			// second.
			for range connsPerNode - c.count(address) {
				if !c.add(ctx, address) {
					break
				}
			}
		}
		select {
		case <-c.taken:
		case <-beat.Next(idleInterval):
		case <-ctx.Done():
			return
		}
	}
}

// add makes one more connection ready, and reports whether that succeeded.
func (c *idleConns) add(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, idleDialTimeout)
	defer cancel()
	conn, err := c.dial(ctx, address)
	if err != nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting[address] = append(c.waiting[address], wait(conn))
	return true
}

// count returns how many connections to the address are ready, and removes those
// that have ended.
func (c *idleConns) count(address string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	var alive []*waiting
	for _, w := range c.waiting[address] {
		if w.hasEnded() {
			w.conn.Close()
		} else {
			alive = append(alive, w)
		}
	}
	c.waiting[address] = alive
	return len(alive)
}

// closeBut closes the connections to all but the given addresses.
func (c *idleConns) closeBut(addresses []string) {
	stay := map[string]bool{}
	for _, address := range addresses {
		stay[address] = true
	}
	c.mu.Lock()
	var leaving []*waiting
	for address, list := range c.waiting {
		if !stay[address] {
			leaving = append(leaving, list...)
			delete(c.waiting, address)
		}
	}
	c.mu.Unlock()
	for _, w := range leaving {
		w.close()
	}
}

// waiting is a connection that neither end sends on. A goroutine reads from it,
// so that its end is noticed.
type waiting struct {
	conn  net.Conn
	ended chan struct{} // closed when reading has ended
	err   error         // why; valid then
}

func wait(conn net.Conn) *waiting {
	w := &waiting{conn: conn, ended: make(chan struct{})}
	go func() { // ends when take or close is called
		defer close(w.ended)
		_, w.err = conn.Read(make([]byte, 1))
	}()
	return w
}

func (w *waiting) hasEnded() bool {
	select {
	case <-w.ended:
		return true
	default:
		return false
	}
}

// take ends the reading and returns the connection, or nil if it is broken.
func (w *waiting) take() net.Conn {
	w.conn.SetReadDeadline(time.Unix(1, 0))
	<-w.ended
	if late, ok := w.err.(net.Error); !ok || !late.Timeout() {
		w.conn.Close() // it broke, or the other end spoke out of turn
		return nil
	}
	w.conn.SetReadDeadline(time.Time{})
	return w.conn
}

func (w *waiting) close() {
	w.conn.Close()
	<-w.ended
}

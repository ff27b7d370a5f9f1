package builtin

import (
	"bytes"
	"container/list"
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	freeHeadCost  = 16 << 10 // counts as part of the connection
	largeHeadCost = 64 << 10
	maxHeadCost   = 2 << 20        // of clientMaxHeaders in the shortest fields
	readAheadCost = 512 << 10      // of what the server may have read together with the previous request
	maxHeadLines  = maxFields + 16 // some lines are no fields of the parsed request
	// TLS hides the fields, so each byte counts as if they were short.
	http1ByteCost = 24
	http2ByteCost = 4
)

// headBudget bounds the memory of the heads that the server has and no handler does, mostly unfinished ones. Their
// group is not known, so the oldest has to go: an ordinary client completes its head in a moment.
type headBudget struct {
	limit     int64
	lastLarge atomic.Int64 // when a large head was last read, in Unix seconds

	mu      sync.Mutex
	used    int64
	evicted int64     // not in used, and not yet free
	conns   list.List // of *clientConn, oldest first
}

// headMeter estimates the memory of a connection's head from the bytes that the server reads.
type headMeter struct {
	serving        bool // a handler has the request: what is read is no head
	http1          bool // the connection has had a request of HTTP/1
	hasIdleTimeout bool // the server has set it since the last request

	byteCost int64 // 0: the bytes are in the clear
	cost     int64
	charged  int64         // the part of cost that the budget has; written under both mutexes
	place    *list.Element // under the budget's mutex; nil: not charged, or evicted
}

// Read charges what was read before, so a head that arrives in one piece never touches the budget.
func (c *clientConn) Read(p []byte) (int, error) {
	if !c.chargeHead(0) {
		return 0, &net.OpError{Op: "read", Err: errNoMemory}
	}
	n, err := c.socket.Read(p)
	if c.unexpectedHeader != nil {
		c.checkFirstBytes(p[:n])
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.head.serving:
	case c.head.byteCost > 0:
		c.head.cost += int64(n) * c.head.byteCost
	default:
		lines := bytes.Count(p[:n], []byte("\n"))
		fields := lines + bytes.Count(p[:n], []byte(",")) // commas announce trailers
		c.head.cost += int64(2*n + fields*fieldCost)
	}
	return n, err
}

// SetReadDeadline notices a pipelined request: the server replaces its idle timeout although it has read nothing.
func (c *clientConn) SetReadDeadline(deadline time.Time) error {
	c.mu.Lock()
	if h := &c.head; h.http1 && !h.serving && h.cost == 0 {
		if h.hasIdleTimeout {
			h.cost = readAheadCost
		}
		h.hasIdleTimeout = true
	}
	c.mu.Unlock()
	return c.socket.SetReadDeadline(deadline)
}

// meterEncrypted is called when the last of a client's bytes in the clear have been read.
func meterEncrypted(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	c := clientOf(hello.Conn)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.head.byteCost = http1ByteCost
	return nil, nil
}

// beginRequest leaves the head's memory to the handler.
func (c *clientConn) beginRequest(http1 bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clearHead()
	c.head.serving, c.head.http1 = true, http1
}

// awaitRequest is called when the connection has become idle.
func (c *clientConn) awaitRequest() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clearHead()
	c.head.serving, c.head.hasIdleTimeout = false, false
	if !c.head.http1 {
		c.head.byteCost = http2ByteCost
	}
}

// chargeHead adds to the head's cost, and evicts the oldest heads if that exceeds the budget. Their memory is free only
// when their goroutines have run. While too much of it is pending, it reports false for a large head.
func (c *clientConn) chargeHead(more int64) bool {
	h, b := &c.head, &c.pool.node.heads
	c.mu.Lock()
	defer c.mu.Unlock()
	h.cost = min(h.cost+more, maxHeadCost)
	if c.closed || h.cost <= max(h.charged, freeHeadCost) {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if h.charged == 0 {
		h.place = b.conns.PushBack(c)
	} else if h.place == nil {
		return false // it is evicted
	}
	b.used, h.charged = b.used+h.cost-h.charged, h.cost
	if h.cost > largeHeadCost {
		b.lastLarge.Store(time.Now().Unix())
		if b.evicted > b.limit {
			b.evict(c)
		}
	}
	for b.used > b.limit {
		b.evict(b.conns.Front().Value.(*clientConn))
	}
	return h.place != nil
}

// evict makes the server give up the connection. The caller holds b.mu.
func (b *headBudget) evict(c *clientConn) {
	b.conns.Remove(c.head.place)
	b.used, b.evicted, c.head.place = b.used-c.head.charged, b.evicted+c.head.charged, nil
	c.pool.metrics.evicted.Inc()
	go c.socket.Close() // waits for the connection's reader, while the caller would keep its own head
}

// clearHead returns the head's memory to the budget. The caller holds c.mu.
func (c *clientConn) clearHead() {
	h, b := &c.head, &c.pool.node.heads
	if h.cost = 0; h.charged == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if h.place == nil {
		b.evicted -= h.charged
	} else {
		b.conns.Remove(h.place)
		b.used -= h.charged
	}
	h.charged, h.place = 0, nil
}
